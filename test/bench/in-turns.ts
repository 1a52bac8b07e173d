import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClusterKey } from '@rollcall/node'
import { NodeProcess } from '../e2e/support/node-process.ts'
import { withBundle } from './bundles.ts'
import { besideRelease } from './ratios.ts'

const ROUNDS = 3

/**
 * Lets the packages of the checkout and of a release take turns, and returns the medians of their figures.
 * @param goals the greatest ratio of the two, by figure.
 * @param measure gets the command of a package and the tree that it was made from, and returns the figures of one round.
 */
export const inTurns = ({ argument: version, say }, goals, measure) =>
  withBundle('.', (...checkout) =>
    withBundle(version, async (...released) => {
      const ours = []
      const theirs = []
      for (let round = 1; round <= ROUNDS; round++) {
        say(`round ${round}: checkout`)
        ours.push(await measure(...checkout))
        say(`round ${round}: ${version}`)
        theirs.push(await measure(...released))
      }
      return besideRelease([ours, theirs], version, goals)
    }),
  )

/** Calls `work` with a node of this command. `work` prepares its data directory and starts it. */
export const withLoneNode = async (program, settings, work) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'rollcall-bench-run-'))
  const keyFile = join(folder.path, 'cluster.key')
  await createClusterKey(keyFile)
  const node = new NodeProcess({
    name: 'alone',
    dataDir: join(folder.path, 'data'),
    settings: [...settings, `mesh.cluster_key_file=${keyFile}`],
    join: [],
    program,
  })
  // A node that has failed to start cannot be killed.
  return await work(node).finally(() => Promise.allSettled([node.kill()]))
}
