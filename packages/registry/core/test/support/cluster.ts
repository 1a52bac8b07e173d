/**
 * Several test nodes with a common clock. Tests can delay, drop, repeat and reorder published messages. Sync, status
 * and fetch use the available links. Only the core is involved, without runtime and network.
 */
import { type CoreSettings, deltaOf, type Effects, type RegistryInput } from '@rollcall/core'
import {
  type Delta,
  decodeDelta,
  decodeStatus,
  type EntityId,
  encodeDelta,
  encodeStatus,
  equalBytes,
} from '@rollcall/protocol'
import { nodeKeys } from './keys.ts'
import { startOfTime, TestNode, type Time } from './node.ts'
import { SETTINGS } from './settings.ts'
import { unwrap } from './unwrap.ts'

/** A gossip message in transit to one node. */
export interface Message {
  readonly from: TestNode
  readonly deltas: readonly Uint8Array[]
}

interface Underway {
  readonly to: TestNode
  readonly message: Message
}

export interface ClusterInit {
  readonly count: number
  readonly settings?: CoreSettings
  /** Differences between the system clocks of the nodes and the test time. */
  readonly offsetsMs?: readonly number[]
}

export class Cluster {
  readonly time: Time = startOfTime()
  readonly settings: CoreSettings
  readonly nodes: readonly TestNode[]
  /** If true, messages are delivered immediately. Otherwise they wait in `underway`. */
  prompt = true
  underway: Underway[] = []
  /** All messages sent so far, for replays. */
  readonly sent: Message[] = []
  readonly #cuts = new Set<string>()
  /** Links that may have lost gossip. Their next sync also requests beats (L7). */
  readonly #missed = new Set<string>()
  readonly #down = new Set<TestNode>()
  readonly #inbox: { readonly to: TestNode; readonly events: readonly RegistryInput[] }[] = []
  #stepping = false

  constructor({ count, settings = SETTINGS, offsetsMs = [] }: ClusterInit) {
    this.settings = settings
    this.nodes = nodeKeys(count).map(
      (key, i) => new TestNode({ key, settings, time: this.time, offsetMs: offsetsMs[i] ?? 0 }),
    )
    for (const node of this.nodes) {
      node.onEffects = (effects) => this.#carryOut(node, effects)
      node.onBoot = () => this.#miss(node)
    }
  }

  at(i: number): TestNode {
    const node = this.nodes[i]
    if (node === undefined) throw new Error(`node ${i} does not exist`)
    return node
  }

  get up(): readonly TestNode[] {
    return this.nodes.filter((node) => !this.#down.has(node))
  }

  // ── Faults ────────────────────────────────────────────────────────────────────────────────────────────────────────

  cut(a: TestNode, b: TestNode): void {
    this.#cuts.add(linkOf(a, b))
    this.#missed.add(linkOf(a, b))
  }

  #miss(node: TestNode): void {
    for (const other of this.nodes) if (other !== node) this.#missed.add(linkOf(node, other))
  }

  /** Disables all links of `node`. */
  isolate(node: TestNode): void {
    for (const other of this.nodes) if (other !== node) this.cut(node, other)
  }

  heal(): void {
    this.#cuts.clear()
  }

  /** Suspends a node until `wake`. It keeps its state, unlike a crashed process. */
  stop(node: TestNode): void {
    this.#down.add(node)
    this.#miss(node)
  }

  wake(node: TestNode): void {
    this.#down.delete(node)
  }

  isUp(node: TestNode): boolean {
    return !this.#down.has(node)
  }

  linked(a: TestNode, b: TestNode): boolean {
    return a !== b && this.isUp(a) && this.isUp(b) && !this.#cuts.has(linkOf(a, b))
  }

  /** Returns true if gossip can reach the node, directly or through others. */
  reaches(from: TestNode, to: TestNode): boolean {
    const reached = new Set([from])
    for (const node of reached) for (const next of this.nodes) if (this.linked(node, next)) reached.add(next)
    return reached.has(to)
  }

  // ── Messages ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Delivers all messages in transit, oldest first. */
  deliverAll(): void {
    for (let item = this.underway.shift(); item !== undefined; item = this.underway.shift()) this.#deliver(item)
  }

  /** Drops the message at `index`. */
  lose(index: number): void {
    this.underway.splice(index, 1)
  }

  /** Delivers the message at `index` before earlier ones. */
  deliverOne(index: number): void {
    const [item] = this.underway.splice(index, 1)
    if (item !== undefined) this.#deliver(item)
  }

  /** Delivers an old message to a node again. */
  replay(message: Message, to: TestNode): void {
    if (this.isUp(to)) this.#handOver(message, to)
  }

  #deliver({ to, message }: Underway): void {
    if (this.reaches(message.from, to)) this.#handOver(message, to)
  }

  #handOver({ from, deltas }: Message, to: TestNode): void {
    const read = deltas.map((bytes) => unwrap(decodeDelta(bytes)))
    this.#send(to, { type: 'deltas', deltas: read, from: from.id, source: 'gossip' })
  }

  #carryOut(node: TestNode, { publish, notices }: Effects): void {
    // Like the runtime, publishes a changed clock immediately, and requests ignored beats once the clock is correct
    // (C6).
    if (notices.some(({ type }) => type === 'clock_step')) this.tellStatus()
    if (notices.some(({ type }) => type === 'clock_right')) this.#miss(node)
    if (publish.length > 0) {
      const message: Message = { from: node, deltas: publish.map(encodeDelta) }
      this.sent.push(message)
      for (const to of this.nodes) if (to !== node) this.underway.push({ to, message })
    }
    if (this.prompt) this.deliverAll()
  }

  /** Queues events, so that they never interrupt a step in progress. */
  #send(to: TestNode, ...events: readonly RegistryInput[]): void {
    this.#inbox.push({ to, events })
    if (this.#stepping) return
    this.#stepping = true
    for (let next = this.#inbox.shift(); next !== undefined; next = this.#inbox.shift()) next.to.step(...next.events)
    this.#stepping = false
  }

  // ── Sync and status ───────────────────────────────────────────────────────────────────────────────────────────────

  /** Runs a complete sync in both directions. Returns false if the nodes cannot reach each other. */
  sync(a: TestNode, b: TestNode): boolean {
    if (!this.linked(a, b)) return false
    const differing = differingIds(a, b)
    const [fromA, fromB] = [entriesOf(a, differing), entriesOf(b, differing)]
    if (fromB.length > 0) this.#send(a, { type: 'deltas', deltas: fromB, from: b.id, source: 'sync' })
    if (fromA.length > 0) this.#send(b, { type: 'deltas', deltas: fromA, from: a.id, source: 'sync' })
    if (this.#missed.delete(linkOf(a, b))) {
      this.#tellBeats(a, b)
      this.#tellBeats(b, a)
    }
    this.#send(a, { type: 'synced', peer: b.id })
    this.#send(b, { type: 'synced', peer: a.id })
    return true
  }

  syncAll(): void {
    for (const a of this.nodes) for (const b of this.nodes) if (a.id < b.id) this.sync(a, b)
  }

  /** Returns the beats whose lease has not ended (L7). */
  #tellBeats(from: TestNode, to: TestNode): void {
    const beats = [...from.state.leases.from(0, undefined)].flatMap((id): Delta[] => {
      const beat = from.state.entities.get(id)?.live.newest
      return beat === undefined ? [] : [copyOf({ kind: 'beat', id, beat })]
    })
    if (beats.length > 0) this.#send(to, { type: 'deltas', deltas: beats, from: from.id, source: 'sync' })
  }

  /** Publishes the status of every node. */
  tellStatus(): void {
    for (const from of this.up) {
      const status = unwrap(decodeStatus(encodeStatus(from.status())))
      for (const to of this.up) {
        if (to === from || !this.reaches(from, to)) continue
        this.#send(to, {
          type: 'status',
          certifiedAtMs: 0,
          origin: from.id,
          status,
          isConnected: this.linked(from, to),
        })
      }
    }
  }

  /** Advances the time without any activity. */
  jump(ms: number): void {
    this.time.wallMs += ms
    this.time.monotonicMs += ms
  }

  /**
   * Advances the time tick by tick and calls `each` after the ticks of all nodes. Includes periodic status, sync and
   * flush.
   */
  pass(ms: number, each: () => void = () => undefined): void {
    const { tickMs, suspectMs, intervalMs } = this.settings
    const startMs = this.time.monotonicMs
    const due = (periodMs: number): boolean =>
      Math.floor((this.time.monotonicMs - startMs) / periodMs) >
      Math.floor((this.time.monotonicMs - startMs - tickMs) / periodMs)
    while (this.time.monotonicMs < startMs + ms) {
      this.jump(Math.min(tickMs, startMs + ms - this.time.monotonicMs))
      for (const node of this.up) node.tick()
      each()
      if (due(Math.max(tickMs, suspectMs / 3))) this.tellStatus()
      if (due(intervalMs)) this.syncAll()
      if (due(2 * intervalMs)) this.maintain()
    }
  }

  /** Flushes all running nodes. */
  maintain(): void {
    for (const node of this.up) node.step({ type: 'flush', isLast: false })
  }

  converged(): boolean {
    return new Set(this.up.map((node) => node.digest())).size === 1
  }
}

const linkOf = (a: TestNode, b: TestNode): string => [a.id, b.id].sort().join(' ')

const copyOf = (delta: Delta): Delta => unwrap(decodeDelta(encodeDelta(delta)))

const differingIds = (a: TestNode, b: TestNode): EntityId[] => {
  const ids = new Set([...a.state.entities.keys(), ...b.state.entities.keys()])
  return [...ids].filter((id) => {
    const [ours, theirs] = [a.state.entities.get(id), b.state.entities.get(id)]
    return ours === undefined || theirs === undefined || !equalBytes(ours.item.hash, theirs.item.hash)
  })
}

const entriesOf = (node: TestNode, ids: readonly EntityId[]): Delta[] =>
  ids.flatMap((id) => {
    const entity = node.state.entities.get(id)
    return entity === undefined ? [] : [copyOf(deltaOf(entity))]
  })
