import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { loadNodeKey, NodeKeyError } from '@rollcall/data'
import { nodeIdOf } from '@rollcall/protocol'

const root = mkdtempSync(join(tmpdir(), 'rollcall-key-'))
after(() => rmSync(root, { recursive: true }))

test('the first start creates a key readable only by its owner, and later starts keep it', async () => {
  const folder = join(root, 'fresh', 'data')
  const first = await loadNodeKey(folder)
  const again = await loadNodeKey(folder)
  assert.equal(first.isNew, true)
  assert.equal(again.isNew, false)
  assert.deepEqual(again.seed, first.seed)
  assert.equal(again.nodeId, first.nodeId)
  assert.deepEqual(readdirSync(folder), ['node.key'])
  assert.equal(statSync(join(folder, 'node.key')).mode & 0o777, 0o600)
  assert.equal(readFileSync(join(folder, 'node.key')).length, 32)
  assert.equal(first.isExposed, false)
})

test('the node id equals the libp2p peer id of the seed', async () => {
  const folder = mkdtempSync(join(root, 'known-'))
  writeFileSync(
    join(folder, 'node.key'),
    Uint8Array.from({ length: 32 }, (_, index) => index),
  )
  const key = await loadNodeKey(folder)
  assert.equal(key.nodeId, '12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB')
  assert.equal(nodeIdOf(key.signer.publicKey), key.nodeId)
})

test('a key file that other users can read is reported', async () => {
  const folder = join(root, 'exposed')
  await loadNodeKey(folder)
  chmodSync(join(folder, 'node.key'), 0o644)
  assert.equal((await loadNodeKey(folder)).isExposed, true)
})

test('an invalid key file is rejected and not replaced', async () => {
  const folder = mkdtempSync(join(root, 'cut-'))
  writeFileSync(join(folder, 'node.key'), 'short')
  await assert.rejects(loadNodeKey(folder), /node\.key: expected 32 bytes, got 5\. Restore it from a backup/)
  assert.equal(readFileSync(join(folder, 'node.key'), 'utf8'), 'short')
})

test('the error names a data directory that cannot be created', async () => {
  const file = join(root, 'a-file')
  writeFileSync(file, '')
  await assert.rejects(loadNodeKey(file), (error: Error) => {
    assert.ok(error instanceof NodeKeyError)
    assert.match(error.message, new RegExp(`^cannot use data directory ${file}: `))
    return true
  })
})
