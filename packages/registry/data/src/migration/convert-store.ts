/** Converts the rows of store format 1 to those of the current format, one page at a time. */
import {
  type InheritedRow,
  putBeat,
  putEntry,
  putInherited,
  putKeepsUntil,
  readBeatRow,
  readClockRow,
  readEntryRow,
  StoreError,
  type StoreOp,
} from '@rollcall/core'
import { encode, entryDelta, fromUtf8, type Result, utf8 } from '@rollcall/protocol'
import { FORMAT_KEY, type RawRow, STORE_FORMAT, type StoreView } from '@rollcall/store-level'
import { type ClaimTimes, ContestedClaims } from './contested-claims.ts'
import { ANCHOR_KEY, auditRows } from './convert-audit.ts'
import { type Converted, convertEntry } from './convert-entry.ts'
import {
  isOldEntry,
  type OldEntry,
  type OldRecord,
  readOldBeat,
  readOldEntry,
  readOldMember,
  readOldPresence,
} from './format1-rows.ts'

/** Data that stays on this node. `id` is that of an entity or developer, or `audit`. */
export interface InheritedItem {
  readonly id: string
  readonly reason: string
}

/** Row with the format that a store had before its first migration. A node of format 1 may still lack its cluster. */
export const ORIGIN_KEY: Uint8Array = utf8('migrated_from')

/** Returns the rows that mark a store as migrated. @param origin its row `ORIGIN_KEY`, if it has one. */
export const migrationMarks = (from: number, origin?: Uint8Array): readonly RawRow[] => [
  ['meta', ORIGIN_KEY, origin ?? utf8(String(from))],
  ['meta', FORMAT_KEY, utf8(String(STORE_FORMAT))],
]

export class StoreConversion {
  entries = 0
  readonly #view: StoreView
  readonly #report: (item: InheritedItem) => void
  readonly #claims = new ContestedClaims()
  #stoppedAtMs = 0
  /** Time of the latest registration of an entity. */
  #registeredAtMs = 0

  constructor(view: StoreView, report: (item: InheritedItem) => void) {
    this.#view = view
    this.#report = report
  }

  /**
   * Yields the converted rows. A later row replaces an earlier one with its key.
   * @throws StoreError `corrupt` if a row is unreadable.
   */
  async *pages(): AsyncGenerator<readonly RawRow[]> {
    const view = this.#view
    const clock = await view.get('meta', utf8('clock'))
    if (clock !== undefined) this.#stoppedAtMs = required('clock', readClockRow(clock))
    for await (const page of view.pages('entry')) yield await this.#entryRows(page)
    yield* this.#correctedRows()
    for await (const page of view.pages('member')) yield page.map(memberRow)
    yield* view.pages('decision')
    const reason = (links: number): string =>
      `a release that could not read this store wrote ${links} links over the oldest ones; the chain now starts after them`
    yield* auditRows(view, (links) => this.#report({ id: 'audit', reason: reason(links) }))
    for await (const page of view.pages('meta')) yield page.filter(([, key]) => fromUtf8(key) !== ANCHOR_KEY)
    yield migrationMarks(1)
  }

  async #entryRows(page: readonly RawRow[]): Promise<readonly RawRow[]> {
    const keys = page.map(([, key]) => key)
    const [presences, beats] = await Promise.all([
      this.#view.getMany('presence', keys),
      this.#view.getMany('beat', keys),
    ])
    this.entries += page.length
    return page.flatMap((row, index): RawRow[] => {
      const [, key, value] = row
      const beat = beats[index]
      if (isOldEntry(value)) return rowsOf(this.#convert(oldEntry(key, value), value, presences[index], beat))
      // The release of format 2 wrote this entry.
      required(key, readEntryRow(value))
      return beat !== undefined && readBeatRow(beat).ok ? [row, ['beat', key, beat]] : [row]
    })
  }

  #convert(old: OldEntry, original: Uint8Array, presence?: Uint8Array, beat?: Uint8Array): StoreOp[] {
    const { entry, inherited, overlay } = convertEntry(old, this.#stoppedAtMs)
    const ops: StoreOp[] = inherited === undefined ? [] : [putInherited(old.id, inherited, original)]
    if (inherited?.reason !== undefined) this.#report({ id: old.id, reason: inherited.reason })
    if (entry === undefined) return ops
    ops.push(putEntry(entryDelta(entry)))
    if (overlay === undefined || (old.kind !== 'record' && old.kind !== 'developer')) return ops
    this.#claims.add(old, entry, overlay, inherited?.overlay !== undefined)
    if (old.kind === 'developer') return ops
    // Another node may hold the entity without the heartbeat that this one knows.
    this.#registeredAtMs = Math.max(this.#registeredAtMs, overlay.registeredAtMs)
    const beatRow = convertBeat(old, presence, beat)
    return beatRow === undefined ? ops : [...ops, beatRow]
  }

  /** Yields the inherited rows that depend on other entries. */
  async *#correctedRows(): AsyncGenerator<readonly RawRow[]> {
    for (const [id, times] of this.#claims.corrections()) {
      const original = (await this.#view.get('entry', utf8(id))) ?? new Uint8Array()
      const converted = convertEntry(oldEntry(id, original), this.#stoppedAtMs)
      this.#report({ id, reason: CONTESTED })
      yield rowsOf([putInherited(id, withClaimTimes(converted, times), original)])
    }
    if (this.#registeredAtMs > 0) yield rowsOf([putKeepsUntil(this.#registeredAtMs)])
  }
}

const CONTESTED = 'contested name, whose holder by the signed times would be another'

const withClaimTimes = ({ inherited, overlay }: Converted, times: ClaimTimes): InheritedRow => {
  const reason = inherited?.reason === undefined ? CONTESTED : `${inherited.reason}; ${CONTESTED}`
  if (overlay === undefined) return { ...inherited, reason }
  const { claim, binding } = overlay
  const claims = {
    ...(claim && { claim: { ...claim, claimMs: times.claim ?? claim.claimMs } }),
    ...(binding && { binding: { ...binding, claimMs: times.binding ?? binding.claimMs } }),
  }
  return { ...inherited, reason, overlay: { ...overlay, ...claims } }
}

/** Keeps the later of the announced beat and the one that this node accepted last. */
const convertBeat = ({ id, birth }: OldRecord, presenceRow?: Uint8Array, beatRow?: Uint8Array): StoreOp | undefined => {
  const stored = presenceRow && required(id, readOldPresence(presenceRow))
  const presence = stored?.birth.wallMs === birth.wallMs ? stored : undefined
  const accepted = beatRow && required(id, readOldBeat(beatRow))
  const gossiped = accepted && accepted.timeMs > (presence?.beat.timeMs ?? -1) ? accepted : presence?.beat
  if (gossiped === undefined) return undefined
  const silenceMs = presence?.isActive === false ? presence.beat.timeMs : -1
  return putBeat(id, { gossiped, home: gossiped.node ?? presence?.attendant, silenceMs })
}

/** Drops the audit head, which the member had not signed. */
const memberRow = (row: RawRow): RawRow => {
  const silentMs = readOldMember(row[2])
  return silentMs.ok ? ['member', row[1], encode([silentMs.value, null])] : row
}

const oldEntry = (key: Uint8Array | string, value: Uint8Array): OldEntry => required(key, readOldEntry(value))

const rowsOf = (ops: readonly StoreOp[]): RawRow[] =>
  ops.flatMap((op): RawRow[] => (op.kind === 'put' ? [[op.table, op.key, op.value]] : []))

const required = <T>(key: Uint8Array | string, result: Result<T>): T => {
  if (result.ok) return result.value
  const name = JSON.stringify(typeof key === 'string' ? key : (fromUtf8(key) ?? ''))
  throw new StoreError('corrupt', `the row ${name} is unreadable: ${result.message}`)
}
