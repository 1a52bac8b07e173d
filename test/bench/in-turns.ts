import { withBothTrees } from './bundles.ts'
import { besideRelease } from './ratios.ts'

const ROUNDS = 3

/**
 * Lets the checkout and a release take turns, and returns the medians of their figures.
 * @param goals the greatest ratio of the two, by figure.
 * @param measure gets the root of a built tree, and returns the figures of one round.
 */
export const inTurns = ({ argument: version, say }, goals, measure) =>
  withBothTrees(version, async (sides) => {
    const rounds = sides.map(() => [])
    for (let round = 1; round <= ROUNDS; round++)
      for (const [at, { name, root }] of sides.entries()) {
        say(`round ${round}: ${name}`)
        rounds[at].push(await measure(root))
      }
    return besideRelease(rounds, version, goals)
  })
