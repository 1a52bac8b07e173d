/** Counts calls by time, service, tool, caller and instance. Each node counts its own lines, and the one that was asked adds them up. */
import { createHash } from 'node:crypto'
import { foldText } from '@rollcall/protocol'
import { kindOfOutcome } from '@rollcall/utils'
import type { Count, Line, Summary } from './line.ts'

/** Of each list that a node sends. The counts of smaller groups can therefore be too low. */
const GROUPS_MAX = 200
const COUNTED_MAX = 50_000
const LISTS = ['times', 'services', 'tools', 'callers', 'instances'] as const
type List = (typeof LISTS)[number]

/** Short, so that those of all services fit into the answer of a peer. */
export const serviceHash = ([team = '', name = '']: readonly string[]): string =>
  createHash('sha256')
    .update(`${team}/${foldText(name)}`)
    .digest('base64url')
    .slice(0, 8)

export class Counter {
  readonly #lists = new Map(LISTS.map((list) => [list, new Map<string, Count>()]))
  readonly #called = new Set<string>()

  addLine(
    { atMs, team, service, tool, subject, note, outcome = 'unfinished', instance, durationMs }: Line,
    periodMs: number,
  ): void {
    const kind = kindOfOutcome(outcome)
    const counts = { calls: 1, failed: Number(kind === 'failed'), refused: Number(kind === 'refused') }
    this.#add('times', { key: [String(atMs - (atMs % periodMs))], ...counts })
    this.#add('services', { key: [team, service], ...counts })
    this.#add('tools', { key: [team, service, tool], ...counts })
    this.#add('callers', { key: [subject, note], ...counts })
    // A task that is still open has no duration, and would lower the mean.
    if (instance === undefined || durationMs === undefined) return
    const time = { totalMs: durationMs, maxMs: durationMs }
    this.#add('instances', { key: [team, service, instance.id, instance.name], ...counts, time })
  }

  addSummary(summary: Summary): void {
    for (const list of LISTS) for (const count of summary[list] ?? []) this.#add(list, count)
    for (const hash of summary.called ?? []) this.#called.add(hash)
  }

  /** The largest groups come first. */
  summary(): Required<Summary> {
    for (const { key } of this.#lists.get('services')?.values() ?? []) this.#called.add(serviceHash(key))
    const largest = (list: List): Count[] =>
      [...(this.#lists.get(list)?.values() ?? [])].sort((one, other) => other.calls - one.calls).slice(0, GROUPS_MAX)
    return {
      times: largest('times'),
      services: largest('services'),
      tools: largest('tools'),
      callers: largest('callers'),
      instances: largest('instances'),
      called: [...this.#called],
    }
  }

  #add(list: List, { key, calls, failed, refused, time }: Count): void {
    const counts = this.#lists.get(list)
    const known = counts?.get(key.join('\n'))
    if (known !== undefined)
      Object.assign(known, {
        calls: known.calls + calls,
        failed: known.failed + failed,
        refused: known.refused + refused,
      })
    else if (counts !== undefined && counts.size < COUNTED_MAX)
      counts.set(key.join('\n'), { key, calls, failed, refused, ...(time && { time }) })
    if (known?.time && time)
      known.time = { totalMs: known.time.totalMs + time.totalMs, maxMs: Math.max(known.time.maxMs, time.maxMs) }
  }
}
