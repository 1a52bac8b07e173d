import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { environmentToken } from '../src/environment-token.ts'

test('the last token of a file counts, however it was appended', (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'rollcall-token-'))
  const [file, old, latest] = [join(folder.path, 'token'), `rcc_${'a'.repeat(43)}`, `rcc_${'b'.repeat(43)}`]
  t.mock.property(process, 'env', { ROLLCALL_TOKEN_FILE: file })
  for (const between of ['', '\n', '\r\n', ' # of the editor\n']) {
    writeFileSync(file, `${old}${between}${latest}\n`)
    assert.equal(environmentToken().token(), latest)
  }
})
