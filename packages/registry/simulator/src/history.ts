/** Runs a history: a phase with faults, a recovery phase without, and the final checks. */
import { SeededRandom } from '@rollcall/testkit'
import type { Checker, CheckerKind } from './checkers/checker.ts'
import { CHECKERS } from './checkers/index.ts'
import { FaultInjector } from './fault-injector.ts'
import { awaitedMembers, removeLostMembers } from './operator.ts'
import { drawPlan, type Plan, type PlanOptions } from './plan.ts'
import type { Tally } from './tally.ts'
import { TraceWatcher } from './trace-watcher.ts'
import { Workload } from './workload/workload.ts'
import type { Mutation } from './world/mutation.ts'
import { type Failure, World } from './world/world.ts'

export interface HistoryOptions {
  readonly seed: string
  readonly plan?: PlanOptions
  readonly mutation?: Mutation
  /** Default: all checkers. */
  readonly checkers?: readonly CheckerKind[]
  /** Receives each line of the trace. */
  readonly onLine?: (line: string) => void
}

export interface Outcome {
  readonly seed: string
  readonly plan: Plan
  readonly failure: Failure | undefined
  readonly tally: Tally
  readonly simulatedMs: number
  readonly events: number
}

/** Runs the history of a seed. Deterministic: equal options give equal outcomes and identical traces. */
export const runHistory = async (options: HistoryOptions): Promise<Outcome> => {
  const { seed, mutation, onLine } = options
  // Changes of rules shift all later messages, and a mutation is caught in one certain history.
  const wanted = { hasRules: mutation === undefined, ...mutation?.plan, ...options.plan }
  const plan = drawPlan(new SeededRandom(seed).split('plan'), wanted)
  const world = new World({
    seed,
    plan,
    ...(mutation === undefined ? {} : { mutation }),
    ...(onLine === undefined ? {} : { onLine }),
  })
  const checkers = (options.checkers ?? CHECKERS).map((kind) => kind.make(world))
  for (const checker of checkers) world.watch(checker)
  if (world.trace.isOn) world.watch(new TraceWatcher(world.trace))
  world.trace.line('plan', '', JSON.stringify(plan))
  await run(world, checkers)
  const { tally, events, failure } = world
  return { seed, plan, failure, tally, events, simulatedMs: world.nowMs() }
}

const run = async (world: World, checkers: readonly Checker[]): Promise<void> => {
  const { plan, random } = world
  const injector = new FaultInjector(world)
  const workload = new Workload(world)
  const startRandom = random.split('starts')
  for (const node of world.nodes) world.after(3_000 * startRandom.next(), () => node.start())
  world.every(1_000, () => {
    for (const checker of checkers) checker.second?.()
  })
  world.every(plan.settings.intervalMs, () => {
    for (const checker of checkers) void checker.interval?.()
  })
  await world.pass(5_000)
  injector.begin()
  workload.begin()
  await world.pass(plan.faultPhaseMs)
  world.trace.line('phase', '', `recovery for ${plan.recoveryMs} ms`)
  injector.end()
  workload.faultsEnded()
  await recover(world, checkers)
  for (const checker of checkers) if (world.failure === undefined) await checker.settled?.()
}

/** The operator looks at the cluster after some rounds of sync. If it needs help, the time for its recovery starts again. */
const recover = async (world: World, checkers: readonly Checker[]): Promise<void> => {
  const { recoveryMs, settings } = world.plan
  const patienceMs = 4 * settings.syncIntervalMs
  for (const checker of checkers) checker.faultsEnded?.()
  await world.pass(patienceMs)
  const lost = world.failure === undefined ? awaitedMembers(world) : []
  if (lost.length === 0) return world.pass(recoveryMs - patienceMs)
  await removeLostMembers(world, lost)
  for (const checker of checkers) checker.faultsEnded?.()
  await world.pass(recoveryMs)
}
