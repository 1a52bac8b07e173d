/** Orders the changes in audit chains by when they were made, and shows each once although all full nodes may have it (A3). */
import { type AuditFact, COPY, type LoggedChange, readLinkRow } from '@rollcall/core'
import { base16, DECISION_KINDS, WALL_MS_MAX } from '@rollcall/protocol'

interface Logged {
  readonly change: LoggedChange
  /** Equal for the records of one change at all nodes. */
  readonly key: string
}

/** A node that was away copies a change long after it was made. */
export const timeOfChange = ({ from, atMs, changedAtMs }: AuditFact): number =>
  from === COPY ? Math.min(atMs, changedAtMs) : atMs

export const loggedIn = (row: Uint8Array, node: LoggedChange['node']): Logged | undefined => {
  const link = readLinkRow(row)
  if (!link.ok || link.value.change === undefined) return undefined
  const { change, fact, number } = link.value
  // A peer could send a time that no date can hold.
  const atMs = Math.min(timeOfChange(fact), WALL_MS_MAX)
  // The subject of a decision is its id, which changes when a new cluster key signs it again.
  const subject = DECISION_KINDS.some((kind) => kind === fact.to) ? '' : fact.subject
  return {
    change: { ...change, atMs, changedAtMs: fact.changedAtMs, node, link: number, isCopy: fact.from === COPY },
    key: `${fact.to} ${subject} ${fact.changedAtMs}`,
  }
}

/** Where the original is missing, it takes the copies of one node. */
export const withoutRepeats = (all: readonly Logged[]): LoggedChange[] => {
  const originals = new Set(all.flatMap(({ change, key }) => (change.isCopy ? [] : key)))
  const copiers = new Map(all.toReversed().map(({ change, key }) => [key, change.node.id]))
  const shown = all.filter(
    ({ change, key }) => !change.isCopy || (!originals.has(key) && copiers.get(key) === change.node.id),
  )
  // Several nodes can carry one record over to a new cluster key, and a node then copies it from each.
  const idOf = ({ change: { isCopy, salt, name, detail }, key }: Logged, at: number): unknown =>
    isCopy ? `${key} ${base16(salt)} ${name} ${detail}` : at
  return [...new Map(shown.map((one, at) => [idOf(one, at), one.change])).values()]
}

/** Collects the newest changes of a chain that is read from its end. */
export class NewestRows {
  isCut = false
  readonly #kept: { readonly row: Uint8Array; readonly atMs: number }[] = []
  readonly #limit: number
  #room: number

  constructor(limit: number, bytesMax: number) {
    this.#limit = limit
    this.#room = bytesMax
  }

  get rows(): readonly Uint8Array[] {
    return this.#kept.map(({ row }) => row)
  }

  add(row: Uint8Array, atMs: number): void {
    this.#kept.splice(this.#kept.findLastIndex((one) => one.atMs >= atMs) + 1, 0, { row, atMs })
    this.#room -= row.length
    while (this.#kept.length > this.#limit || this.#room < 0) {
      this.#room += this.#kept.pop()?.row.length ?? 0
      this.isCut = true
    }
  }

  /** Returns true if no link that was written up to this time can be among the newest. */
  isCompleteAt(atMs: number): boolean {
    return this.isCut && atMs <= (this.#kept.at(-1)?.atMs ?? atMs)
  }
}
