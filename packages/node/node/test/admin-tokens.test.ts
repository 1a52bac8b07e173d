import assert from 'node:assert/strict'
import { chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { AdminTokens, listTokens, mintToken, PinoLog, revokeToken } from '@rollcall/node'

const root = mkdtempSync(join(tmpdir(), 'rollcall-tokens-'))
after(() => rmSync(root, { recursive: true }))

const lines: string[] = []
const log = new PinoLog({ level: 'info', format: 'json', destination: { write: (line) => lines.push(line) } })

const scopeOf = (tokens: AdminTokens, token: string) => {
  const checked = tokens.check(token)
  return checked?.ok ? checked.value.scopes.join() : undefined
}

test('new tokens are accepted, revoked ones are rejected, and the file never contains a token', () => {
  const file = join(root, 'deep', 'tokens')
  const tokens = new AdminTokens({ file, log })
  assert.equal(scopeOf(tokens, 'rca_guess'), undefined)
  const { token, entry } = mintToken(file, 'for the tests')
  const other = mintToken(file, '')
  assert.equal(scopeOf(tokens, token), 'admin')
  assert.equal(scopeOf(tokens, other.token), 'admin')
  assert.equal(scopeOf(tokens, `${token}x`), undefined)
  assert.equal(readFileSync(file, 'utf8').includes(token), false)
  assert.equal(statSync(file).mode & 0o777, 0o600)
  assert.deepEqual(
    listTokens(file).map(({ id, note }) => ({ id, note })),
    [
      { id: entry.id, note: 'for the tests' },
      { id: other.entry.id, note: '' },
    ],
  )
  assert.equal(revokeToken(file, entry.id), true)
  assert.equal(revokeToken(file, entry.id), false)
  assert.equal(scopeOf(tokens, token), undefined)
  assert.equal(scopeOf(tokens, other.token), 'admin')
})

test('a token keeps its scope, and tokens of older files are admin tokens', () => {
  const file = join(root, 'scopes')
  const tokens = new AdminTokens({ file, log })
  const [admin, read] = [mintToken(file, '').token, mintToken(file, '', 'read').token]
  assert.deepEqual([scopeOf(tokens, admin), scopeOf(tokens, read)], ['admin', 'read'])
  const text = readFileSync(file, 'utf8')
  writeFileSync(file, text.replace('"scope":"admin",', ''))
  assert.equal(scopeOf(tokens, admin), 'admin')
  writeFileSync(file, text.replace('"read"', '"write"'))
  assert.equal(scopeOf(tokens, read), undefined, 'an unknown scope makes the file invalid')
})

test('a token file stays valid when an editor adds a byte order mark', () => {
  const file = join(root, 'edited')
  const { token } = mintToken(file, '')
  writeFileSync(file, `\ufeff${readFileSync(file, 'utf8')}`)
  assert.equal(scopeOf(new AdminTokens({ file, log }), token), 'admin')
})

test('an invalid token file rejects all tokens and is logged once', () => {
  const file = join(root, 'broken')
  const { token } = mintToken(file, '')
  const tokens = new AdminTokens({ file, log })
  assert.equal(scopeOf(tokens, token), 'admin')
  writeFileSync(file, `${readFileSync(file, 'utf8')}not a token\n`)
  assert.equal(scopeOf(tokens, token), undefined)
  assert.equal(scopeOf(tokens, token), undefined)
  assert.equal(lines.filter((line) => line.includes('broken, line 2')).length, 1)
  assert.throws(() => listTokens(file), /^Error: invalid admin token in .*broken, line 2;/)
})

test('a token file that becomes readable later is read again', () => {
  const file = join(root, 'unreadable')
  const { token } = mintToken(file, '')
  const text = readFileSync(file, 'utf8')
  const tokens = new AdminTokens({ file, log })
  const { mtime } = statSync(file)
  // Like a change of the owner or the mode, this keeps the size and the time of the last change.
  for (const content of [text.replace('{', '?'), text]) {
    writeFileSync(file, content)
    utimesSync(file, mtime, mtime)
    assert.equal(scopeOf(tokens, token), content === text ? 'admin' : undefined)
  }
})

test('a token that root creates or revokes leaves the file readable for the node', {
  skip: process.getuid?.() !== 0 && 'only root can change owners',
}, () => {
  const folder = join(root, 'service')
  mkdirSync(folder)
  chownSync(folder, 1234, 1235)
  const file = join(folder, 'tokens')
  const { entry } = mintToken(file, '')
  assert.deepEqual([statSync(file).uid, statSync(file).gid], [1234, 1235])
  chownSync(file, 1236, 1237)
  revokeToken(file, entry.id)
  assert.deepEqual([statSync(file).uid, statSync(file).gid], [1236, 1237])
})
