/** Builds the views of entities, of this node and of the cluster. Read only. */
import {
  beatOfUse,
  type Clock,
  type ClusterNodeView,
  clockOffsetMs,
  type EntityState,
  type EntityView,
  entityHealth,
  inactiveReasonOf,
  initialLiveness,
  instanceOf,
  isFailing,
  isOverruled,
  isSuspect,
  itemOf,
  type Mesh,
  type NodeView,
  type RegistryState,
} from '@rollcall/core'
import {
  base16,
  type EntityId,
  type EntityRecord,
  type Entry,
  exposedPathOf,
  type Failure,
  fail,
  type NodeId,
  ok,
  type RelayAddress,
  type Result,
  recordIn,
  relayRootOf,
  tombstoneIn,
} from '@rollcall/protocol'
import type { Directory } from '../catalog/directory.ts'
import { dormantCount } from '../problems/cluster-health.ts'
import type { RuntimeSettings } from '../settings.ts'
import type { RejectedBeats } from './rejected-beats.ts'

/** Time during which an entity is shown as duplicate after a second process was detected, in thresholds. */
const DUPLICATE_SHOWN_THRESHOLDS = 1

export class Views {
  readonly #state: RegistryState
  readonly #settings: RuntimeSettings
  readonly #clock: Clock
  readonly #startedMs: number
  readonly #directory: Directory
  readonly #rejectedBeats: RejectedBeats
  readonly #relayAddress: (() => RelayAddress | undefined) | undefined

  constructor(init: {
    readonly state: RegistryState
    readonly settings: RuntimeSettings
    readonly clock: Clock
    readonly directory: Directory
    readonly rejectedBeats: RejectedBeats
    readonly relayAddress?: () => RelayAddress | undefined
  }) {
    this.#state = init.state
    this.#settings = init.settings
    this.#clock = init.clock
    this.#startedMs = Math.round(init.clock.wallMs())
    this.#directory = init.directory
    this.#rejectedBeats = init.rejectedBeats
    this.#relayAddress = init.relayAddress
  }

  get self(): NodeId {
    return this.#state.self
  }

  /** Returns a registered entity under `name` or the latest that it holds, or why there is none (T3). */
  find(id: EntityId, name?: string): Result<EntityView> {
    const entity = this.#state.entities.get(id)
    const record = recordIn(entity?.entry)
    return entity !== undefined && record !== undefined
      ? ok(this.entity(entity, record, name))
      : this.#absent(id, entity)
  }

  /** Returns the entity after a write. A deregistration that followed at once must not turn the answer into an error. */
  written(id: EntityId, entry: Entry | undefined): Result<EntityView> {
    const found = this.find(id)
    const record = recordIn(entry)
    if (found.ok || record === undefined) return found
    return ok(this.entity({ entry: record, item: itemOf(record), live: initialLiveness(), shown: 'inactive' }, record))
  }

  entity(entity: EntityState, record: EntityRecord, name?: string): EntityView {
    const state = this.#state
    const monotonicMs = this.#clock.monotonicMs()
    const { newest, home, duplicateMs, accepted } = entity.live
    const nowMs = Math.round(this.#clock.wallMs())
    const shownMs = DUPLICATE_SHOWN_THRESHOLDS * this.#settings.thresholdMs
    const isActive = state.shownNow(entity) === 'active'
    const lastBeat = beatOfUse(entity.live)
    const lastBeatMs = lastBeat?.timeMs
    const health = entityHealth(state, entity, nowMs)
    const { developerHandle, fqan, nameProblem } = this.#directory.nameOf(record, name)
    const { watches } = state.services
    const isShared = watches.observersAt(watches.get(record.id)?.key).size > 1
    const relay = this.#relayAddress?.()
    const exposedPath = relay && exposedPathOf(record)
    return {
      id: record.id,
      record,
      status: isActive ? 'active' : 'inactive',
      suspect: isActive && isSuspect(entity.live),
      inactiveReason: isActive ? undefined : inactiveReasonOf(state, entity),
      state: health,
      isFailing: isFailing(state, record.id, health, nowMs),
      isOverruled: isShared && isActive && health.is === 'unknown' && isOverruled(state, record.id, nowMs),
      coObservers: isShared ? () => instanceOf(state, record.id, this.#clock.wallMs())?.entityIds ?? [] : undefined,
      lastBeatMs,
      // Gossip carries only one heartbeat per renewal period for entities at other nodes.
      asOfMs: home === undefined || home === state.self ? nowMs : Math.min(nowMs, newest?.timeMs ?? nowMs),
      homeNode: home,
      duplicateInstance: duplicateMs !== undefined && monotonicMs - duplicateMs < shownMs,
      health: accepted?.health,
      // An active entity has a working key and clock, so a rejected heartbeat did not come from its process.
      lastRejection: isActive ? undefined : this.#rejectedBeats.lastSince(record.id, lastBeatMs ?? 0),
      relayUrl: relay && exposedPath && relayRootOf(relay, record.id) + exposedPath,
      developerHandle,
      fqan,
      nameProblem,
    }
  }

  #absent(id: string, entity: EntityState | undefined): Failure {
    const unknown = fail('entity_not_found', `${id} is not registered`)
    const tombstone = tombstoneIn(entity?.entry)
    if (tombstone === undefined) return unknown
    const { deregisteredAtMs } = tombstone
    const purgedAtMs = deregisteredAtMs + this.#settings.retentionMs
    if (this.#clock.wallMs() >= purgedAtMs) return unknown
    return fail('entity_deregistered', `${id} was deregistered by its owner`, {
      deregistered_at: iso(deregisteredAtMs),
      purge_after: iso(purgedAtMs),
    })
  }

  node(): NodeView {
    const { name, url, mode, version } = this.#settings
    return {
      id: this.#state.self,
      name,
      url,
      mode,
      version,
      startedAtMs: this.#startedMs,
      counts: this.#state.counts,
      dormant: dormantCount(this.#state),
      digest: base16(this.#state.items.fingerprint()),
      full: this.#state.isFull,
    }
  }

  clusterNodes(
    mesh: Mesh,
    {
      roundTrips,
      homes,
    }: { readonly roundTrips: ReadonlyMap<NodeId, number>; readonly homes: ReadonlyMap<NodeId, number> | undefined },
  ): ClusterNodeView[] {
    const attached = (id: NodeId): number | undefined => (homes === undefined ? undefined : (homes.get(id) ?? 0))
    const monotonicMs = this.#clock.monotonicMs()
    const nowMs = Math.round(this.#clock.wallMs())
    const { startedAtMs: _, ...self } = this.node()
    const connected = new Set(mesh.connectedPeers())
    const mine: ClusterNodeView = {
      ...self,
      self: true,
      state: 'alive',
      ready: this.#state.ready,
      lastSeenMs: nowMs,
      clockOffsetMs: 0,
      roundTripMs: undefined,
      attached: attached(this.#state.self),
      connected: true,
      auditHead: this.#state.auditHead,
    }
    const others: ClusterNodeView[] = [...this.#state.members.all()].map((member) => ({
      id: member.id,
      name: member.name ?? '',
      url: member.status?.url ?? '',
      mode: member.status?.mode ?? 'full',
      version: member.status?.version ?? '',
      counts: member.status?.counts ?? { active: 0, inactive: 0, tombstones: 0 },
      dormant: member.report?.dormant ?? 0,
      digest: member.status === undefined ? '' : base16(member.status.digest),
      full: member.status?.full ?? false,
      self: false,
      state: this.#state.members.state(member, monotonicMs),
      ready: member.status?.ready ?? false,
      lastSeenMs: Math.max(0, Math.round(nowMs - (monotonicMs - member.heardMs))),
      clockOffsetMs: Math.round(clockOffsetMs(member, { monotonicMs, wallMs: nowMs }) ?? 0),
      roundTripMs: rounded(roundTrips.get(member.id)),
      attached: attached(member.id),
      connected: connected.has(member.id),
      auditHead: member.auditHead,
    }))
    return [mine, ...others.sort((a, b) => (a.id < b.id ? -1 : 1))]
  }
}

const rounded = (ms: number | undefined): number | undefined =>
  ms === undefined ? undefined : Math.round(10 * ms) / 10

const iso = (ms: number): string => new Date(ms).toISOString()
