/** Counts calls by time, service, tool and caller. Each node counts its own lines, and the one that was asked adds them up. */
import type { Count, Line, Summary } from './line.ts'

/** Of each list that a node sends. The counts of smaller groups can therefore be too low. */
const GROUPS_MAX = 200
const COUNTED_MAX = 50_000
const LISTS = ['times', 'services', 'tools', 'callers'] as const

export class Counter {
  readonly #lists = new Map(LISTS.map((list) => [list, new Map<string, Count>()]))

  addLine({ atMs, team, service, tool, subject, note, outcome }: Line, periodMs: number): void {
    const counts = { calls: 1, failed: Number(outcome !== undefined && outcome !== 'ok' && outcome !== 'resumable') }
    this.#add('times', { key: [String(atMs - (atMs % periodMs))], ...counts })
    this.#add('services', { key: [team, service], ...counts })
    this.#add('tools', { key: [team, service, tool], ...counts })
    this.#add('callers', { key: [subject, note], ...counts })
  }

  addSummary(summary: Summary): void {
    for (const list of LISTS) for (const count of summary[list]) this.#add(list, count)
  }

  /** The largest groups come first. */
  summary(): Summary {
    const largest = (list: keyof Summary): Count[] =>
      [...(this.#lists.get(list)?.values() ?? [])].sort((one, other) => other.calls - one.calls).slice(0, GROUPS_MAX)
    return {
      times: largest('times'),
      services: largest('services'),
      tools: largest('tools'),
      callers: largest('callers'),
    }
  }

  #add(list: keyof Summary, { key, calls, failed }: Count): void {
    const counts = this.#lists.get(list)
    const known = counts?.get(key.join('\n'))
    if (known !== undefined) Object.assign(known, { calls: known.calls + calls, failed: known.failed + failed })
    else if (counts !== undefined && counts.size < COUNTED_MAX) counts.set(key.join('\n'), { key, calls, failed })
  }
}
