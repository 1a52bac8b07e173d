/**
 * Records when entities and services were up. The node has a track of its own, which is `healthy` while it records. That
 * track ends with the last write, so that whatever a crash loses is unknown and never wrong.
 */
import {
  type Clock,
  type Effects,
  type EntityState,
  HISTORY_MS,
  type History,
  type Log,
  type Period,
  type RegistryState,
  type ServiceSummary,
  type Store,
  uptimeOf,
} from '@rollcall/core'
import {
  type EntityId,
  isEntityId,
  isServiceId,
  type NodeId,
  parseServiceId,
  recordIn,
  type ServiceId,
} from '@rollcall/protocol'
import type { RuntimeSettings } from '../settings.ts'
import { ImpliedTracks } from './implied-tracks.ts'
import { ServiceTracks } from './service-tracks.ts'
import {
  append,
  CHANGES_MAX,
  changeOf,
  conditionOf,
  isRunning,
  lastMarkOf,
  type Mark,
  markOf,
  periodsOf,
  type Track,
  timeOf,
} from './track.ts'
import { TrackStore } from './track-store.ts'
import { Witness } from './witness.ts'

export interface UptimeRecorderInit {
  readonly state: RegistryState
  readonly settings: RuntimeSettings
  readonly store: Store
  readonly clock: Clock
  readonly log: Log
  /** Returns why the state of this node could be wrong. */
  readonly ownProblem: () => string | undefined
  /** The track of a declared service has changed. */
  readonly onService?: (id: ServiceId) => void
}

/** Subject of the track of this node. */
const SELF = 'node'
const SERVICE_PREFIX = 'zns:service:'
const WRITE_MS = 5_000
/** Rows that are written or swept, and entities that are checked, at once. */
const SLICE = 2_000
/** Rows swept per write, and in addition per written row. The sweep must outrun the writes. */
const SWEEP = { base: 200, perRow: 2 } as const
/** Time for which a track outlives the entry or the tombstone, counted from its last change. */
const GONE_MS = 3_600_000

export class UptimeRecorder implements Pick<History, 'periods' | 'summary'> {
  readonly #init: UptimeRecorderInit
  readonly #tracks: TrackStore
  readonly #witness: Witness
  readonly #services: ServiceTracks
  readonly #implied: ImpliedTracks
  readonly #startedMs: number
  #own: Track = []
  #tickedMs: number
  #writtenMs = Number.NEGATIVE_INFINITY
  /** False until the tracks agree with the restored state, which changed without transitions while the node was down. */
  #isReconciled = false
  /** Nodes whose silent entities must be judged again. */
  readonly #back = new Set<NodeId>()
  #rowsToSweep = 0
  #sweptId: string | undefined
  #writing: Promise<void> | undefined
  #tending: Promise<void> | undefined
  #isFailing = false
  #isStopped = false

  constructor(init: UptimeRecorderInit) {
    this.#init = init
    this.#tracks = new TrackStore(init)
    this.#witness = new Witness(init.state, init.clock, init.settings.intervalMs + init.settings.suspectMs)
    this.#services = new ServiceTracks(init.state, this.#witness)
    this.#implied = new ImpliedTracks(init.state, this.#tracks)
    this.#startedMs = this.#nowMs()
    this.#tickedMs = this.#startedMs
  }

  async load(): Promise<void> {
    const untilMs = await this.#tracks.load()
    this.#own = await this.#tracks.read(SELF)
    if (untilMs !== undefined) this.#markSelf('node_away', Math.min(untilMs, this.#startedMs))
    for await (const [id, track] of this.#tracks.tracks(SERVICE_PREFIX)) this.#services.restore(id, track)
  }

  observe({ transitions, suspicions, replaced }: Pick<Effects, 'transitions' | 'suspicions' | 'replaced'>): void {
    const { state, settings } = this.#init
    if ((transitions.length === 0 && suspicions.length === 0) || state.isEdge()) return
    const services = new Map<ServiceId, { cause?: Mark; unknownSinceMs?: number | undefined }>()
    for (const { id, kind, from, reason, serviceId, atMs } of transitions) {
      if (isServiceId(id) && !services.has(id)) services.set(id, {})
      // A track starts with the first heartbeat, so a registration costs nothing.
      if (!isEntityId(id) || kind === 'updated' || (kind === 'registered' && from === 'unknown')) continue
      const mark = this.#markEntity(id, atMs, serviceId)
      const wasEnded = mark === 'not_registered' && from === 'active'
      const ended = reason === 'revoked' ? 'revoked' : 'stopped'
      if (serviceId !== undefined) services.set(serviceId, { cause: wasEnded ? ended : mark })
    }
    for (const { id, reason, serviceId, atMs } of suspicions) {
      const live = state.entities.get(id)?.live
      // Both cases are noticed late: a node that went silent, and an entity that did not return after the start of this one.
      const isMissing = reason !== undefined && live?.accepted === undefined && live?.home === state.self
      const lateMs = reason === 'node_unreachable' ? settings.suspectMs : 0
      const unknownSinceMs = isMissing && (live.newest?.timeMs ?? 0) < this.#startedMs ? this.#startedMs : undefined
      if (unknownSinceMs !== undefined) this.#tracks.add(id, changeOf(unknownSinceMs, 'node_away'))
      else if (lateMs > 0) this.#tracks.add(id, changeOf(atMs - lateMs, 'cut_off'))
      const cause = this.#markEntity(id, atMs, serviceId)
      if (serviceId !== undefined) services.set(serviceId, { cause, unknownSinceMs })
    }
    for (const record of replaced) this.#implied.onReplaced(record)
    for (const [id, { cause, unknownSinceMs }] of services) this.#markService(id, cause, unknownSinceMs)
    if (this.#tracks.waiting >= SLICE && !this.#isFailing) void this.#write()
  }

  /** Records the marks of entities whose health may have changed without a transition. */
  review(ids: Iterable<EntityId>): void {
    for (const id of ids) {
      const entity = this.#init.state.entities.get(id)
      if (this.#witness.markOf(entity) === 'not_registered') continue
      const serviceId = recordIn(entity?.entry)?.service?.id
      const cause = this.#markEntity(id, this.#nowMs(), serviceId)
      if (serviceId !== undefined) this.#markService(serviceId, cause)
    }
  }

  /** Follows whether this node knows the state, and starts the work that is due. */
  tick(): void {
    const { state, settings, clock, ownProblem } = this.#init
    if (state.isEdge()) return
    const [nowMs, monotonicMs] = [this.#nowMs(), clock.monotonicMs()]
    const isAway = ownProblem() !== undefined || Math.abs(nowMs - this.#tickedMs) > settings.suspectMs + settings.tickMs
    if (isAway) this.#markSelf('node_away', Math.min(this.#tickedMs, nowMs))
    else if (this.#isReconciled) this.#markSelf('healthy', nowMs)
    this.#tickedMs = nowMs
    for (const node of this.#witness.tick(monotonicMs, isAway)) this.#back.add(node)
    const isDue = monotonicMs - this.#writtenMs >= WRITE_MS
    const hasWork =
      !this.#isReconciled || this.#back.size > 0 || this.#rowsToSweep >= SLICE || (isDue && this.#implied.hasWork)
    if (hasWork && !isAway && (isDue || !this.#isFailing)) {
      this.#tending ??= this.#guarded(this.#tend()).finally(() => {
        this.#tending = undefined
      })
    }
    if (isDue) void this.#write()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#tending
    await this.#guarded(this.#inherit())
    await this.#writing
    if (!this.#init.state.isEdge()) await this.#write()
  }

  async periods(id: EntityId, sinceMs: number): Promise<readonly Period[] | undefined> {
    const implied = isServiceId(id) ? await this.#implied.read(id) : undefined
    if (implied !== undefined) return this.#periodsOf(implied, sinceMs)
    const track = isServiceId(id) ? this.#services.trackOf(id) : await this.#tracks.read(id)
    return track.length === 0 && !this.#init.state.entities.has(id) ? undefined : this.#periodsOf(track, sinceMs)
  }

  async summary(id: ServiceId): Promise<ServiceSummary> {
    const track = (await this.#implied.read(id)) ?? this.#services.trackOf(id)
    return {
      ...uptimeOf(this.#periodsOf(track, 0)),
      isFlapping: this.#services.isFlapping(id, track, this.#nowMs()),
      last: lastIn(track),
    }
  }

  /** Returns the latest change of a declared service. */
  lastOf(id: ServiceId): ServiceSummary['last'] {
    return lastIn(this.#services.trackOf(id))
  }

  #periodsOf(track: readonly number[], sinceMs: number): Period[] {
    const nowMs = this.#nowMs()
    return periodsOf(track, this.#own, { sinceMs: Math.max(Math.floor(sinceMs), nowMs - HISTORY_MS), nowMs })
  }

  #nowMs(): number {
    return Math.floor(this.#init.clock.wallMs())
  }

  #markSelf(mark: Mark, atMs: number): void {
    if (lastMarkOf(this.#own) === mark) return
    append(this.#own, changeOf(atMs, mark))
    if (this.#own.length > CHANGES_MAX) this.#own.shift()
    this.#tracks.add(SELF, changeOf(atMs, mark))
  }

  #markEntity(id: EntityId, atMs: number, serviceId?: ServiceId): Mark {
    const mark = this.#witness.markOf(this.#init.state.entities.get(id))
    this.#tracks.add(id, changeOf(atMs, mark))
    if (serviceId !== undefined) this.#services.noteInstance(serviceId, mark, atMs)
    return mark
  }

  #markService(id: ServiceId, cause?: Mark, unknownSinceMs?: number): void {
    const before = lastMarkOf(this.#services.trackOf(id))
    const mark = this.#services.markOf(id, this.#nowMs(), cause)
    if (mark === before) return
    const lateMs = mark === 'cut_off' && before === 'healthy' ? this.#init.settings.suspectMs : 0
    const doubted = unknownSinceMs === undefined || mark === 'healthy' ? [] : [changeOf(unknownSinceMs, 'node_away')]
    for (const change of [...doubted, changeOf(this.#nowMs() - lateMs, mark)]) this.#addToService(id, change)
    this.#init.onService?.(id)
  }

  #addToService(id: ServiceId, change: number): void {
    this.#services.add(id, change)
    this.#tracks.add(id, change)
  }

  async #inherit(): Promise<void> {
    await this.#implied.inherit()
    await this.#implied.handOver(
      (id) => this.#services.trackOf(id),
      (id, change) => this.#addToService(id, change),
    )
  }

  #write(): Promise<void> {
    this.#writtenMs = this.#init.clock.monotonicMs()
    const write = async (): Promise<void> => {
      const rows = await this.#tracks.write(this.#tickedMs)
      this.#rowsToSweep += SWEEP.base + SWEEP.perRow * rows
      this.#isFailing = false
    }
    this.#writing ??= this.#guarded(write()).finally(() => {
      this.#writing = undefined
    })
    return this.#writing
  }

  async #guarded(work: Promise<void>): Promise<void> {
    try {
      await work
    } catch (error) {
      if (!this.#isFailing) this.#init.log.warn('cannot store the history; retrying', { error })
      this.#isFailing = true
    }
  }

  async #tend(): Promise<void> {
    if (!this.#isReconciled) await this.#reconcile()
    await this.#inherit()
    if (this.#back.size > 0) {
      const back = new Set(this.#back)
      this.#back.clear()
      await this.#markAll((entity) => {
        const node = this.#witness.silentNodeOf(entity)
        // A report may have arrived for one that was suspect already.
        if (node === undefined) return entity.live.isOrphan === true
        return back.has(node) || back.has(this.#init.state.self)
      })
    }
    while (this.#rowsToSweep >= SLICE && !this.#isStopped) {
      this.#sweptId = await this.#tracks.sweep({ after: this.#sweptId, rows: SLICE }, (id, track) =>
        this.#keeps(id, track),
      )
      this.#rowsToSweep = this.#sweptId === undefined ? 0 : this.#rowsToSweep - SLICE
    }
  }

  async #reconcile(): Promise<void> {
    const tracked = new Set<EntityState>()
    for await (const [id, track] of this.#tracks.tracks('')) {
      if (this.#isStopped) return
      const entity = this.#init.state.entities.get(id as EntityId)
      if (entity === undefined || !isEntityId(entity.entry.id)) continue
      const [stored, mark] = [lastMarkOf(track), this.#witness.markOf(entity)]
      if (stored !== mark) this.#markEntity(entity.entry.id, this.#nowMs())
      if (this.#tracks.waiting >= SLICE) await this.#write()
      tracked.add(entity)
    }
    await this.#markAll((entity) => !tracked.has(entity) && this.#witness.markOf(entity) !== 'not_registered')
    this.#isReconciled = !this.#isStopped
  }

  /** Records the current mark of the selected entities, and of the services. */
  async #markAll(isSelected: (entity: EntityState) => boolean): Promise<void> {
    const { state } = this.#init
    let checked = 0
    for (const entity of state.entities.values()) {
      if (recordIn(entity.entry) !== undefined && isSelected(entity)) this.#markEntity(entity.entry.id, this.#nowMs())
      // The write also lets other work run.
      if (++checked % SLICE === 0) await this.#write()
      if (this.#isStopped) return
    }
    for (const { id } of state.services.all()) {
      // The state is ahead of the transitions that wait for the store, and only they know why a service ends.
      if (!this.#isReconciled || !isRunning(lastMarkOf(this.#services.trackOf(id)))) this.#markService(id)
    }
  }

  #keeps(id: string, track: Track): boolean {
    if (id === SELF || this.#init.state.entities.has(id as EntityId) || this.#implied.keeps(id)) return true
    if (timeOf(track.at(-1) ?? 0) > this.#nowMs() - GONE_MS) return true
    if (parseServiceId(id) !== undefined) this.#services.forget(id)
    return false
  }
}

const lastIn = (track: readonly number[]): ServiceSummary['last'] => {
  const mark = lastMarkOf(track)
  // An outage starts with the first change after the last time in which an instance ran.
  const ran = track.findLastIndex((change) => isRunning(markOf(change)))
  const first = track[ran + 1] ?? track.at(-1)
  return first === undefined || mark === 'not_registered' ? undefined : { fromMs: timeOf(first), ...conditionOf(mark) }
}
