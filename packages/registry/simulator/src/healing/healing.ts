/**
 * Measures how long nodes take to converge after a partition. Computation takes no simulated time, so the result contains only
 * network latency and timeouts.
 */
import { equalBytes } from '@rollcall/protocol'
import { SeededRandom } from '@rollcall/testkit'
import { NO_FAULTS } from '../faults.ts'
import { drawPlan } from '../plan.ts'
import type { SimNode } from '../world/sim-node.ts'
import { World } from '../world/world.ts'
import { changeSide, kindOfChange } from './changes.ts'
import { Population } from './population.ts'

export interface HealingInit {
  readonly seed: string
  /** Number of nodes on each side. */
  readonly sides: readonly [number, number]
  /** Number of entities on all nodes before the partition. */
  readonly entries: number
  /** Number of changes on each side. The sides change different entities. */
  readonly changes: number
  readonly splitMs: number
  /** Latency of each link, drawn uniformly. Default: a local network (`NO_FAULTS`). */
  readonly delays?: { readonly delayMinMs: number; readonly delayMaxMs: number }
  /** Restarts every node before the links are restored. This discards cached gossip, so only sync can repair the nodes. */
  readonly restarts?: boolean
  readonly say?: (text: string) => void
}

/** Results of a measurement. Times are simulated milliseconds since the links were restored; counts end at `equalMs`. */
export interface Healing {
  /** Time until all links were open. */
  readonly linkedMs: number
  /** Time until all nodes held the same entries. */
  readonly equalMs: number
  /** Requests between all nodes. */
  readonly requests: number
  /** Bytes between each pair of nodes on different sides, in both directions. */
  readonly bytes: readonly number[]
  readonly syncs: Syncs
  /** Entries received in syncs by all nodes, including duplicates. */
  readonly takenIn: number
  /** Entries missing on all nodes. */
  readonly lacking: number
}

/** Number of syncs by outcome. */
export type Syncs = Readonly<Record<'equal' | 'repaired' | 'busy' | 'failed', number>>

const MEETING_MS = 10_000
/** Maximum time to converge. */
const HEAL_MAX_MS = 5 * 60_000
/** Time for which the nodes must stay equal afterwards. */
const LASTING_MS = 30_000

/** Rejects if a change fails, the nodes of one side differ, or the nodes do not converge. */
export const measureHealing = async (init: HealingInit): Promise<Healing> => {
  const { seed, sides, changes, splitMs, say } = init
  const nodes = sides[0] + sides[1]
  const faults = { ...NO_FAULTS, ...init.delays }
  const plan = drawPlan(new SeededRandom(seed), { profile: 'default', nodes, agents: 0, faults })
  const world = new World({ seed, plan })
  const halves = [world.nodes.slice(0, sides[0]), world.nodes.slice(sides[0])]
  say?.(`signing ${init.entries} registrations`)
  const population = new Population(world, init.entries)
  population.write()
  say?.('starting the nodes')
  for (const node of world.nodes) node.start()
  await world.pass(MEETING_MS)
  requireEqual(world, world.nodes)
  say?.(`splitting them, with ${changes} changes on each side`)
  for (const [a, b] of pairsOf(halves)) world.paths.cut(a, b)
  const changed = halves.map((half, side) =>
    changeSide({ world, population, nodes: half, side, changes, forMs: splitMs }),
  )
  await world.pass(splitMs + MEETING_MS)
  await world.until(Promise.all(changed))
  if (init.restarts === true) await restartAll(world)
  for (const half of halves) requireEqual(world, half)
  say?.('restoring the links')
  const healing = await heal(world, halves)
  await world.pass(LASTING_MS)
  requireEqual(world, world.nodes)
  // Activations are heartbeats, which are not part of an entry (L3).
  const entries = Array.from({ length: changes }, (_, at) => kindOfChange(at)).filter((kind) => kind !== 'activate')
  return { ...healing, lacking: entries.length * nodes }
}

const restartAll = async (world: World): Promise<void> => {
  for (const node of world.nodes) {
    await world.until(node.stop())
    node.start()
    await world.pass(MEETING_MS)
  }
}

const heal = async (world: World, halves: readonly SimNode[][]): Promise<Omit<Healing, 'lacking'>> => {
  const { network, nodes } = world
  if (isEqual(nodes)) throw new Error('the nodes do not differ')
  const before = countsOf(nodes)
  network.traffic.clear()
  world.paths.heal()
  const startedMs = world.nowMs()
  let linkedMs: number | undefined
  while (!isEqual(nodes)) {
    if (world.nowMs() - startedMs > HEAL_MAX_MS) throw new Error(`the nodes did not converge within ${HEAL_MAX_MS} ms`)
    await world.pass(1)
    requireNoFailure(world)
    if (linkedMs === undefined && isLinked(nodes)) linkedMs = world.nowMs() - startedMs
  }
  const equalMs = world.nowMs() - startedMs
  const after = countsOf(nodes)
  const all = pairsOf(nodes.map((node) => [node]))
  return {
    linkedMs: linkedMs ?? equalMs,
    equalMs,
    requests: all.reduce((sum, [a, b]) => sum + network.traffic.between(a.id, b.id).requests, 0),
    bytes: pairsOf(halves).map(([a, b]) => network.traffic.between(a.id, b.id).bytes),
    syncs: {
      equal: after.equal - before.equal,
      repaired: after.repaired - before.repaired,
      busy: after.busy - before.busy,
      failed: after.failed - before.failed,
    },
    takenIn: after.takenIn - before.takenIn,
  }
}

/** Returns all pairs of nodes of different groups. */
const pairsOf = (groups: readonly (readonly SimNode[])[]): (readonly [SimNode, SimNode])[] =>
  groups.flatMap((some, at) =>
    groups.slice(at + 1).flatMap((others) => some.flatMap((a) => others.map((b) => [a, b] as const))),
  )

const countsOf = (nodes: readonly SimNode[]): Syncs & { readonly takenIn: number } => {
  const syncs = (outcome: keyof Syncs): number => sum(nodes, ({ metrics }) => metrics.syncs.get(outcome) ?? 0)
  return {
    equal: syncs('equal'),
    repaired: syncs('repaired'),
    busy: syncs('busy'),
    failed: syncs('failed'),
    takenIn: sum(nodes, ({ metrics }) => metrics.syncRepairs),
  }
}

const sum = <T>(of: readonly T[], what: (one: T) => number): number => of.reduce((total, one) => total + what(one), 0)

const itemsOf = ({ name, runtime }: SimNode) => {
  if (runtime === undefined) throw new Error(`${name} is down`)
  return runtime.inside.state.items
}

const isEqual = (nodes: readonly SimNode[]): boolean => {
  const [first, ...others] = nodes.map((node) => itemsOf(node).fingerprint())
  return first !== undefined && others.every((digest) => equalBytes(digest, first))
}

const isLinked = (nodes: readonly SimNode[]): boolean =>
  nodes.every(({ runtime }) => {
    const others = runtime?.registry.cluster.view().nodes.filter(({ self }) => !self) ?? []
    return others.length === nodes.length - 1 && others.every(({ connected }) => connected)
  })

const requireNoFailure = ({ failure }: World): void => {
  if (failure !== undefined) throw new Error(failure.sentence)
}

const requireEqual = (world: World, nodes: readonly SimNode[]): void => {
  requireNoFailure(world)
  if (!isEqual(nodes)) throw new Error(`${nodes.map(({ name }) => name).join(', ')} hold different entries`)
}
