/**
 * Known nodes of the cluster and their latest status. The status of entities does not depend on them.
 */
import { equalBytes, LIMITS, type NodeId, type NodeStatus, type Report, type SignedAuditHead } from '@rollcall/protocol'
import type { AuditHead } from '../audit/chain.ts'

export interface Member {
  readonly id: NodeId
  /** Monotonic time at which the latest status was received. */
  heardMs: number
  status: NodeStatus | undefined
  /** Name in its latest status. Unlike the status, it is kept across restarts. */
  name?: string | undefined
  /**
   * System time of the member at the zero point of this node's monotonic clock, calculated from its latest status. A
   * step of the local system clock is therefore visible immediately. Undefined unless the status was received while the
   * two nodes were connected.
   */
  clockOriginMs: number | undefined
  /** Latest head of the member's audit chain. It proves a rewritten history (A1). */
  auditHead: SignedAuditHead | undefined
  /** The last head that was kept for longer, with its hour and how many that hour has had (A1b). */
  kept?: { readonly hash: Uint8Array; readonly hour: number; readonly count: number }
  /** Monotonic time of the last report that the chain lost or changed links. */
  rewriteReportedMs?: number
  /** Latest report, and the monotonic time at which it arrived (V4). */
  report?: Report | undefined
  reportMs?: number
  /** Features of the member; undefined if they are unknown (V5). */
  supported?: readonly string[] | undefined
  /** No status of it has arrived since this node took a handover (C10d). */
  hasOldKey?: boolean | undefined
  /** As in its latest status. It is kept across restarts, because no status arrives from a member with another key. */
  isEdge?: boolean | undefined
  /** Its latest report announced a drain or a stop. */
  isLeaving?: boolean
  /** Process that sent reports before the present one. If it sends another, both are running. */
  formerRun?: number
}

/** Returns the name of a node for messages. */
export const nodeName = (id: NodeId, member: Pick<Member, 'name'> | undefined): string =>
  member?.name ?? `node …${id.slice(-6)}`

/** Returns true for a member that has synced, as its report says, and whose status is not ready all the same (S3c). */
export const hasFailingStore = ({ status, report }: Member): boolean =>
  status?.ready === false && report?.ready === true && report.run === status.run

/** A malicious member could otherwise fill the logs of all others. */
const REWRITE_REPORT_MS = 3_600_000
/** Twice the longest pause between two dials. */
const DUPLICATE_SHOWN_MS = 120_000

/** Values of the system clock and the monotonic clock at the same moment. */
export interface ClockReadings {
  readonly monotonicMs: number
  readonly wallMs: number
}

export type MemberState = 'alive' | 'suspect' | 'dead'

export interface MemberSettings {
  readonly suspectMs: number
  /** Time without a status after which a node is shown as dead, equal to the inactive threshold. */
  readonly deadMs: number
  readonly skewMs: number
}

export class Members {
  readonly self: NodeId
  /** Members that have shown a certificate of a cluster key which this node does not know, since their last status (C10f). */
  readonly withNewKey: Set<NodeId> = new Set()
  readonly #members = new Map<NodeId, Member>()
  readonly #settings: MemberSettings
  /** Peers that sent an entry from the future since the last sync with them. */
  readonly #rejected = new Set<NodeId>()
  readonly #duplicateMs = new Map<NodeId, number>()

  constructor(self: NodeId, settings: MemberSettings) {
    this.self = self
    this.#settings = settings
  }

  get(id: NodeId): Member | undefined {
    return this.#members.get(id)
  }

  all(): MapIterator<Member> {
    return this.#members.values()
  }

  get size(): number {
    return this.#members.size
  }

  forget(id: NodeId): void {
    this.#members.delete(id)
    this.withNewKey.delete(id)
    this.#rejected.delete(id)
    this.#duplicateMs.delete(id)
  }

  /** Returns true if `status` is later than the latest one of `node`, and thus no replay. */
  isNewer(node: NodeId, { run, sequence }: NodeStatus): boolean {
    const last = this.#members.get(node)?.status
    return last === undefined || run > last.run || (run === last.run && sequence > last.sequence)
  }

  /**
   * Returns the known head of the member's audit chain that `status` contradicts, if any: the member lost links or has
   * another one (A1a). Reports a member at most once an hour.
   */
  rewrittenHead(node: NodeId, status: NodeStatus, monotonicMs: number): AuditHead | undefined {
    const member = this.#members.get(node)
    const known = member?.status?.audit ?? member?.auditHead
    if (member === undefined || known === undefined || !this.isNewer(node, status)) return undefined
    const { number, hash } = status.audit
    if (number > known.number || (number === known.number && equalBytes(hash, known.hash))) return undefined
    if (monotonicMs - (member.rewriteReportedMs ?? Number.NEGATIVE_INFINITY) < REWRITE_REPORT_MS) return undefined
    member.rewriteReportedMs = monotonicMs
    return known
  }

  /** Records a status signed by `node`. */
  receiveStatus(
    node: NodeId,
    status: NodeStatus,
    now: { readonly monotonicMs: number; readonly isConnected: boolean },
  ): void {
    if (node === this.self || (!this.#members.has(node) && this.#members.size >= LIMITS.membersMax)) return
    if (!this.isNewer(node, status)) return
    const member = this.#members.get(node) ?? this.add(node, now.monotonicMs)
    member.status = status
    member.name = status.name
    member.isEdge = status.mode === 'edge'
    member.hasOldKey = undefined
    this.withNewKey.delete(node)
    member.heardMs = now.monotonicMs
    // Without a connection, another member could have delayed the status, so its clock value is not reliable.
    member.clockOriginMs = now.isConnected ? status.clockMs - now.monotonicMs : undefined
    if (status.audit.number > (member.auditHead?.number ?? 0)) member.auditHead = status.audit
  }

  /** Records a report that `node` sent over its connection. */
  receiveReport(node: NodeId, report: Report, monotonicMs: number): void {
    if (node === this.self || (!this.#members.has(node) && this.#members.size >= LIMITS.membersMax)) return
    const member = this.#members.get(node) ?? this.add(node, monotonicMs)
    const runBefore = member.report?.run ?? member.status?.run
    if (runBefore !== undefined && runBefore !== report.run) {
      if (member.formerRun === report.run) this.noteDuplicate(node, monotonicMs)
      member.formerRun = runBefore
    }
    // Unlike a status, a report cannot be replayed. Its process is running, so its statuses must count again.
    if (member.status !== undefined && member.status.run > report.run)
      member.status = { ...member.status, run: report.run, sequence: 0 }
    member.report = report
    member.reportMs = monotonicMs
    member.supported = report.supported
    member.isLeaving = report.isLeaving
  }

  /** A member that has yet to follow this node's handover does not count, so a retired key has no effect here. */
  noteNewKey(node: NodeId): void {
    const member = this.#members.get(node)
    if (member !== undefined && !member.hasOldKey) this.withNewKey.add(node)
  }

  /** Records that two processes use the key of a node, which may be this one (C8). */
  noteDuplicate(node: NodeId, monotonicMs: number): void {
    if (node === this.self || this.#members.has(node)) this.#duplicateMs.set(node, monotonicMs)
  }

  /** Returns the nodes whose key two processes used recently. The mesh lets them connect only in turns. */
  duplicates(nowMs: number): NodeId[] {
    return [...this.#duplicateMs].flatMap(([id, atMs]) => (nowMs - atMs < DUPLICATE_SHOWN_MS ? [id] : []))
  }

  /** Returns the members with a report, which are those that were connected recently. */
  reporting(): (Member & { readonly report: Report })[] {
    return [...this.#members.values()].filter(
      (member): member is Member & { readonly report: Report } => member.report !== undefined,
    )
  }

  /** Returns the nodes that other members miss and that this node does not know. */
  unheardOf(): NodeId[] {
    const missing = this.reporting().flatMap(({ report }) => report.missing)
    return [...new Set(missing)].filter((id) => id !== this.self && !this.#members.has(id))
  }

  /** Drops the reports of members that are no longer connected. Connected ones renew them before they become suspect. */
  expireReports(nowMs: number): void {
    for (const member of this.#members.values())
      if (nowMs - (member.reportMs ?? nowMs) >= 2 * this.#settings.suspectMs) member.report = undefined
  }

  /** Records that an entry of `peer` was rejected as from the future. The current sync is therefore incomplete. */
  markRejected(peer: NodeId): void {
    if (this.#rejected.size < LIMITS.membersMax) this.#rejected.add(peer)
  }

  /** Returns true if an entry of `peer` was rejected since the last call. */
  takeRejected(peer: NodeId): boolean {
    return this.#rejected.delete(peer)
  }

  /** Adds a node whose status is not known yet. */
  add(id: NodeId, heardMs: number): Member {
    const member: Member = { id, heardMs, status: undefined, clockOriginMs: undefined, auditHead: undefined }
    this.#members.set(id, member)
    return member
  }

  state(member: Member, nowMs: number): MemberState {
    const silentMs = nowMs - member.heardMs
    if (silentMs >= this.#settings.deadMs) return 'dead'
    return silentMs >= this.#settings.suspectMs ? 'suspect' : 'alive'
  }

  /** Excludes a stall of this process from the time since the last status of each member. */
  excludeStall(stallMs: number): void {
    for (const member of this.#members.values()) {
      member.heardMs += stallMs
      if (member.reportMs !== undefined) member.reportMs += stallMs
    }
  }

  /**
   * Returns true if the clock differs by more than the skew from more members than it agrees with, this node included
   * (C6).
   */
  contradictClock(now: ClockReadings): boolean {
    let [agree, differ] = [1, 0]
    for (const member of this.#members.values()) {
      const offsetMs = clockOffsetMs(member, now)
      if (offsetMs === undefined || this.state(member, now.monotonicMs) !== 'alive') continue
      if (Math.abs(offsetMs) <= this.#settings.skewMs) agree++
      else differ++
    }
    return differ > agree
  }
}

/** Returns the difference between the clock of `member` and that of this node. Includes the network delay. */
export const clockOffsetMs = ({ clockOriginMs }: Member, { monotonicMs, wallMs }: ClockReadings): number | undefined =>
  clockOriginMs === undefined ? undefined : clockOriginMs + monotonicMs - wallMs
