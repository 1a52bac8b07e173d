/**
 * Derives the track of each service from its instances, and keeps it in memory for lists. It changes only with the first and
 * the last healthy instance, so one that flaps beside healthy ones takes no room in it.
 */
import { beatOfUse, instancesOf, isBroken, type RegistryState } from '@rollcall/core'
import type { NodeId, ServiceId } from '@rollcall/protocol'
import {
  append,
  CHANGES_MAX,
  conditionOf,
  isDown,
  isFailure,
  lastMarkOf,
  type Mark,
  markOf,
  type Track,
  timeOf,
} from './track.ts'
import type { Witness } from './witness.ts'

/** A service is flapping after this many failures within the time, with a recovery between each two. */
const FLAPS = 3
const FLAPS_WITHIN_MS = 900_000

interface Followed {
  readonly track: Track
  /** Times of the latest failures of instances. */
  failures: number[]
  hasRecovered: boolean
  /** Node behind which an instance may still run, even after it has expired here. */
  silentNode: NodeId | undefined
}

/** Returns the times at which a service lost its last healthy instance by a failure. */
const failuresIn = (track: readonly number[]): number[] =>
  track.filter((change, i) => isFailure(markOf(change)) && markOf(track[i - 1] ?? 0) === 'healthy').map(timeOf)

const areFlaps = (failures: readonly number[] | undefined, nowMs: number): boolean =>
  (failures?.at(-FLAPS) ?? Number.NEGATIVE_INFINITY) > nowMs - FLAPS_WITHIN_MS

export class ServiceTracks {
  readonly #state: RegistryState
  readonly #witness: Witness
  readonly #services = new Map<string, Followed>()

  constructor(state: RegistryState, witness: Witness) {
    this.#state = state
    this.#witness = witness
  }

  restore(id: string, track: Track): void {
    const last = lastMarkOf(track)
    const silentNode = isDown(last) || last === 'not_registered' ? undefined : this.#state.self
    this.#services.set(id, { track, failures: failuresIn(track).slice(-FLAPS), hasRecovered: true, silentNode })
  }

  forget(id: string): void {
    this.#services.delete(id)
  }

  trackOf(id: string): readonly number[] {
    return this.#services.get(id)?.track ?? []
  }

  add(id: ServiceId, change: number): void {
    const { track } = this.#followed(id)
    append(track, change)
    if (track.length > CHANGES_MAX) track.shift()
  }

  /** Counts failures. Instances that fail together count once. */
  noteInstance(id: ServiceId, mark: Mark, atMs: number): void {
    const followed = this.#followed(id)
    if (mark === 'healthy') followed.hasRecovered = true
    // A crash was counted when the instance became suspect.
    if (!followed.hasRecovered || !isFailure(mark) || mark === 'crashed') return
    followed.hasRecovered = false
    followed.failures = [...followed.failures, atMs].slice(-FLAPS)
  }

  /** Of an implied service, only the failures in its track are known. */
  isFlapping(id: ServiceId, track: readonly number[], nowMs: number): boolean {
    return areFlaps(this.#services.get(id)?.failures ?? failuresIn(track), nowMs)
  }

  /** Returns the current mark of a service. @param cause new mark of the instance that has just changed */
  markOf(id: ServiceId, nowMs: number, cause?: Mark): Mark {
    const mark = this.#markOfLastLoss(id, cause)
    if (conditionOf(mark).state !== 'stopped') return mark
    // A stop counts as no outage, so it must not hide an instance that has failed and that nothing has replaced.
    const failing = instancesOf(this.#state, this.#state.services.instances(id), nowMs).filter(({ health }) =>
      isBroken(health),
    )
    return (
      failing.map(({ entityIds }) => this.#witness.markOf(this.#state.entities.get(entityIds[0]))).find(isFailure) ??
      mark
    )
  }

  #markOfLastLoss(id: ServiceId, cause: Mark | undefined): Mark {
    const before = lastMarkOf(this.trackOf(id))
    if (this.#state.services.get(id) === undefined) return before === 'no_record' ? before : 'not_registered'
    const followed = this.#followed(id)
    const marks = new Set<Mark>()
    let latest: { readonly mark: Mark; readonly beatMs: number } | undefined
    for (const instance of this.#state.services.instances(id)) {
      const entity = this.#state.entities.get(instance)
      const mark = this.#witness.markOf(entity)
      if (mark === 'healthy') {
        followed.silentNode = undefined
        return mark
      }
      if (entity === undefined || mark === 'not_registered' || mark === 'starting') continue
      marks.add(mark)
      const beatMs = beatOfUse(entity.live)?.timeMs ?? 0
      if (!isDown(mark)) followed.silentNode = this.#witness.silentNodeOf(entity)
      else if (beatMs >= (latest?.beatMs ?? 0)) latest = { mark, beatMs }
    }
    const { silentNode } = followed
    if (marks.has('node_away')) return 'node_away'
    if (silentNode !== undefined && this.#witness.awaits(silentNode))
      return silentNode === this.#state.self ? 'node_away' : 'cut_off'
    followed.silentNode = undefined
    if (marks.has('not_checked')) return 'not_checked'
    if (![...marks].some(isFailure)) {
      if (marks.has('unobserved') || (marks.size === 0 && before === 'unobserved')) return 'unobserved'
      if (cause === 'stopped' && marks.has(cause)) return cause
    }
    // The cause of an outage stays when the instances expire.
    if (isDown(before) && (before !== 'suspect' || marks.has('suspect'))) return before
    if (cause !== undefined && isDown(cause)) return cause
    return latest?.mark ?? (before === 'no_record' || before === 'not_registered' ? before : 'expired')
  }

  #followed(id: ServiceId): Followed {
    const followed = this.#services.get(id) ?? { track: [], failures: [], hasRecovered: true, silentNode: undefined }
    this.#services.set(id, followed)
    return followed
  }
}
