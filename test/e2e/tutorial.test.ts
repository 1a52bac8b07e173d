import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { canIsolate } from '../clients/support/isolated.ts'
import { ROLLCALL } from './support/node-process.ts'
import { followTutorial } from './support/tutorial.ts'

const skip = !canIsolate() && 'network namespaces are not available'

test('the commands of the tutorial work in a row, and print what it shows', { skip }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-tutorial-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  // The tests of the tarball and of the git URL install it.
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  symlinkSync(ROLLCALL, join(folder, 'node_modules/.bin/rollcall'))
  writeFileSync(join(folder, 'package.json'), '{}')
  assert.ok((await followTutorial(folder)) > 20)
})
