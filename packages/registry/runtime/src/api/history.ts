/** Keeps the latest transitions in memory. Reads those of earlier runs from the audit chain when somebody first asks. */
import {
  type AuditFact,
  auditKey,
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
import { inSlices } from '../engine/slices.ts'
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
  /** Number of the first audit link of this run. */
  readonly #firstLink: number
  readonly #transitions = new RecentTransitions(TRANSITIONS_MAX)
  #completeSinceMs: number
  /** True once transitions of this run were dropped. Earlier ones then have no room. */
  #isFull = false
  #restoring: Promise<void> | undefined

  constructor(init: TransitionHistoryInit) {
    this.#init = init
    this.#firstLink = init.state.auditHead.number + 1
    this.#completeSinceMs = init.clock.wallMs()
  }

  add(note: TransitionNote): void {
    const { kind, id, from, to, reason, goodbyeReason, homeNode, atMs, changedAtMs } = note
    if (!isEntityId(id)) return
    const transition = { kind, id, name: note.labels.name ?? '', from, to, reason, homeNode, atMs, changedAtMs }
    this.#noteDropped(
      this.#transitions.add(goodbyeReason === undefined ? transition : { ...transition, goodbyeReason }),
    )
  }

  async find(filter: HistoryFilter): ReturnType<History['find']> {
    this.#restoring ??= this.#restore().catch((error: unknown) => {
      this.#restoring = undefined
      this.#init.log.warn('cannot read the audit chain; transitions of earlier runs are missing from the history', {
        error,
      })
    })
    await this.#restoring
    const sinceMs = Math.max(filter.sinceMs ?? 0, this.#init.clock.wallMs() - DAY_MS)
    const found = this.#transitions.find({ ...filter, sinceMs, limit: filter.limit + 1 })
    // Several transitions can have the time of the first one beyond the limit.
    const omittedMs = found[filter.limit]?.atMs ?? Number.NEGATIVE_INFINITY
    return {
      transitions: found.slice(0, filter.limit),
      completeSinceMs: Math.max(this.#completeSinceMs, sinceMs, omittedMs + 1),
    }
  }

  #noteDropped(oldestMs: number | undefined): void {
    this.#completeSinceMs = oldestMs ?? this.#completeSinceMs
    this.#isFull ||= oldestMs !== undefined
  }

  /** Puts the transitions of earlier runs before those of this one. */
  async #restore(): Promise<void> {
    const { transitions, completeSinceMs } = await this.#readEarlier()
    // Entities that were deregistered in this run have no record any more.
    const later = transitions.some(({ name }) => name === '') ? this.#transitions.find({ limit: TRANSITIONS_MAX }) : []
    const names = new Map(later.map(({ id, name }) => [id, name]))
    const earlier = new RecentTransitions(TRANSITIONS_MAX)
    await inSlices(this.#init.clock, transitions.toReversed(), (one) => {
      earlier.add(one.name === '' ? { ...one, name: names.get(one.id) ?? '' } : one)
    })
    if (this.#isFull) return
    this.#completeSinceMs = completeSinceMs
    this.#noteDropped(this.#transitions.prepend(earlier))
  }

  /** Returns the transitions of the last day from before this run, newest first. */
  async #readEarlier(): ReturnType<History['find']> {
    const { store, clock, log } = this.#init
    const sinceMs = clock.wallMs() - DAY_MS
    const range = { lt: auditKey(this.#firstLink), reverse: true, limit: 2 * TRANSITIONS_MAX }
    const transitions: Transition[] = []
    let completeSinceMs = this.#completeSinceMs
    for await (const [, value] of store.scan('audit', range)) {
      const link = readLinkRow(value)
      if (!link.ok) {
        log.warn('unreadable audit link; older transitions are missing from the history', { reason: link.message })
        break
      }
      const { fact } = link.value
      completeSinceMs = Math.max(sinceMs, fact.atMs)
      if (fact.atMs < sinceMs || this.#isFull) break
      const transition = this.#transitionOf(fact)
      if (transition !== undefined && transitions.push(transition) === TRANSITIONS_MAX) break
    }
    return { transitions, completeSinceMs }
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
