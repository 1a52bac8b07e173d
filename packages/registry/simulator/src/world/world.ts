/** Simulated world: clock, random streams, network, nodes, entities and watchers. */

import type { Beat, EntityId, NodeId } from '@rollcall/protocol'
import type { RuntimeSettings } from '@rollcall/runtime'
import { ManualClock, SeededRandom } from '@rollcall/testkit'
import { settled } from '../engine/settle.ts'
import { Keyring } from '../keyring.ts'
import { SimNetwork } from '../network/sim-network.ts'
import type { Plan } from '../plan.ts'
import { Tally } from '../tally.ts'
import { Trace } from '../trace.ts'
import type { Family, PolicyApplication, RuleChange } from './control-changes.ts'
import { Ledger } from './ledger.ts'
import type { Mutation } from './mutation.ts'
import { Paths } from './paths.ts'
import { SimNode } from './sim-node.ts'
import type { Watcher } from './watch.ts'

/** Violation that ended a history. */
export interface Failure {
  readonly checker: string
  readonly sentence: string
  readonly atMs: number
}

/** Entity of the workload, as seen by the checkers. */
export interface SimEntity {
  readonly id: EntityId
  readonly name: string
  /** True if an instance is running. */
  readonly isBeating: boolean
  /** Key of the developer who owns the entity. */
  readonly developerKey: Uint8Array | undefined
  readonly beatForm: Beat['form']
}

export interface WorldInit {
  readonly seed: string
  readonly plan: Plan
  readonly mutation?: Mutation
  readonly onLine?: (line: string) => void
}

export class World {
  readonly seed: string
  readonly plan: Plan
  readonly settings: RuntimeSettings
  readonly mutation: Mutation | undefined
  readonly clock: ManualClock = new ManualClock()
  readonly random: SeededRandom
  readonly keys: Keyring
  readonly tally: Tally = new Tally()
  readonly trace: Trace
  readonly network: SimNetwork
  readonly nodes: SimNode[] = []
  /** Peers with a certificate of another cluster. */
  readonly outsiders: { readonly name: string; readonly links: readonly NodeId[] }[] = []
  readonly ledger: Ledger
  readonly ruleChanges: RuleChange[] = []
  readonly families: Family[] = []
  readonly policies: PolicyApplication[] = []
  readonly paths: Paths
  readonly #watchers: Watcher[] = []
  /** Watchers by event, cached because events are frequent. */
  readonly #watching = new Map<keyof Watcher, readonly Watcher[]>()
  readonly #entities = new Map<EntityId, SimEntity>()
  failure: Failure | undefined
  /** Number of processed events. */
  events = 0

  constructor(init: WorldInit) {
    this.seed = init.seed
    this.plan = init.plan
    this.settings = init.plan.settings
    this.mutation = init.mutation
    this.random = new SeededRandom(init.seed)
    this.keys = new Keyring(init.seed)
    this.trace = new Trace(() => this.nowMs(), init.onLine)
    const { delayMinMs, delayMaxMs } = init.plan.faults
    this.network = new SimNetwork({
      clock: this.clock,
      random: this.random.split('network'),
      faults: { delayMinMs, delayMaxMs },
      // The real mesh pings every 15 s, which exceeds the threshold of the fast profile.
      lossDetectMs: Math.min(15_000, init.plan.settings.thresholdMs / 4),
      tally: this.tally,
    })
    for (let i = 0; i < init.plan.nodes; i++) this.nodes.push(new SimNode(this, i))
    for (const node of this.nodes) this.trace.name(node.id, node.name)
    this.ledger = new Ledger(this)
    this.paths = new Paths(this)
    this.watch(this.ledger)
    this.watch(this.paths)
  }

  /** Simulated time since the start, equal to the monotonic clock of every machine. */
  nowMs(): number {
    return this.clock.monotonicMs()
  }

  /** Exact wall-clock time. The system clocks of nodes and entities have an offset. */
  trueMs(): number {
    return this.clock.wallMs()
  }

  addEntity(entity: SimEntity): void {
    this.#entities.set(entity.id, entity)
    this.trace.name(entity.id, entity.name)
  }

  entities(): IterableIterator<SimEntity> {
    return this.#entities.values()
  }

  entity(id: EntityId): SimEntity | undefined {
    return this.#entities.get(id)
  }

  watch(watcher: Watcher): void {
    this.#watchers.push(watcher)
    this.#watching.clear()
  }

  /** Calls all watchers of an event. */
  notify(event: keyof Watcher, call: (watcher: Watcher) => void): void {
    let watching = this.#watching.get(event)
    if (watching === undefined) {
      watching = this.#watchers.filter((watcher) => watcher[event] !== undefined)
      this.#watching.set(event, watching)
    }
    for (const watcher of watching) call(watcher)
  }

  /** Records a violation. The first one ends the history. */
  fail(checker: string, sentence: string): void {
    this.failure ??= { checker, sentence, atMs: this.nowMs() }
  }

  node(index: number): SimNode {
    const node = this.nodes[index]
    if (node === undefined) throw new Error(`no node with index ${index}`)
    return node
  }

  /** Advances the time by `ms`, event by event. Stops early after a violation. */
  async pass(ms: number): Promise<void> {
    const untilMs = this.nowMs() + ms
    await settled()
    while (this.failure === undefined && this.clock.runNext(Math.max(0, untilMs - this.nowMs()))) {
      this.events++
      await settled()
    }
  }

  /** Advances the time until `promise` settles, by at most `limitMs`. */
  async until<T>(promise: Promise<T>, limitMs = 60_000): Promise<T> {
    let isSettled = false
    const done = promise.finally(() => {
      isSettled = true
    })
    // The caller handles a rejection; this branch only waits.
    done.catch((error: unknown) => error)
    const untilMs = this.nowMs() + limitMs
    await settled()
    while (!isSettled && this.failure === undefined && this.nowMs() < untilMs) await this.pass(1)
    if (!isSettled) throw new Error(this.failure?.sentence ?? `timed out after ${limitMs} ms`)
    return done
  }

  every(periodMs: number, fn: () => void): void {
    this.clock.schedule(periodMs, () => {
      fn()
      this.every(periodMs, fn)
    })
  }

  after(delayMs: number, fn: () => void): () => void {
    return this.clock.schedule(delayMs, fn)
  }
}
