/** Syncs with the peers after a start, and decides when this node is ready (S4). */
import type { Clock, Log, Mesh, RegistryInput, RegistryState } from '@rollcall/core'
import type { NodeId, Report } from '@rollcall/protocol'
import type { QueueSelection } from '../engine/inbox.ts'
import type { DecisionExchange } from './decision-exchange.ts'
import { connectedFullNodes } from './full-nodes.ts'
import type { ReportExchange } from './report-exchange.ts'
import type { RuleSync } from './rule-sync.ts'
import type { BeatCatchUp } from './sync/beat-catch-up.ts'
import type { SyncClient } from './sync/client.ts'

export interface CatchUpInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly reports: Pick<ReportExchange, 'with' | 'own'>
  readonly decisions: Pick<DecisionExchange, 'compare'>
  readonly rules: Pick<RuleSync, 'compare'>
  readonly sync: Pick<SyncClient, 'with'>
  readonly beats: Pick<BeatCatchUp, 'missed'>
  readonly submit: (event: RegistryInput) => boolean
  readonly settled: (queues: QueueSelection) => Promise<void>
  readonly takeTrust?: () => boolean
}

/** Time that a node gets after a start to connect to its peers, even if intervals are shorter. */
export const CONNECT_MS = 10_000

/** Failed syncs after which a connected peer counts as unreachable. One timeout is no sign of that. */
const FAILURES_MAX = 3

export class CatchUp {
  readonly #init: CatchUpInit
  #startMs = Number.POSITIVE_INFINITY
  readonly #running = new Set<NodeId>()
  /** Number of syncs with each peer that failed after the time to connect. */
  readonly #failures = new Map<NodeId, number>()
  /** True after a complete sync with a peer that was ready when it began. For an edge node, its decisions and rules are enough. */
  #hasReadySource = false
  /** The members in the store. A node that has joined since then may know even less than this one. */
  readonly #storedMembers: ReadonlySet<NodeId>
  /** True once another full node, or the operator, has vouched for the tokens and rules of this one (S4e). */
  #isVouchedFor = false
  #hasWarned = false

  constructor(init: CatchUpInit) {
    this.#init = init
    this.#storedMembers = new Set([...init.state.members.all()].map(({ id }) => id))
  }

  start(): void {
    this.#startMs = this.#init.clock.monotonicMs()
  }

  /** An edge node waits for no entries, but must learn which tokens and logins were ended while it was down (S4d). */
  get isEdgeBehind(): boolean {
    return !this.#hasReadySource && this.#init.state.isEdge()
  }

  /** Retries the syncs that are still missing. Call it periodically. */
  continue(): void {
    if (this.isEdgeBehind) for (const peer of connectedFullNodes(this.#init)) void this.with(peer)
    // A node that does not wait takes it too, or else a later snapshot of its disk would be trusted.
    if (this.#init.takeTrust?.() === true) this.#isVouchedFor = true
    if (this.#init.state.ready) return
    for (const peer of this.#pending()) void this.with(peer)
    this.#decide()
  }

  /** Takes the decisions, rules, entries and heartbeats of a peer. An edge node takes only the first two. Never rejects. */
  async with(peer: NodeId): Promise<void> {
    if (this.#running.has(peer)) return
    this.#running.add(peer)
    await this.#take(peer)
    this.#running.delete(peer)
    this.#decide()
  }

  async #take(peer: NodeId): Promise<void> {
    const { state, reports, sync, beats, settled } = this.#init
    const report = await reports.with(peer)
    // The sync needs the report to know whether the peer has dormant tombstones.
    await settled('both')
    const member = state.members.get(peer)
    const isPeerReady = report?.ready ?? member?.status?.ready ?? false
    if (state.caughtUpWith.has(peer) && (this.#hasReadySource || !isPeerReady)) return
    const hasTaken = await this.#takeDecisionsAndRules(peer, report)
    if (state.isEdge()) {
      this.#hasReadySource ||= hasTaken && isPeerReady && member?.status?.mode === 'full'
      return
    }
    this.#isVouchedFor ||= hasTaken && !state.isEdge(peer) && (isPeerReady || this.#storedMembers.has(peer))
    beats.missed(peer, 0)
    const result = hasTaken ? await sync.with(peer) : 'failed'
    if (result === 'complete' && state.caughtUpWith.has(peer)) this.#hasReadySource ||= isPeerReady
    else if (result !== 'yielded' && this.#waitedMs() >= CONNECT_MS)
      this.#failures.set(peer, (this.#failures.get(peer) ?? 0) + 1)
  }

  async #takeDecisionsAndRules(peer: NodeId, report: Report | undefined): Promise<boolean> {
    const { state, decisions, rules, settled, log } = this.#init
    const hasDecisions = await decisions.compare(peer)
    await settled('both')
    const known = report ?? state.members.get(peer)?.report
    const hasRules = known ? await rules.compare(peer, known.rules) : !state.usedFeatures.has('rules')
    if (hasDecisions && hasRules) return true
    if (!this.#hasWarned && this.#waitedMs() >= CONNECT_MS) {
      this.#hasWarned = true
      log.warn('could not fetch the tokens, bans or rules of a peer, and will try again; log.level=debug shows why', {
        peer,
      })
    }
    return false
  }

  #decide(): void {
    const { state, submit } = this.#init
    if (state.ready || this.#wouldGuess()) return
    if (state.isNew ? this.#hasReadySource || this.#isNewCluster() : this.#hasCaughtUp()) submit({ type: 'ready' })
  }

  /** The wait also ends if the operator removes all other full nodes. */
  #wouldGuess(): boolean {
    const { state } = this.#init
    return state.hasOldData && !this.#isVouchedFor && [...state.members.all()].some(({ id }) => !state.isEdge(id))
  }

  /** Decides for a node with a store. A peer that answers slowly on purpose must not keep it waiting forever. */
  #hasCaughtUp(): boolean {
    const { state, mesh } = this.#init
    const isLate = this.#waitedMs() >= CONNECT_MS
    if (this.#pending().length === 0)
      return isLate || this.#hasReadySource || (mesh.problems.length === 0 && this.#hasSyncedWithAll())
    return this.#hasReadySource
      ? isLate
      : state.caughtUpWith.size > 0 && this.#waitedMs() >= Math.max(CONNECT_MS, state.settings.thresholdMs)
  }

  /** Returns true if all nodes are new, and none of them knows of a node that could have entries (S4b). */
  #isNewCluster(): boolean {
    const { state, reports } = this.#init
    const own = reports.own()
    const agrees = [...state.members.all()].every(
      ({ id, report }) => state.isEdge(id) || (report?.isFounding === true && report.members <= own.members),
    )
    return own.isFounding && agrees && this.#pending().length === 0 && this.#hasSyncedWithAll()
  }

  #hasSyncedWithAll(): boolean {
    const { state } = this.#init
    const full = [...state.members.all()].filter(({ id }) => !state.isEdge(id))
    return full.length > 0 && full.every(({ id }) => state.caughtUpWith.has(id))
  }

  #pending(): NodeId[] {
    const { state } = this.#init
    return connectedFullNodes(this.#init).filter(
      (peer) => !state.caughtUpWith.has(peer) && (this.#failures.get(peer) ?? 0) < FAILURES_MAX,
    )
  }

  #waitedMs(): number {
    return this.#init.clock.monotonicMs() - this.#startMs
  }
}
