import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { tokenTextOf } from '../src/token-file.ts'
import { NEWEST, TOKEN_FILES } from './token-files.ts'

test('an appended token counts, whatever the last line ends with, and one in a comment does not', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'rollcall-token-'))
  const path = join(folder.path, 'token')
  for (const text of TOKEN_FILES) {
    writeFileSync(path, text)
    assert.equal(tokenTextOf(path).trim().split(/\s+/).at(-1), NEWEST, text)
  }
})
