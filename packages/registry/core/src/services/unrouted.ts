/**
 * The instances that an admin has taken out of routing, because their token was revoked (P4d). They count as inactive whatever
 * heartbeats they send, until a write that needs a valid token makes them somebody else's.
 */
import type { Rule } from '@rollcall/protocol'
import { type EntityId, type EntityRecord, type Entry, fieldUpdateTimes, recordIn } from '@rollcall/protocol'
import type { ManagedTeams } from '../decisions/teams.ts'

/** Returns when a watcher last wrote its proof into the record, as it does with each new token. */
export const takenOverMsOf = (record: EntityRecord): number | undefined =>
  record.profile.watcherProof && fieldUpdateTimes(record).get('watcher_proof')

export class Unrouted {
  readonly #teams: ManagedTeams
  /** For each instance, the latest write that a revoked token has made, and the time of the rule about that write. */
  readonly #latest = new Map<EntityId, { readonly writtenMs: number; readonly ruledMs: number }>()
  /** Each heartbeat asks, and the answer needs all operations of the record decoded. */
  readonly #takenOverMs = new WeakMap<EntityRecord, number>()

  constructor(teams: ManagedTeams) {
    this.#teams = teams
  }

  /** Returns the instance that the rule concerns, if any. */
  applyRule(rule: Rule, ruledMs: number): EntityId | undefined {
    if (rule.kind !== 'unrouted') return undefined
    const { instance, writtenMs } = rule
    if (writtenMs >= (this.#latest.get(instance)?.writtenMs ?? 0)) this.#latest.set(instance, { writtenMs, ruledMs })
    return instance
  }

  /** Returns undefined for an instance that is not out of routing. */
  sinceMs(entry: Entry): number | undefined {
    return this.has(entry) ? this.#latest.get(entry.id)?.ruledMs : undefined
  }

  has(entry: Entry): boolean {
    const writtenMs = this.#latest.get(entry.id)?.writtenMs
    if (writtenMs === undefined) return false
    const record = recordIn(entry)
    if (record === undefined || record.registeredAtMs > writtenMs) return false
    // Outside a managed team an update needs no token, so only a new registration brings the instance back.
    if (this.#teams.get(record.developerId) === undefined) return true
    const takenOverMs = this.#takenOverMs.get(record) ?? takenOverMsOf(record) ?? 0
    this.#takenOverMs.set(record, takenOverMs)
    return takenOverMs <= writtenMs
  }
}
