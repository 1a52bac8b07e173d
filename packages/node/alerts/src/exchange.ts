/**
 * Sends the changes of the ledger to the peers that have receivers, and learns from theirs whose turn it is (W3, W4). It
 * uses requests and no topic, so that other nodes neither carry nor judge these messages.
 */
import { base16, fromUtf8, type NodeId, parseJsonObject, utf8 } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { Value } from '@sinclair/typebox/value'
import type { AlertsInit } from './init.ts'
import type { Ledger } from './ledger/ledger.ts'
import { isRow, ROW_BYTES_MAX } from './ledger/rows.ts'

const PUSH_MS = 1_000
const TIMEOUT_MS = 5_000
/** A peer that sent nothing for this time has no turn. */
export const SILENT_MS = 3_000
/** A node that gets receivers calls the others itself, so asking again only covers a lost call. */
const ASK_AGAIN_MS = 60_000
/** Longest wait for the rest of a peer's ledger. Duplicates are better than silence. */
const BEHIND_MS = 30_000
/** With one more row, a request stays below the limit of the mesh. */
const PAGE_BYTES = 128 * 1024

const Run = Type.String({ maxLength: 64 })
const Push = Type.Object({
  run: Run,
  receivers: Type.Array(Type.String({ maxLength: 64 }), { maxItems: 1_000 }),
  rows: Type.Array(Type.Unknown()),
  hasMore: Type.Boolean(),
})
const Answer = Type.Object({ run: Run })

interface Peer {
  /** Its process. Undefined if it has no receivers or has not answered. */
  run?: string | undefined
  receivers: readonly string[]
  /** Number of the last change that this process of the peer has confirmed. */
  sent: number
  /** Monotonic time since which it has been sending a ledger of several pages. */
  moreSinceMs?: number | undefined
  /** Monotonic times of its last push, of our next one, and before which a failed one is not repeated. */
  heardMs: number
  dueMs: number
  pausedMs: number
  pushing?: Promise<void> | undefined
}

export class Exchange {
  readonly #init: AlertsInit
  readonly #ledger: Ledger
  readonly #receivers: () => readonly string[]
  readonly #run: string
  readonly #peers = new Map<NodeId, Peer>()

  /** @param receivers returns the ids of the receivers to which this node can send */
  constructor(init: AlertsInit, ledger: Ledger, receivers: () => readonly string[]) {
    this.#init = init
    this.#ledger = ledger
    this.#receivers = receivers
    this.#run = base16(init.random.bytes(8))
  }

  /** Returns the nodes that watch, or those that send to a receiver, in the order of their turns. */
  turns(receiver?: string): NodeId[] {
    const peers = this.#heard().filter(([, { receivers }]) => receiver === undefined || receivers.includes(receiver))
    const isMine = receiver === undefined || this.#receivers().includes(receiver)
    return [...(isMine ? [this.#init.registry.cluster.nodeId] : []), ...peers.map(([id]) => id)].sort()
  }

  /** True while a peer is in the middle of sending its ledger. */
  get isBehind(): boolean {
    const sinceMs = this.#init.clock.monotonicMs() - BEHIND_MS
    return this.#heard().some(([, { moreSinceMs = sinceMs }]) => moreSinceMs > sinceMs)
  }

  /** Sends what is due. Resolves when the peers that take turns have answered or failed. */
  async push(): Promise<void> {
    const { peers, clock, registry } = this.#init
    const [connected, nowMs] = [peers.connected(), clock.monotonicMs()]
    for (const [id, peer] of this.#peers) if (peer.run === undefined && !connected.includes(id)) this.#peers.delete(id)
    for (const id of connected) {
      const peer = this.#peer(id)
      const isDue = nowMs >= peer.dueMs || peer.sent < this.#ledger.head
      if (registry.vitals.member(id)?.isEdge || nowMs < peer.pausedMs || !isDue) continue
      peer.pushing ??= this.#pushTo(id, peer).finally(() => {
        peer.pushing = undefined
      })
    }
    await Promise.all(this.#heard().map(([, peer]) => peer.pushing))
  }

  /** Throws if the request is malformed; the peer then receives `rejected`. */
  answer(body: Uint8Array, from: NodeId): Uint8Array {
    const push = parseJsonObject(fromUtf8(body) ?? '')
    if (!Value.Check(Push, push)) throw new Error('malformed list of alerts')
    const { clock, metrics, registry } = this.#init
    const peer = this.#peer(from)
    if (peer.run !== push.run) Object.assign(peer, { run: push.run, sent: 0 })
    Object.assign(peer, { receivers: push.receivers, heardMs: clock.monotonicMs(), pausedMs: 0 })
    peer.moreSinceMs = push.hasMore ? (peer.moreSinceMs ?? peer.heardMs) : undefined
    // An event from the future would stay the latest of its subject, and such a horizon would silence all.
    const latestMs = clock.wallMs() + 2 * registry.vitals.times.skewMs
    for (const row of push.rows) {
      const isValid = isRow(row) && (row.kind === 'mute' ? row.fromMs : row.atMs) <= latestMs
      if (isValid && utf8(JSON.stringify(row)).length <= ROW_BYTES_MAX) this.#ledger.merge(row, push.run)
      else metrics.count('dropped_total', { queue: 'alerts', reason: 'invalid' })
    }
    return utf8(JSON.stringify({ run: this.#run }))
  }

  #heard(): (readonly [NodeId, Peer])[] {
    const [connected, nowMs] = [this.#init.peers.connected(), this.#init.clock.monotonicMs()]
    return [...this.#peers].filter(([id, { heardMs }]) => nowMs - heardMs < SILENT_MS && connected.includes(id))
  }

  #peer(id: NodeId): Peer {
    const never = Number.NEGATIVE_INFINITY
    const fresh = { receivers: [], sent: 0, heardMs: never, dueMs: never, pausedMs: never }
    const peer = this.#peers.get(id) ?? fresh
    this.#peers.set(id, peer)
    return peer
  }

  async #pushTo(id: NodeId, peer: Peer): Promise<void> {
    const { peers, clock, log } = this.#init
    try {
      do {
        const { run, sent } = peer
        const { upTo, ...page } = this.#pageFor(peer)
        const push: Static<typeof Push> = {
          run: this.#run,
          receivers: [...this.#receivers()],
          ...page,
        }
        peer.dueMs = clock.monotonicMs() + PUSH_MS
        const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: 1_024 }
        const bytes = await peers.request(id, utf8(JSON.stringify(push)), options)
        const answer = parseJsonObject(fromUtf8(bytes) ?? '')
        if (peer.run !== run && !Value.Check(Answer, answer)) continue
        peer.run = Value.Check(Answer, answer) ? answer.run : undefined
        peer.sent = peer.run === run && peer.sent === sent ? upTo : 0
      } while (peer.run !== undefined && peer.sent < this.#ledger.head)
    } catch (error) {
      log.debug('sending alerts to a peer failed', { peer: id, error })
      peer.pausedMs = clock.monotonicMs() + PUSH_MS
    }
    if (peer.run === undefined) peer.pausedMs = clock.monotonicMs() + ASK_AGAIN_MS
  }

  #pageFor({ run, sent }: Peer): {
    readonly rows: unknown[]
    readonly hasMore: boolean
    readonly upTo: number
  } {
    const rows: unknown[] = []
    // A peer gets rows only when it has shown that it wants them.
    if (run === undefined) return { rows, hasMore: true, upTo: 0 }
    let bytes = 0
    for (const { row, number, source } of this.#ledger.changesAfter(sent)) {
      if (bytes >= PAGE_BYTES) return { rows, hasMore: true, upTo: number - 1 }
      if (source === run) continue
      rows.push(row)
      bytes += Buffer.byteLength(JSON.stringify(row))
    }
    return { rows, hasMore: false, upTo: this.#ledger.head }
  }
}
