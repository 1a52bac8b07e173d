/** Tests `npm run sim` as somebody uses it who follows up on a failure. */
import assert from 'node:assert/strict'
import { exec } from 'node:child_process'
import { test } from 'node:test'
import { repoRoot } from '../scripts/repo.ts'
import { sources } from '../scripts/test-process.ts'

const PROGRAM = [process.execPath, ...sources, 'scripts/sim.ts'].map((word) => `'${word}'`).join(' ')

/** Runs the line in a shell, without the build that npm would start with. */
const run = (line) =>
  new Promise((resolve) => {
    exec(line.replace('npm run sim --', PROGRAM), { cwd: repoRoot, maxBuffer: 100_000_000 }, (error, stdout) =>
      resolve({ code: error?.code ?? 0, stdout }),
    )
  })

test('the command that a failing simulation prints repeats the same history', async () => {
  // Nodes refuse the heartbeats of agents whose clocks are this wrong, and the last check of the history notices that.
  const options = `--nodes 2 --agents 8 --profile fast --hours 0.0031 --faults '{"entitySkewMs":60000}'`
  const first = await run(`npm run sim -- --seeds 1 --from 2 ${options}`)
  assert.equal(first.code, 1, first.stdout)
  const again = await run(/reproduce: (.+)/.exec(first.stdout)[1])
  assert.match(again.stdout, /"faultPhaseMs":11160,/)
  // The failure with its time, the counts of all faults and actions, and the number of events.
  const summaryOf = ({ code, stdout }) => [code, /^seed 2: .* events;/ms.exec(stdout)[0]]
  assert.deepEqual(summaryOf(again), summaryOf(first))
})
