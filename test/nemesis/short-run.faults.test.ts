import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { FAULTS } from './faults.ts'
import { obstacle } from './network.ts'
import type { Summary } from './summary.ts'

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url))

test('five real nodes lose nothing, revive nothing and end equal after each kind of fault', async (t) => {
  const reason = obstacle()
  if (reason !== undefined) return t.skip(reason)
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-nemesis-'))
  const child = spawn(process.execPath, ['--conditions=@rollcall/source', MAIN, '--out', folder], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  killWithThisProcess(child)
  const [output] = await Promise.all([text(child.stdout), once(child, 'exit')])
  assert.equal(child.exitCode, 0, output)

  // A run without these would pass the checkers and prove nothing.
  const summary: Summary = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8'))
  assert.deepEqual(Object.keys(summary.faults).sort(), Object.keys(FAULTS).sort(), output)
  assert.deepEqual(Object.keys(summary.acknowledged).sort(), ['deregister', 'register', 'update'], output)
  assert.deepEqual(Object.keys(summary.readings).sort(), ['healthy', 'not healthy'], output)
  assert.ok(Math.max(...Object.values(summary.purged)) > 0, output)
  for (const name of ['ledger', 'checkout'])
    assert.ok(
      Object.keys(summary.comparisons).some((key) => key.startsWith(name)),
      output,
    )
  rmSync(folder, { recursive: true })
})
