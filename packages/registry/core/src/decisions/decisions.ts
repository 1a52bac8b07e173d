import { type Decision, type Rekey, type SignedDecision, type Subject, sha256, utf8 } from '@rollcall/protocol'
import { Policies } from './policies.ts'
import { ManagedTeams } from './teams.ts'
import { ClusterTokens } from './tokens.ts'

/** Combined effect of all decisions about one subject, independent of their order of arrival. */
interface SubjectState {
  /** Everything signed by the subject up to this time is invalid. */
  voidUpToMs: number
  isBanned: boolean
  /** Time of the latest ban or unban. */
  banDecidedMs: number
}

export interface Ban {
  readonly subject: Subject
  readonly bannedAtMs: number
}

/** All known decisions of the operator and their effects (C3). */
export class Decisions {
  readonly tokens: ClusterTokens = new ClusterTokens()
  readonly teams: ManagedTeams = new ManagedTeams()
  readonly policies: Policies = new Policies()
  /** Present if the key of the cluster has replaced another. */
  rekey: Rekey | undefined
  readonly #known = new Map<string, SignedDecision>()
  readonly #subjects = new Map<Subject, SubjectState>()
  #aboutSubjects = 0
  /** Computed when first requested after a decision, because a start adds thousands. */
  #digest: Uint8Array | undefined
  /** Sorted when first requested after a decision, because every client may ask for them. */
  #bans: readonly Ban[] | undefined

  /** Returns false if the decision was already known. */
  add(decision: SignedDecision): boolean {
    if (this.#known.has(decision.id)) return false
    this.#known.set(decision.id, decision)
    for (const subject of decision.subjects) this.#apply(subject, decision)
    if (decision.grant === undefined && decision.tokenId === undefined) this.#aboutSubjects++
    this.tokens.apply(decision)
    this.teams.apply(decision)
    this.policies.apply(decision)
    this.rekey ??= decision.rekey
    this.#digest = undefined
    this.#bans = undefined
    return true
  }

  /** Returns true if decisions invalidate what `subject` signed at `timeMs`. */
  voids(subject: Subject, timeMs: number): boolean {
    const state = this.#subjects.get(subject)
    return state !== undefined && (state.isBanned || timeMs <= state.voidUpToMs)
  }

  /** Returns the time of the latest removal or ban of a subject, or -1. */
  removedAtMs(subject: Subject): number {
    return this.#subjects.get(subject)?.voidUpToMs ?? -1
  }

  isBanned(subject: Subject): boolean {
    return this.#subjects.get(subject)?.isBanned === true
  }

  /** Returns the current bans, newest first. */
  bans(): readonly Ban[] {
    this.#bans ??= [...this.#subjects]
      .flatMap(([subject, state]) => (state.isBanned ? [{ subject, bannedAtMs: state.banDecidedMs }] : []))
      .sort((one, other) => other.bannedAtMs - one.bannedAtMs || (one.subject < other.subject ? -1 : 1))
    return this.#bans
  }

  /** 16-byte digest of all known decisions. */
  get digest(): Uint8Array {
    this.#digest ??= digestOf([...this.#known.keys()].sort())
    return this.#digest
  }

  all(): IterableIterator<SignedDecision> {
    return this.#known.values()
  }

  get(id: string): SignedDecision | undefined {
    return this.#known.get(id)
  }

  has(id: string): boolean {
    return this.#known.has(id)
  }

  /** Number of decisions that concern no token. */
  get aboutSubjects(): number {
    return this.#aboutSubjects
  }

  get size(): number {
    return this.#known.size
  }

  #apply(subject: Subject, { kind, issuedAtMs }: Decision): void {
    const state = this.#subjects.get(subject) ?? { voidUpToMs: -1, isBanned: false, banDecidedMs: -1 }
    this.#subjects.set(subject, state)
    if (kind !== 'unban') state.voidUpToMs = Math.max(state.voidUpToMs, issuedAtMs)
    if (kind === 'remove' || issuedAtMs < state.banDecidedMs) return
    // If a ban and an unban have the same time, the ban wins.
    state.isBanned = kind === 'ban' || (state.isBanned && issuedAtMs === state.banDecidedMs)
    state.banDecidedMs = issuedAtMs
  }
}

const digestOf = (ids: readonly string[]): Uint8Array => sha256(utf8(ids.join())).subarray(0, 16)
