/**
 * Finds out how recently this node and each member had the same changes (S3, S3b). Equal digests prove it, and so does a
 * sync that leaves no difference unrepaired. While both nodes take writes, their digests may never be equal.
 */
import type { Clock, Member, RegistryState } from '@rollcall/core'
import { equalBytes, LIMITS, type NodeId, type NodeStatus } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { RecentDigests } from './recent-digests.ts'

/** Time for changes to reach a connected node, by gossip or sync, and for its next status to confirm them. */
const EXCHANGE_MS = 15_000
/** Time for which a status and the changes that it covers may be under way. */
const TRANSIT_MS = 2_000

/** All times are monotonic. */
interface Evidence {
  /** Both nodes have the changes that either had at this time. */
  agreedMs: number
  /** Time at which the member was first heard, or heard again after a silence. */
  metMs: number
  /** The last sync could not repair a difference. */
  isStuck: boolean
  latest?: HeardStatus
}

interface HeardStatus {
  readonly status: NodeStatus
  readonly heardMs: number
  /**
   * Clock of the member at the zero point of the monotonic clock, by its fastest status. It reveals statuses that waited in
   * a socket during a pause or a partition.
   */
  originMs: number
  /** Time at which a status last had another digest than the one before. */
  readonly changedMs: number
}

export class Agreement {
  readonly #state: RegistryState
  readonly #clock: Clock
  readonly #evidence = new LruMap<NodeId, Evidence>(LIMITS.membersMax)
  readonly #digests = new RecentDigests()

  constructor({ state, clock }: { readonly state: RegistryState; readonly clock: Clock }) {
    this.#state = state
    this.#clock = clock
    this.noteDigest()
  }

  /** Must be called after each change of the entries. */
  noteDigest(): void {
    this.#digests.note(this.#state.items.fingerprint(), this.#clock.monotonicMs())
  }

  /** Must be called before the engine receives the status. */
  noteStatus(node: NodeId, status: NodeStatus): void {
    const heardMs = this.#clock.monotonicMs()
    // The changes that the previous status covers have arrived meanwhile.
    const evidence = this.#confirmed(node)
    if (!this.#isAlive(this.#state.members.get(node))) evidence.metMs = heardMs
    const before = evidence.latest?.status.run === status.run ? evidence.latest : undefined
    const originMs = Math.max(status.clockMs - heardMs, before?.originMs ?? Number.NEGATIVE_INFINITY)
    const isChanged = before !== undefined && !equalBytes(before.status.digest, status.digest)
    const changedMs = isChanged ? heardMs : (before?.changedMs ?? Number.NEGATIVE_INFINITY)
    evidence.latest = { status, heardMs, originMs, changedMs }
  }

  /** Records a complete sync that began at `startedMs`. */
  noteSync(node: NodeId, { startedMs, isStuck }: { readonly startedMs: number; readonly isStuck: boolean }): void {
    const evidence = this.#confirmed(node)
    evidence.isStuck = isStuck
    if (isStuck) return
    evidence.agreedMs = Math.max(evidence.agreedMs, startedMs)
    // Nothing waits in the socket anymore. If statuses still seem late, the clock of the member went back.
    if (evidence.latest !== undefined)
      evidence.latest.originMs = evidence.latest.status.clockMs - evidence.latest.heardMs
  }

  /** Compares the entries of a ready full node with those of this one. A recent difference may still be in transit. */
  differenceFrom(member: Member): 'none' | 'recent' | 'lasting' {
    // The digest of a silent member may be outdated, so it must be the present one.
    if (!this.#isAlive(member)) return this.#hasPresentDigest(member) ? 'none' : 'lasting'
    const { agreedMs, metMs, isStuck, latest } = this.#confirmed(member.id)
    const isExchanging = !isStuck && this.#areBothChanging(latest)
    if (this.#isRecent(agreedMs) && (isExchanging || this.#hadDigestOf(latest))) return 'none'
    return this.#isRecent(Math.max(agreedMs, metMs)) ? 'recent' : 'lasting'
  }

  /** Returns the age of the oldest change that this node or the member may still lack. */
  lagMs(member: Member): number {
    const { agreedMs, metMs } = this.#confirmed(member.id)
    if (this.#isRecent(agreedMs) && this.#hasPresentDigest(member)) return 0
    return this.#clock.monotonicMs() - (Number.isFinite(agreedMs) ? agreedMs : metMs)
  }

  /** Returns true if the evidence ends soon, so that a sync must renew it. */
  isFading(node: NodeId): boolean {
    return this.#clock.monotonicMs() - this.#confirmed(node).agreedMs >= this.#exchangeMs() / 3
  }

  #confirmed(node: NodeId): Evidence {
    const evidence = this.#evidence.getOrCompute(node, () => ({
      agreedMs: Number.NEGATIVE_INFINITY,
      metMs: this.#clock.monotonicMs(),
      isStuck: false,
    }))
    const { latest } = evidence
    if (latest === undefined || !this.#hadDigestOf(latest)) return evidence
    const sentMs = latest.status.clockMs - latest.originMs
    if (sentMs > evidence.agreedMs) Object.assign(evidence, { agreedMs: sentMs, isStuck: false })
    return evidence
  }

  /** Returns true if this node had the digest of a status about when it arrived, or later. */
  #hadDigestOf(heard: HeardStatus | undefined): boolean {
    return heard !== undefined && this.#digests.hadSince(heard.status.digest, heard.heardMs - TRANSIT_MS)
  }

  #areBothChanging(heard: HeardStatus | undefined): boolean {
    if (heard === undefined) return false
    const sinceMs = heard.heardMs - TRANSIT_MS
    return heard.changedMs >= sinceMs && this.#digests.changedSince(sinceMs)
  }

  #hasPresentDigest({ status }: Member): boolean {
    return status !== undefined && this.#digests.hadSince(status.digest, Number.POSITIVE_INFINITY)
  }

  #isRecent(timeMs: number): boolean {
    return this.#clock.monotonicMs() - timeMs < this.#exchangeMs()
  }

  #exchangeMs(): number {
    return Math.max(EXCHANGE_MS, this.#state.settings.suspectMs)
  }

  #isAlive(member: Member | undefined): boolean {
    return member !== undefined && this.#state.members.state(member, this.#clock.monotonicMs()) === 'alive'
  }
}
