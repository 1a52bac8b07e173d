import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileSigner } from '../src/node.ts'

test('fileSigner creates a key file, uses it again, and rejects a damaged one', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-key-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'new/key.json')
  const first = await fileSigner(path)
  assert.deepEqual((await fileSigner(path)).publicKey, first.publicKey)
  await writeFile(path, '{}')
  await assert.rejects(fileSigner(path), /key\.json: private_key/)
})

test('callers that create a key file at the same time get the same key', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-key-'))
  t.after(() => rm(folder, { recursive: true }))
  const signers = await Promise.all(Array.from({ length: 8 }, () => fileSigner(join(folder, 'key.json'))))
  assert.equal(new Set(signers.map(({ publicKey }) => publicKey.join())).size, 1)
  assert.deepEqual(await readdir(folder), ['key.json'])
})
