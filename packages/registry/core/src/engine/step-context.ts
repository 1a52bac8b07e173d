/**
 * Collects the changes of one step and returns them as effects. An entity that changes several times in a step is
 * reported once, with its latest state.
 */
import {
  type BeatDelta,
  type Delta,
  type EntityId,
  type EntityRecord,
  type Entry,
  entryDelta,
  goodbyeReasonOf,
  recordIn,
  type SignedDecision,
  type SilenceDelta,
  type SuspicionDelta,
  type Tombstone,
} from '@rollcall/protocol'
import type { TransitionReason } from '../api/index.ts'
import { type AuditFact, type AuditLink, changeLink, nextLink, putLink } from '../audit/chain.ts'
import { type Change, COPY } from '../audit/change.ts'
import type { DormantLookups, DormantTotal } from '../dormant/dormant.ts'
import { putDormantTotal } from '../dormant/rows.ts'
import type { Shown } from '../kinds/entry-rules.ts'
import { claimsOf, rulesOf } from '../kinds/index.ts'
import { endEventOf } from '../kinds/tombstone.ts'
import { newestMs } from '../liveness/rules.ts'
import { merge } from '../merge/merge.ts'
import { sameRegistration } from '../merge/order.ts'
import type { Claim } from '../names/claims.ts'
import type { StoreOp } from '../ports/store.ts'
import { callsChange } from '../services/watch-index.ts'
import { completeEntry } from '../state/complete-contents.ts'
import { delBeat, delEntity, putBeat, putClock, putEntry } from '../state/rows.ts'
import { deltaOf, type EntityState, type RegistryState } from '../state/state.ts'
import type { Answer, ClaimChange, Effects, Notice, Revocation, TransitionNote } from './effects.ts'
import { showSuspects } from './shown-suspects.ts'

/** Readings of the clocks and the store at the start of a step. */
export interface StepEnv {
  readonly wallMs: number
  readonly monotonicMs: number
  /** Dormant tombstones of the ids that `dormantIdsFor` returns. */
  readonly dormant?: DormantLookups
}

/** Reasons for removing an entry from memory that are no transition: it still exists on full nodes, or on disk. */
type Eviction = 'released' | 'purged'

interface EntryChange {
  readonly before: Entry | undefined
  readonly shown: Shown | 'unknown'
  reason: TransitionReason | Eviction
  own: boolean
}

/** Claim that this step affects. */
interface AffectedClaim {
  readonly claim: Claim
  /** Holder before this step. */
  readonly before: EntityId | undefined
  /** Entities that changed their claim, each with true if it had one before this step. */
  readonly changed: Map<EntityId, boolean>
}

export class StepContext {
  readonly state: RegistryState
  readonly monotonicMs: number
  /** System clock (C5). */
  readonly nodeMs: number
  readonly answers: Answer[] = []
  readonly notices: Notice[] = []
  readonly revoke: Revocation[] = []
  readonly store: StoreOp[] = []
  /** Dormant tombstones that were read for this step, with the changes of this step. */
  readonly dormant: Map<EntityId, Tombstone | undefined>
  durable = false
  isUnfinished = false
  /** Number of entities that ticks processed in this step. */
  workDone = 0
  readonly #links: AuditLink[] = []
  readonly #changes = new Map<EntityId, EntryChange>()
  /** Latest beat or silence to gossip per entity. */
  readonly #liveness = new Map<EntityId, BeatDelta | SilenceDelta>()
  readonly #suspicions = new Map<EntityId, SuspicionDelta>()
  /** Entities that may have become suspect or recovered. */
  readonly #doubted = new Set<EntityId>()
  /** Entities whose beat row must be written. */
  readonly #beats = new Set<EntityId>()
  readonly #claims = new Map<string, AffectedClaim>()
  readonly #answered = new Set<Tombstone>()
  readonly #dormantBefore: DormantTotal

  constructor(state: RegistryState, env: StepEnv) {
    this.state = state
    this.monotonicMs = env.monotonicMs
    this.nodeMs = env.wallMs
    this.dormant = new Map(env.dormant)
    this.#dormantBefore = state.dormant.total
  }

  /** Returns true if the system clock differs from those of most members (C6). */
  isClockWrong(): boolean {
    return this.state.members.contradictClock({ monotonicMs: this.monotonicMs, wallMs: this.nodeMs })
  }

  /** Merges an entry. Returns the entity if it changed, otherwise undefined. */
  join(delta: Entry, reason: TransitionReason, options: { readonly own: boolean }): EntityState | undefined {
    const held = this.state.entities.get(delta.id)
    const entry = merge(held?.entry, delta)
    if (entry === held?.entry) return undefined
    completeEntry(this.state, entry, { source: delta })
    return this.set(delta.id, entry, reason, options)
  }

  set(id: EntityId, replicated: Entry, reason: TransitionReason, options: { readonly own: boolean }): EntityState {
    const entry = this.state.inherited.apply(replicated)
    this.touch(id, reason, options)
    const before = this.state.entities.get(id)?.entry
    this.#noteClaims(id, before, entry)
    // Beats of the previous registration must not be gossiped anymore.
    if (before !== undefined && !sameRegistration(before, entry)) this.#liveness.delete(id)
    return this.state.replace(id, entry)
  }

  /** Removes an entity without informing peers. */
  remove(id: EntityId, reason: 'removed' | 'unused' | 'from_future' | 'expired' | 'revoked' | Eviction): void {
    this.touch(id, reason)
    this.#noteClaims(id, this.state.entities.get(id)?.entry, undefined)
    this.state.remove(id)
  }

  /** Remembers the holders of all claims affected by a change. */
  #noteClaims(id: EntityId, before: Entry | undefined, after: Entry | undefined): void {
    const { claims } = this.state
    for (const claim of [...claimsOf(before), ...claimsOf(after)]) {
      const { key } = claim
      const affected = this.#claims.get(key) ?? { claim, before: claims.holder(key), changed: new Map() }
      this.#claims.set(key, affected)
      if (!affected.changed.has(id)) affected.changed.set(id, claims.has(key, id))
    }
  }

  /** Records that the displayed status of an entity may change without a change of its entry. */
  touch(id: EntityId, reason: EntryChange['reason'], options: { readonly own: boolean } = { own: false }): void {
    const change = this.#changes.get(id)
    if (change !== undefined) {
      // An owner's write does not explain a change to active or inactive.
      if (reason !== 'owner') change.reason = reason
      change.own ||= options.own
      return
    }
    const held = this.state.entities.get(id)
    this.#changes.set(id, { before: held?.entry, shown: held?.shown ?? 'unknown', reason, own: options.own })
  }

  hasChanged(id: EntityId): boolean {
    return this.#changes.has(id)
  }

  /** Gossips a beat, a silence or a suspicion at the end of the step. */
  gossip(delta: BeatDelta | SilenceDelta | SuspicionDelta): void {
    if (delta.kind === 'suspicion') this.#suspicions.set(delta.id, delta)
    else this.#liveness.set(delta.id, delta)
  }

  /** Records that an entity may have become suspect or recovered. */
  checkSuspect(id: EntityId): void {
    this.#doubted.add(id)
  }

  /** Gossips a dormant tombstone at the end of the step, because a peer gossiped a record that it ends (T5). */
  answerWith(tombstone: Tombstone): void {
    this.#answered.add(tombstone)
  }

  /** Stores the gossiped beat of an entity at the end of the step, and updates its search document. */
  keepBeat(id: EntityId): void {
    this.#beats.add(id)
  }

  /** Appends who asked for a change to the audit chain. */
  record(change: Change | undefined, changedAtMs = 0): void {
    if (change !== undefined) this.#append(changeLink(this.state.auditHead, change, { atMs: this.nodeMs, changedAtMs }))
  }

  /** Like `record`, for a change of control that this node has not accepted itself (A3). */
  copy(change: Change | undefined, changedAtMs: number): void {
    if (change === undefined || this.state.isEdge()) return
    this.#append(changeLink(this.state.auditHead, change, { atMs: this.nodeMs, changedAtMs, from: COPY }))
  }

  /** Ends the step and returns its effects. */
  finish(): Effects {
    const publish: Delta[] = [...this.#answered].map((tombstone) => entryDelta(tombstone))
    const transitions: TransitionNote[] = []
    const replaced: EntityRecord[] = []
    for (const [id, change] of this.#changes) {
      const entity = this.state.entities.get(id)
      const before = recordIn(change.before)
      if (before !== undefined && before !== entity?.entry) replaced.push(before)
      if (entity === undefined) {
        if (change.before !== undefined) this.#remove(change.before, change, transitions)
        continue
      }
      this.state.show(entity)
      this.#persist(entity, change)
      if (change.own && entity.entry !== change.before && this.state.shared(id)) publish.push(deltaOf(entity))
      const note = this.#note(entity, change)
      if (note !== undefined) this.#report(note, transitions)
      if (note?.kind === 'deregistered') this.revoke.push({ id, reason: 'deregistered' })
    }
    for (const id of this.#beats) {
      const live = this.state.entities.get(id)?.live
      // A beat that was removed in the same step, for example because it came from the future (C7), must not be gossiped.
      if (live?.gossiped === undefined) this.#liveness.delete(id)
      if (live === undefined) continue
      const { gossiped, home, silenceMs } = live
      this.store.push(gossiped === undefined ? delBeat(id) : putBeat(id, { gossiped, home, silenceMs }))
    }
    for (const notice of this.notices) {
      if (notice.type === 'decision') this.#audit({ ...decisionFact(notice.decision), atMs: this.nodeMs })
    }
    const suspicions = showSuspects(this, [...this.#doubted, ...this.#changes.keys()])
    this.store.push(...this.state.contents.takeWrites())
    const { total } = this.state.dormant
    if (total !== this.#dormantBefore) this.store.push(putDormantTotal(total))
    // Without a change there is nothing to write, but the caller still expects durability. The known state may come
    // from a gossip batch that is not synced yet, and only a durable batch makes earlier ones durable (S5).
    if (this.durable && this.store.length === 0) this.store.push(putClock(Math.max(this.nodeMs, this.state.run)))
    return {
      store: this.store,
      durable: this.durable,
      publish: [...publish, ...this.#liveness.values(), ...this.#suspicions.values()],
      reindex: [...new Set([...this.#changes.keys(), ...this.#beats, ...this.#doubted])],
      replaced,
      links: this.#links,
      transitions,
      suspicions,
      claims: this.#claimChanges(),
      notices: this.notices,
      revoke: this.revoke,
      answers: this.answers,
      isUnfinished: this.isUnfinished,
    }
  }

  /** Returns claims whose holder changed or that a claimant lost in this step. */
  #claimChanges(): ClaimChange[] {
    const { claims } = this.state
    const changes: ClaimChange[] = []
    for (const [key, { claim, before, changed }] of this.#claims) {
      const holder = claims.holder(key)
      const added = [...changed].flatMap(([id, hadClaim]) => (hadClaim ? [] : [id]))
      const lost = (before === undefined ? added : [before, ...added]).filter(
        (id) => id !== holder && claims.has(key, id),
      )
      if (holder === before && lost.length === 0) continue
      changes.push({ claim, before, holder, lost, atMs: this.nodeMs })
    }
    return changes
  }

  #persist(entity: EntityState, change: EntryChange): void {
    const { entry } = entity
    const { before } = change
    if (entry !== before) this.store.push(putEntry(deltaOf(entity), entity.item))
    if (before !== undefined && !sameRegistration(before, entry)) this.store.push(delBeat(entry.id))
  }

  /** Deletes the rows of a removed entry. Reports it, unless its owner had deregistered it or only this node lacks it. */
  #remove(before: Entry, { shown, reason }: EntryChange, transitions: TransitionNote[]): void {
    const { id } = before
    this.store.push(...delEntity(id))
    const rules = rulesOf(before)
    if (rules.isEnd || isEviction(reason)) return
    this.#suspicions.delete(id)
    const note: TransitionNote = {
      kind: endEventOf(id),
      id,
      labels: rules.labels(before),
      from: shown,
      to: 'deregistered',
      reason,
      ...serviceOf(before),
      homeNode: undefined,
      changedAtMs: rules.newestOperationMs(before),
      isOwn: undefined,
      atMs: this.nodeMs,
    }
    this.#report(note, transitions)
  }

  #report(note: TransitionNote, transitions: TransitionNote[]): void {
    transitions.push(note)
    this.#audit({ subject: note.id, ...note, homeNode: note.homeNode ?? '' })
  }

  #audit({ atMs, kind, subject, from, to, reason, homeNode, changedAtMs }: AuditFact): void {
    this.#append(nextLink(this.state.auditHead, { atMs, kind, subject, from, to, reason, homeNode, changedAtMs }))
  }

  #append(link: AuditLink): void {
    this.state.auditHead = link
    this.#links.push(link)
    this.store.push(putLink(link))
  }

  #note(entity: EntityState, change: EntryChange): TransitionNote | undefined {
    const kind = kindOf(entity, change)
    // An edge node accepts no registrations. It fetched the record for the heartbeats of the entity (F3).
    if (kind === undefined || (kind === 'registered' && this.state.isEdge())) return undefined
    const calls = kind === 'updated' ? callsChange(change.before, entity.entry) : undefined
    return {
      kind,
      id: entity.entry.id,
      labels: { ...labelsOf(change.before), ...labelsOf(entity.entry) },
      from: change.shown,
      to: entity.shown,
      reason: reasonOf(kind, change),
      ...(kind === 'inactive' ? goodbyeOf(entity) : undefined),
      ...(calls && { calls }),
      ...(serviceOf(entity.entry) ?? serviceOf(change.before)),
      homeNode: entity.live.home,
      changedAtMs: Math.max(entity.item.timeMs, newestMs(entity.live)),
      isOwn: change.own || (isLiveness(kind) && entity.live.home === this.state.self),
      atMs: this.nodeMs,
    }
  }
}

const labelsOf = (entry: Entry | undefined): TransitionNote['labels'] =>
  entry === undefined ? {} : rulesOf(entry).labels(entry)

const serviceOf = (entry: Entry | undefined): Pick<TransitionNote, 'serviceId'> | undefined => {
  const service = recordIn(entry)?.service
  return service && { serviceId: service.id }
}

const goodbyeOf = ({ live }: EntityState): Pick<TransitionNote, 'goodbyeReason'> | undefined => {
  const goodbyeReason = live.newest && goodbyeReasonOf(live.newest)
  return goodbyeReason && { goodbyeReason }
}

/** Returns true for transitions caused by heartbeats. The home node gossips them. */
const isLiveness = (kind: TransitionNote['kind']): boolean => kind === 'active' || kind === 'inactive'

const decisionFact = ({ id, kind }: SignedDecision): Omit<AuditFact, 'atMs'> => ({
  kind: 'decision',
  subject: id,
  from: '',
  to: kind,
  reason: 'operator',
  homeNode: '',
  changedAtMs: 0,
})

/** Returns the cause of a transition, even if several changes happened in the same step. */
const reasonOf = (kind: TransitionNote['kind'], { reason }: EntryChange): TransitionReason =>
  isLiveness(kind) && !isEviction(reason) ? reason : 'owner'

const isEviction = (reason: EntryChange['reason']): reason is Eviction => reason === 'released' || reason === 'purged'

const kindOf = ({ entry, shown }: EntityState, change: EntryChange): TransitionNote['kind'] | undefined => {
  const { before } = change
  const rules = rulesOf(entry)
  if (rules.isEnd && before?.kind === entry.kind) return undefined
  if (shown === 'active' && change.shown !== 'active') return 'active'
  const isNew = before === undefined || !sameRegistration(before, entry)
  // Re-registering an active entity is a registration, not a change to inactive.
  if (!isNew && shown !== 'active' && change.shown === 'active') return 'inactive'
  return isNew || before !== entry ? rules.event(entry, isNew) : undefined
}
