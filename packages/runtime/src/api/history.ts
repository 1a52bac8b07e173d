/** Keeps the latest transitions in memory. Restores them from the audit chain after a start. */
import {
  type AuditFact,
  CHANGE_KIND,
  type Clock,
  type History,
  type HistoryFilter,
  type Log,
  type RegistryState,
  readLinkRow,
  type Store,
  type Transition,
  type TransitionKind,
  type TransitionNote,
} from '@rollcall/core'
import { isEntityId, parseEntityId, parseNodeId, recordIn } from '@rollcall/protocol'
import { RecentTransitions } from './recent-transitions.ts'

export interface TransitionHistoryInit {
  readonly state: RegistryState
  readonly store: Store
  readonly clock: Clock
  readonly log: Log
}

const TRANSITIONS_MAX = 50_000
const DAY_MS = 86_400_000
/** Kinds of audit links without a transition. Only store format 1 wrote the last two. */
const NO_TRANSITIONS: ReadonlySet<string> = new Set(['decision', CHANGE_KIND, 'moved', 'purged'])

export class TransitionHistory implements Pick<History, 'find'> {
  readonly #init: TransitionHistoryInit
  readonly #transitions = new RecentTransitions(TRANSITIONS_MAX)
  #completeSinceMs: number

  constructor(init: TransitionHistoryInit) {
    this.#init = init
    this.#completeSinceMs = init.clock.wallMs()
  }

  add(note: TransitionNote): void {
    const { kind, id, from, to, reason, goodbyeReason, homeNode, atMs, changedAtMs } = note
    if (!isEntityId(id)) return
    const transition = { kind, id, name: note.labels.name ?? '', from, to, reason, homeNode, atMs, changedAtMs }
    const oldestMs = this.#transitions.add(goodbyeReason === undefined ? transition : { ...transition, goodbyeReason })
    this.#completeSinceMs = oldestMs ?? this.#completeSinceMs
  }

  /** Reads the transitions of the last day. Call it before the first `add`. */
  async load(): Promise<void> {
    const { store, clock, log } = this.#init
    const sinceMs = clock.wallMs() - DAY_MS
    const loaded: Transition[] = []
    for await (const [, value] of store.scan('audit', { reverse: true, limit: 2 * TRANSITIONS_MAX })) {
      const link = readLinkRow(value)
      if (!link.ok) {
        log.warn('unreadable audit link; older transitions are missing from the history', { reason: link.message })
        break
      }
      const { fact } = link.value
      this.#completeSinceMs = Math.max(sinceMs, fact.atMs)
      if (fact.atMs < sinceMs) break
      const transition = this.#transitionOf(fact)
      if (transition !== undefined && loaded.push(transition) === TRANSITIONS_MAX) break
    }
    for (const transition of loaded.reverse()) this.#transitions.add(transition)
  }

  find(filter: HistoryFilter): ReturnType<History['find']> {
    const sinceMs = Math.max(filter.sinceMs ?? 0, this.#init.clock.wallMs() - DAY_MS)
    const found = this.#transitions.find({ ...filter, sinceMs, limit: filter.limit + 1 })
    // Several transitions can have the time of the first one beyond the limit.
    const omittedMs = found[filter.limit]?.atMs ?? Number.NEGATIVE_INFINITY
    return {
      transitions: found.slice(0, filter.limit),
      completeSinceMs: Math.max(this.#completeSinceMs, sinceMs, omittedMs + 1),
    }
  }

  /** Returns the transition in an audit link; undefined for developers and decisions of the operator. */
  #transitionOf(fact: AuditFact): Transition | undefined {
    const { subject, kind, from, to, reason, homeNode, atMs, changedAtMs } = fact
    const id = parseEntityId(subject)
    if (id === undefined || NO_TRANSITIONS.has(kind)) return undefined
    const entry = this.#init.state.entities.get(id)?.entry
    return {
      kind: kind as TransitionKind,
      id: entry?.id ?? id,
      name: recordIn(entry)?.name ?? '',
      from,
      to,
      reason,
      homeNode: parseNodeId(homeNode),
      atMs,
      changedAtMs,
    }
  }
}
