/**
 * Deterministic simulation of a cluster of real runtimes, with faults, invariant checkers and mutations.
 *
 * @example
 * ```ts
 * const outcome = await runHistory({ seed: '42' })
 * if (outcome.failure !== undefined) throw new Error(outcome.failure.sentence)
 * ```
 */

export type { AttackKind, SubmittedRequest } from './byzantine/attacks.ts'
export { ByzantinePeer } from './byzantine-peer.ts'
export type { Checker, CheckerKind } from './checkers/checker.ts'
export { CHECKERS } from './checkers/index.ts'
export { type Faults, NO_FAULTS } from './faults.ts'
export { type Healing, type HealingInit, measureHealing, type Syncs } from './healing/healing.ts'
export { type HistoryOptions, type Outcome, runHistory } from './history.ts'
export { catchMutation, MUTATIONS, runMutation } from './mutations/index.ts'
export { PINNED, type Pinned } from './pinned.ts'
export { drawPlan, type Plan, type PlanOptions } from './plan.ts'
export { TraceWatcher } from './trace-watcher.ts'
export { Agent, type AgentInit } from './workload/agent.ts'
export { Developer, type DeveloperInit } from './workload/developer.ts'
export { Instance } from './workload/instance.ts'
export { Owner } from './workload/owner.ts'
export { submit, submitAndRecord } from './workload/submit.ts'
export { entryOn } from './world/entries.ts'
export type { Mutation } from './world/mutation.ts'
export { LOST, type SimNode } from './world/sim-node.ts'
export type { Watcher } from './world/watch.ts'
export { type Failure, type SimEntity, World } from './world/world.ts'
