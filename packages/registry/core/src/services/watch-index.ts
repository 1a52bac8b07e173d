/** The records that a watcher or a check has marked, and the entities of watchers. Other records take no room in it. */
import {
  type EntityId,
  type EntityRecord,
  type Entry,
  fieldUpdateTimes,
  ID_LABEL,
  isOfCalls,
  isWatcher,
  recordIn,
  utf8,
  type Verdict,
} from '@rollcall/protocol'
import type { CallsChange } from '../api/events.ts'
import { instanceKeyOf } from '../api/observed.ts'

/** Copies of members of the profile, which is not always in memory. */
export interface Watch {
  /** A watcher sends its beats. */
  readonly isObserved: boolean
  /** Absent if the record has `observed_by` without `watcher_proof`. */
  readonly watcher: EntityId | undefined
  readonly verdict: Verdict | undefined
  /** When its verdict was removed, because its check passed. */
  readonly passedMs: number | undefined
  /** When it got its verdict, if that is a failure. */
  readonly failedMs: number | undefined
  /** Its watcher passes calls on, and so would learn that they fail. */
  readonly takesCalls: boolean
  /** Result of `instanceKeyOf`. */
  readonly key: string | undefined
  /** Its container, or the id that its owner gave it. */
  readonly place: string | undefined
}

const NONE: ReadonlySet<EntityId> = new Set()

export class WatchIndex {
  readonly watchers: Set<EntityId> = new Set()
  readonly #watches = new Map<EntityId, Watch>()
  readonly #byWatcher = new Map<string, Set<EntityId>>()
  readonly #byKey = new Map<string, Set<EntityId>>()

  add(entry: Entry): void {
    if (entry.kind !== 'record') return
    if (isWatcher(entry)) return void this.watchers.add(entry.id)
    const watch = watchOf(entry)
    if (watch === undefined) return
    this.#watches.set(entry.id, watch)
    put(this.#byWatcher, watch.watcher, entry.id)
    put(this.#byKey, watch.key, entry.id)
  }

  remove({ id }: Entry): void {
    this.watchers.delete(id)
    const watch = this.#watches.get(id)
    if (watch === undefined) return
    this.#watches.delete(id)
    take(this.#byWatcher, watch.watcher, id)
    take(this.#byKey, watch.key, id)
  }

  get(id: EntityId): Watch | undefined {
    return this.#watches.get(id)
  }

  ids(): Iterable<EntityId> {
    return this.#watches.keys()
  }

  entriesOf(watcher: EntityId): ReadonlySet<EntityId> {
    return this.#byWatcher.get(watcher) ?? NONE
  }

  /** Returns the entities that are one instance. */
  observersAt(key: string | undefined): ReadonlySet<EntityId> {
    return (key === undefined ? undefined : this.#byKey.get(key)) ?? NONE
  }
}

/** Returns how the verdict on the calls of an entity differs between two of its records, if it does. */
export const callsChange = (before: Entry | undefined, after: Entry): CallsChange | undefined => {
  const state = verdictIn(after)?.state
  const earlier = verdictIn(before)
  if (state === earlier?.state) return undefined
  if (state === 'failing' || state === 'readmitted') return state
  return state === undefined && isOfCalls(earlier) ? 'recovered' : undefined
}

const verdictIn = (entry: Entry | undefined): Verdict | undefined => {
  const record = recordIn(entry)
  return record !== undefined && mayBeMarked(record.bytes) ? record.profile.verdict : undefined
}

const watchOf = (record: EntityRecord): Watch | undefined => {
  if (!mayBeMarked(record.bytes)) return undefined
  const { observedBy, watcherProof, verdict, labels, callable } = record.profile
  const verdictMs = fieldUpdateTimes(record).get('verdict')
  const passedMs = verdict === undefined ? verdictMs : undefined
  const failedMs = verdict?.state === 'failed' || verdict?.state === 'failing' ? verdictMs : undefined
  if ((observedBy ?? verdict ?? passedMs) === undefined) return undefined
  const isObserved = observedBy !== undefined
  const watcher = isObserved ? watcherProof?.entity_id : undefined
  const takesCalls = callable !== undefined
  return {
    isObserved,
    watcher,
    verdict,
    passedMs,
    failedMs,
    takesCalls,
    key: instanceKeyOf(record),
    place: labels?.[ID_LABEL],
  }
}

const V = 0x76
/** The ends of the names of both members, from their rarest letter on. */
const MARKS = [utf8('ved_by"'), utf8('verdict"')]

/** Looks at the signed text, because a start would otherwise parse the profile of every record. */
const mayBeMarked = (bytes: Uint8Array): boolean => {
  for (let at = bytes.indexOf(V); at >= 0; at = bytes.indexOf(V, at + 1))
    if (bytes[at + 1] === MARKS[0]?.[1] && MARKS.some((mark) => mark.every((byte, i) => bytes[at + i] === byte)))
      return true
  return false
}

const put = (sets: Map<string, Set<EntityId>>, key: string | undefined, id: EntityId): void => {
  if (key !== undefined) sets.set(key, (sets.get(key) ?? new Set<EntityId>()).add(id))
}

const take = (sets: Map<string, Set<EntityId>>, key: string | undefined, id: EntityId): void => {
  const ids = key === undefined ? undefined : sets.get(key)
  if (key !== undefined && ids?.delete(id) === true && ids.size === 0) sets.delete(key)
}
