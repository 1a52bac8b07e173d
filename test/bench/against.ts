/**
 * Runs the work of `rivals` on a release and on the checkout in turns, each as the bundle that users install, and with a token.
 * Each round has new processes and gives one ratio, and their range shows the noise.
 */

import type { Bench, BenchOptions, Figure } from './bench.ts'
import { withBothBundles } from './bundles.ts'
import { compared } from './ratios.ts'
import { closedRollcallAt } from './rivals/programs.ts'
import { measureInTurns } from './rivals/turns.ts'

/** With equal programs, all rounds favor the same one in a sixteenth of the rows. */
const ROUNDS = 5

const run = (options: BenchOptions): Promise<readonly Figure[]> => {
  const { argument: version = '', say } = options
  say(`building ${version} with its own dependencies`)
  return withBothBundles(version, async (released, checkout) => {
    const rounds = []
    for (let round = 0; round < (options.quick ? 1 : ROUNDS); round++) {
      // Neither always starts first.
      const commands = round % 2 === 0 ? [released, checkout] : [checkout, released]
      say(`round ${round + 1}: ${commands.map((one) => (one === released ? version : 'checkout')).join(', then ')}`)
      const rows = await measureInTurns(commands.map(closedRollcallAt), options)
      rounds.push({ ours: rows[commands.indexOf(checkout)] ?? [], theirs: rows[commands.indexOf(released)] ?? [] })
    }
    return compared(rounds)
  })
}

export const against: Bench = {
  name: 'against',
  argument: 'VERSION',
  what: 'the checkout compared with a release or commit, in turns; above 1, the checkout is better',
  run,
}
