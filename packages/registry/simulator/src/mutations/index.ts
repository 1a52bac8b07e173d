import { CHECKERS } from '../checkers/index.ts'
import { type Outcome, runHistory } from '../history.ts'
import type { Mutation } from '../world/mutation.ts'
import { DISK_MUTATIONS } from './disk-mutations.ts'
import { MESSAGE_MUTATIONS } from './message-mutations.ts'
import { STATE_MUTATIONS } from './state-mutations.ts'

/** All mutations, at least one for every checker, to prove that the checker can fail. */
export const MUTATIONS: readonly Mutation[] = [...MESSAGE_MUTATIONS, ...DISK_MUTATIONS, ...STATE_MUTATIONS]

/** Number of seeds to try. The known seed may stop working when the workload or the faults change. */
const TRIES = 20

/** Returns the first history in which the expected checker detects the mutation; undefined if none does. */
export const catchMutation = async (mutation: Mutation): Promise<Outcome | undefined> => {
  const others = Array.from({ length: TRIES - 1 }, (_, i) => String(i + 1))
  for (const seed of [mutation.seed, ...others.filter((seed) => seed !== mutation.seed)]) {
    const outcome = await runMutation(mutation, seed)
    if (outcome.failure?.checker === mutation.caughtBy) return outcome
  }
  return undefined
}

/** Runs a mutation with only the checker that must detect it. */
export const runMutation = (mutation: Mutation, seed: string = mutation.seed): Promise<Outcome> =>
  runHistory({ seed, mutation, checkers: CHECKERS.filter(({ name }) => name === mutation.caughtBy) })
