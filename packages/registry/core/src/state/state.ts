/**
 * Complete in-memory state of a node. Derived structures (digest, names, counts) change only in `replace` and `remove`,
 * so they always match the entries.
 */
import {
  type EntityId,
  type Entry,
  type EntryCounts,
  type EntryDelta,
  entryDelta,
  type Feature,
  firstHashByteOf,
  formatOf,
  type NodeId,
  OPEN_SETTINGS,
} from '@rollcall/protocol'
import { WideMap } from '@rollcall/utils'
import type { OwnSettings } from '../api/policy.ts'
import { type AuditHead, GENESIS } from '../audit/chain.ts'
import { Decisions } from '../decisions/decisions.ts'
import { type EffectivePolicy, effectivePolicy } from '../decisions/policies.ts'
import { type DormantState, NO_DORMANT } from '../dormant/dormant.ts'
import { Inherited } from '../inherited/inherited.ts'
import type { Shown } from '../kinds/entry-rules.ts'
import { claimsOf, rulesOf, unitsOf } from '../kinds/index.ts'
import { DeadlineQueue } from '../liveness/deadline-queue.ts'
import { RenewalQueue } from '../liveness/renewal-queue.ts'
import { beatOfUse, type Liveness, livenessFor, newestMs } from '../liveness/rules.ts'
import { TimeBuckets } from '../liveness/time-buckets.ts'
import { type Item, itemOf } from '../merge/item.ts'
import { sameRegistration, standing } from '../merge/order.ts'
import { ClaimIndex } from '../names/claims.ts'
import { OwnedIndex } from '../names/owned.ts'
import { Rules } from '../rules/rules.ts'
import { ServiceIndex } from '../services/service-index.ts'
import { Unrouted } from '../services/unrouted.ts'
import { type CoreSettings, leaseMs, purgeIntervalMs, renewalDelayMs, unusedIntervalMs } from '../settings.ts'
import { ItemSet } from '../sync/item-set.ts'
import { ContentIndex } from './content-index.ts'
import { Members } from './members.ts'

/** State of one entity or developer: the replicated `entry`, and local data. */
export interface EntityState {
  entry: Entry
  item: Item
  /** Heartbeat state. Not replicated with the entry and not part of the digest. */
  live: Liveness
  shown: Shown
}

/** Returns the message form of an entry: a record is sent with the newest heartbeat known to this node. */
export const deltaOf = ({ entry, live }: EntityState): EntryDelta =>
  entryDelta(entry, formatOf(entry).hasBeats ? beatOfUse(live) : undefined)

/** Progress of a scan for data from the future (C7). */
export interface FutureScan {
  readonly entities: Iterator<EntityState>
  readonly includesOperations: boolean
  changedEntries: number
}

/** Progress of the search for entities that no node watches (U5). */
export class Orphans {
  readonly unreachable: Set<NodeId> = new Set()
  /** Entities that the running scan has not checked yet. */
  scan: Iterator<EntityState> | undefined
  /** Monotonic time until which the entities of this node may take to return after its start. */
  returnByMs: number | undefined
  hasWaited = false
}

export class RegistryState {
  readonly self: NodeId
  readonly settings: CoreSettings
  /** Number of this process. Greater than the numbers of all earlier processes on this store. */
  readonly run: number
  readonly members: Members
  readonly entities: WideMap<EntityId, EntityState> = new WideMap(firstHashByteOf)
  /** Active entities by the time of their newest beat, at which the lease starts (L4). */
  readonly leases: TimeBuckets = new TimeBuckets()
  readonly leaseMs: number
  /** Deadlines for the next beat of entities whose newest beat was accepted by this node (L5). */
  readonly deadlines: DeadlineQueue = new DeadlineQueue()
  /** Entities whose lease must be renewed on other nodes, by the monotonic time of the beat's arrival (L3d). */
  readonly renewals: RenewalQueue
  /** Silences that are not due yet, by their time (L6). */
  readonly earlySilences: TimeBuckets = new TimeBuckets()
  /** Entities by the time of their latest goodbye, silence or suspicion, for one lease. A node that missed it asks (U6). */
  readonly doubts: TimeBuckets = new TimeBuckets()
  /** Entities that are shown as suspect (U1). */
  readonly suspects: Set<EntityId> = new Set()
  readonly orphans: Orphans = new Orphans()
  /** Registrations by time, kept until expiry (B2). */
  readonly unused: TimeBuckets
  /** Tombstones in memory by the time of their deregistration (T4). */
  readonly tombstones: TimeBuckets
  readonly dormant: DormantState = { cutoffMs: 0, purgedMs: 0, total: NO_DORMANT }
  /** Features that data of the cluster depends on (V6). */
  readonly usedFeatures: Set<Feature> = new Set()
  #policy: EffectivePolicy | undefined
  /** Replicated state in sync order. The fingerprint of all items is the digest (S1a). */
  readonly items: ItemSet<Item> = new ItemSet<Item>()
  /** Claims on handles and names (N1). */
  readonly claims: ClaimIndex = new ClaimIndex()
  /** Live entities of each developer (N2). */
  readonly owned: OwnedIndex = new OwnedIndex()
  readonly services: ServiceIndex = new ServiceIndex(() => this.entities.values())
  readonly contents: ContentIndex = new ContentIndex()
  readonly decisions: Decisions = new Decisions()
  readonly rules: Rules = new Rules()
  readonly unrouted: Unrouted = new Unrouted(this.decisions.teams)
  readonly inherited: Inherited = new Inherited()
  /** Entries that may be invalid because of a decision. They are removed in batches (C3). */
  readonly removals: EntityId[] = []
  /** Head of the audit chain (A1). */
  auditHead: AuditHead = GENESIS
  /** True if the node accepts writes. After a start it must catch up with its peers first (S4). */
  ready: boolean
  /** True until a node that joins others is ready for the first time. It then accepts no beats either. */
  isNew: boolean
  /** True until a node that was down for long is ready. It may have missed the end of any token (S4e). */
  hasOldData = false
  /** Peers with which a sync was complete while this node was not ready. */
  readonly caughtUpWith: Set<NodeId> = new Set()
  lastStepMs: number
  /** Monotonic time at which the clock was found to be wrong, or undefined (C6). */
  clockWrongSinceMs: number | undefined
  /** System time at the zero point of the monotonic clock, measured at the first tick and after each clock step. */
  clockOriginMs: number | undefined
  /** Monotonic times of the next scan for beats and operations from the future (C7). */
  beatRemovalMs = Number.POSITIVE_INFINITY
  operationRemovalMs = Number.POSITIVE_INFINITY
  futureScan: FutureScan | undefined
  /** Monotonic time at which an edge node next looks for entities to release (F3). After a start, agents reconnect first. */
  releaseMs: number
  /** Entities that the running scan for idle ones has not checked yet. */
  releaseScan: Iterator<EntityState> | undefined
  #entryUnits = 0
  /** True if the node rejected registrations at the last tick for lack of capacity. */
  isFull = false
  #leasesHeldUntilMs = Number.NEGATIVE_INFINITY
  readonly #counts: Record<Shown, number> = {
    active: 0,
    inactive: 0,
    developer: 0,
    service: 0,
    tombstone: 0,
  }

  constructor(init: {
    readonly self: NodeId
    readonly settings: CoreSettings
    readonly run: number
    readonly monotonicMs: number
    readonly ready: boolean
  }) {
    this.self = init.self
    this.settings = init.settings
    this.leaseMs = leaseMs(init.settings)
    this.renewals = new RenewalQueue(renewalDelayMs(init.settings))
    this.unused = new TimeBuckets(unusedIntervalMs(init.settings))
    this.run = init.run
    const { suspectMs, thresholdMs, skewMs } = init.settings
    this.members = new Members(init.self, { suspectMs, deadMs: thresholdMs, skewMs })
    this.lastStepMs = init.monotonicMs
    this.releaseMs = init.monotonicMs + thresholdMs
    this.ready = init.ready
    this.isNew = !init.ready
    this.tombstones = new TimeBuckets(purgeIntervalMs(init.settings))
  }

  get own(): OwnSettings {
    return this.settings.own ?? { settings: OPEN_SETTINGS, unset: [], keysInFiles: [] }
  }

  /** The same object until a decision changes it. */
  get policy(): EffectivePolicy {
    const { current } = this.decisions.policies
    if (this.#policy?.applied !== current) this.#policy = effectivePolicy(this.own, current)
    return this.#policy
  }

  /** Returns true if a node, by default this one, holds only the entities that send it heartbeats (F3). */
  isEdge(node: NodeId = this.self): boolean {
    const mode = node === this.self ? this.settings.mode : this.members.get(node)?.status?.mode
    return mode === 'edge'
  }

  /** Monotonic time before which no lease ends. After a stall, missed beats are requested from members first. */
  get leasesHeldUntilMs(): number {
    return this.#leasesHeldUntilMs
  }

  /** A later hold stays in effect: a stall soon after a start must not shorten that of the start (L5a). */
  holdLeases(untilMs: number): void {
    this.#leasesHeldUntilMs = Math.max(this.#leasesHeldUntilMs, untilMs)
  }

  /** Capacity used by all entries and their contents (B3). */
  get units(): number {
    return this.#entryUnits + this.contents.units
  }

  /** Leaves out the entities of watchers (H6). */
  get counts(): EntryCounts {
    const counts = { ...this.#counts }
    for (const id of this.services.watches.watchers) counts[this.entities.get(id)?.shown ?? 'developer']--
    return { active: counts.active, inactive: counts.inactive, tombstones: counts.tombstone }
  }

  get serviceCount(): number {
    return this.#counts.service
  }

  /** Number of live developers with a record of their own. */
  get developers(): number {
    return this.#counts.developer
  }

  /** Sets the entry and all data derived from it. The caller must call `show` afterwards. */
  replace(id: EntityId, entry: Entry): EntityState {
    const item = itemOf(entry)
    const held = this.entities.get(id)
    if (held === undefined) {
      this.#addItem(entry, item)
      return this.add(entry, item, livenessFor(entry))
    }
    this.items.remove(held.item)
    this.#unindexRecord(held.entry)
    if (!sameRegistration(held.entry, entry)) {
      this.#endBeats(id)
      // Prevents a replay of the last beat from activating the new registration.
      held.live = livenessFor(entry, newestMs(held.live))
      this.#awaitUse(entry)
    }
    held.entry = entry
    held.item = item
    this.#addItem(entry, item)
    this.#indexRecord(entry)
    return held
  }

  /** Adds a new entity, except to `items`. The caller must call `show`, and at a start `restoreItems` after the last entity. */
  add(entry: Entry, item: Item, live: Liveness): EntityState {
    const entity: EntityState = { entry, item, live, shown: 'inactive' }
    this.entities.set(entry.id, entity)
    this.#counts.inactive++
    this.#indexRecord(entry)
    if (beatOfUse(live) === undefined) this.#awaitUse(entry)
    return entity
  }

  /** Completes `items` after a start, in steps. */
  restoreItems(): Iterable<void> {
    const items: Item[] = []
    for (const { entry, item } of this.entities.values()) if (!this.inherited.isLocal(entry)) items.push(item)
    return this.items.fill(items)
  }

  /** Removes an entity and all data derived from it. */
  remove(id: EntityId): void {
    const entity = this.entities.get(id)
    if (entity === undefined) return
    this.items.remove(entity.item)
    this.#unindexRecord(entity.entry)
    this.#counts[entity.shown]--
    this.entities.delete(id)
    this.#endBeats(id)
  }

  /** Returns the entity if peers may receive its entry. */
  shared(id: EntityId): EntityState | undefined {
    const entity = this.entities.get(id)
    return entity === undefined || this.inherited.isLocal(entity.entry) ? undefined : entity
  }

  /** Returns the current status of an entity on this node (L1). */
  shownNow({ entry, live }: EntityState): Shown {
    return rulesOf(entry).shown(live.active && !this.unrouted.has(entry))
  }

  /** Updates the displayed status and the counts. Returns the previous status. */
  show(entity: EntityState): Shown {
    const before = entity.shown
    entity.shown = this.shownNow(entity)
    this.#counts[before]--
    this.#counts[entity.shown]++
    return before
  }

  #addItem(entry: Entry, item: Item): void {
    if (!this.inherited.isLocal(entry)) this.items.insert(item)
  }

  #indexRecord(entry: Entry): void {
    this.#entryUnits += unitsOf(entry)
    this.contents.add(entry)
    this.claims.add(entry.id, claimsOf(entry))
    this.owned.add(entry)
    this.services.add(entry)
    if (entry.kind === 'tombstone' && !this.inherited.isLocal(entry))
      this.tombstones.set(entry.id, entry.deregisteredAtMs)
  }

  #unindexRecord(entry: Entry): void {
    this.#entryUnits -= unitsOf(entry)
    this.contents.remove(entry)
    this.claims.remove(entry.id, claimsOf(entry))
    this.owned.remove(entry)
    this.services.remove(entry)
    if (entry.kind === 'tombstone') this.tombstones.delete(entry.id)
  }

  #endBeats(id: EntityId): void {
    this.leases.delete(id)
    this.deadlines.end(id)
    this.earlySilences.delete(id)
    this.unused.delete(id)
    this.doubts.delete(id)
  }

  #awaitUse(entry: Entry): void {
    if (formatOf(entry).hasBeats) this.unused.set(entry.id, standing(entry).timeMs)
  }
}
