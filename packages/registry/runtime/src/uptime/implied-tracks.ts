/**
 * Joins the track of an implied service from those of its entities when it is read, so that it takes no memory. Only what removed
 * entities leave behind is stored for the service.
 */
import { allOf, beatOfUse, impliedIdOf, isImplied, type RegistryState } from '@rollcall/core'
import { type EntityId, type EntityRecord, recordIn, type ServiceId } from '@rollcall/protocol'
import {
  append,
  changeOf,
  conditionOf,
  isDown,
  isFailure,
  lastMarkOf,
  type Mark,
  markOf,
  type Track,
  timeOf,
} from './track.ts'
import type { TrackStore } from './track-store.ts'

/** Entities whose tracks are read: those that sent beats last. */
const JOINED_MAX = 64
/** Services whose removed entities wait to be stored. */
const WAITING_MAX = 2_000
/** A watcher that returns has its old failures at once, and needs this time to find the other instances healthy. */
const RETURN_MS = 10_000
const PREFIX = 'implied:'

export class ImpliedTracks {
  readonly #state: RegistryState
  readonly #tracks: TrackStore
  readonly #removed = new Map<ServiceId, EntityId[]>()
  /** By service: the tracks of the entities that have moved into it, and of the implied services that they left. */
  readonly #moved = new Map<ServiceId, Set<string>>()

  constructor(state: RegistryState, tracks: TrackStore) {
    this.#state = state
    this.#tracks = tracks
  }

  /** Returns undefined if there is no such service. */
  async read(id: ServiceId): Promise<Track | undefined> {
    const { services, entities } = this.#state
    const members = allOf(services.implied.get(id)).map((record) => {
      const live = entities.get(record.id)?.live
      return { id: record.id, beatMs: (live && beatOfUse(live)?.timeMs) ?? 0 }
    })
    if (members.length === 0) return undefined
    const latest = members.filter(({ beatMs }) => beatMs > 0).sort((a, b) => b.beatMs - a.beatMs)
    return this.#join(
      id,
      latest.slice(0, JOINED_MAX).map((one) => one.id),
    )
  }

  /** Notes a record that was replaced or removed. */
  onReplaced(record: EntityRecord): void {
    const { services, entities } = this.#state
    if (!isImplied(record)) return
    const next = recordIn(entities.get(record.id)?.entry)
    if (next?.service !== undefined) {
      const subjects = this.#moved.get(next.service.id) ?? new Set([PREFIX + impliedIdOf(record)])
      if (subjects.size < JOINED_MAX) this.#moved.set(next.service.id, subjects.add(record.id))
    }
    if (next !== undefined) return
    // A watcher may list the replacement a moment later.
    if (services.implied.of(record) === undefined && record.profile.observedBy === undefined) return
    const id = impliedIdOf(record)
    const waiting = this.#removed.get(id) ?? []
    if (waiting.length < JOINED_MAX && this.#removed.size < WAITING_MAX) this.#removed.set(id, [...waiting, record.id])
  }

  get hasWork(): boolean {
    return this.#removed.size > 0 || this.#moved.size > 0
  }

  /** Adds the tracks of removed entities to those of their services. Calls must not overlap. */
  async inherit(): Promise<void> {
    for (const [id, removed] of [...this.#removed]) {
      // The first change is dated back, so the joined track replaces the stored one.
      for (const change of await this.#join(id, [])) this.#tracks.add(PREFIX + id, change)
      if (this.#removed.get(id) === removed) this.#removed.delete(id)
    }
  }

  /** Gives declared services the earlier time of the entities that became their instances. Calls must not overlap. */
  async handOver(
    trackOf: (id: ServiceId) => readonly number[],
    add: (id: ServiceId, change: number) => void,
  ): Promise<void> {
    for (const [id, subjects] of [...this.#moved]) {
      this.#moved.delete(id)
      const earlier = await Promise.all([...subjects].map((subject) => this.#tracks.read(subject)))
      const own = [...trackOf(id)]
      const untilMs = own[0] === undefined ? Number.POSITIVE_INFINITY : timeOf(own[0])
      const before = joinTracks(earlier).filter((change) => timeOf(change) < untilMs)
      for (const change of [...before, ...own]) add(id, change)
    }
  }

  /** Returns true for the stored track of a service that exists. */
  keeps(subject: string): boolean {
    return (
      subject.startsWith(PREFIX) &&
      this.#state.services.implied.get(subject.slice(PREFIX.length) as ServiceId) !== undefined
    )
  }

  async #join(id: ServiceId, members: readonly EntityId[]): Promise<Track> {
    const subjects = new Set([PREFIX + id, ...(this.#removed.get(id) ?? []), ...members])
    return joinTracks(await Promise.all([...subjects].map((subject) => this.#tracks.read(subject))))
  }
}

/**
 * A service is healthy while one entity is. Otherwise it has the mark of the one that it lost last, while that one keeps it. A
 * stop does not hide a failure, unless a later entity has replaced the failed one (H4).
 */
const joinTracks = (tracks: readonly Track[]): Track => {
  const changes = tracks.flatMap((track, member) => track.map((change) => ({ change, member })))
  const joined: Track = []
  /** The member that changed last is last. */
  const marks = new Map<number, Mark>()
  const [started, unreplaced] = [new Set<number>(), new Map<number, Mark>()]
  let lostLast = -1
  for (const { change, member } of changes.sort((a, b) => a.change - b.change)) {
    const own = markOf(change)
    const isStart = conditionOf(own).state !== 'unknown' && started.size < started.add(member).size
    if (isStart) unreplaced.delete([...unreplaced.keys()][0] ?? -1)
    if (!isFailure(own)) unreplaced.delete(member)
    else if (unreplaced.has(member) || !isFailure(marks.get(member) ?? 'no_record')) unreplaced.set(member, own)
    marks.delete(member)
    if (own !== 'not_registered') marks.set(member, own)
    const [all, before] = [[...marks.values()], lastMarkOf(joined)]
    const up = UP.find((mark) => all.includes(mark))
    const isKept = up === undefined && isDown(before) && marks.get(lostLast) === before
    if (up !== undefined && isDown(before) && isReturn(joined, timeOf(change))) joined.pop()
    if (!isKept) lostLast = [...marks.keys()].at(-1) ?? -1
    const mark = isKept ? before : (up ?? all.at(-1) ?? 'not_registered')
    append(joined, changeOf(timeOf(change), mark === 'stopped' ? ([...unreplaced.values()].at(-1) ?? mark) : mark))
  }
  return joined
}

const isReturn = (track: Track, nowMs: number): boolean =>
  markOf(track.at(-2) ?? 0) === 'unobserved' && nowMs - timeOf(track.at(-1) ?? 0) < RETURN_MS

const UP: readonly Mark[] = ['healthy', 'not_checked']
