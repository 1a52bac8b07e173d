/** Counts of a run. They show how much the checkers had to judge. */
import { CHECKERS, check, finalGaps } from './checkers.ts'
import { allOf, type History } from './history.ts'

type Counts = Readonly<Record<string, number>>

export interface Summary {
  readonly faults: Counts
  readonly writes: Counts
  readonly acknowledged: Counts
  readonly errors: Counts
  readonly readings: Counts
  /** By name and state. */
  readonly comparisons: Counts
  readonly alerts: Counts
  readonly allowedLosses: Counts
  /** Purged tombstones of each node at the end. */
  readonly purged: Counts
  readonly violations: Readonly<Record<string, readonly string[]>>
}

const EXAMPLES_MAX = 10

const count = (keys: readonly (string | undefined)[]): Counts => {
  const counts: Record<string, number> = {}
  for (const key of keys) if (key !== undefined) counts[key] = (counts[key] ?? 0) + 1
  return counts
}

export const summarize = (history: History): Summary => {
  const writes = allOf(history, 'write')
  const readings = allOf(history, 'reading')
  return {
    faults: count(allOf(history, 'fault').map(({ name }) => name)),
    writes: count(writes.map(({ outcome }) => outcome)),
    acknowledged: count(writes.map(({ outcome, action }) => (outcome === 'acknowledged' ? action : undefined))),
    errors: count(writes.map(({ error }) => error)),
    readings: count(readings.map(({ healthy }) => (healthy ? 'healthy' : 'not healthy'))),
    comparisons: count(allOf(history, 'comparison').map(({ name, state }) => `${name} ${state}`)),
    alerts: count(allOf(history, 'alerts').flatMap(({ types }) => types)),
    allowedLosses: count(finalGaps(history).map(({ excuse }) => excuse)),
    purged: Object.fromEntries(allOf(history, 'purged').map(({ node, tombstones }) => [node, tombstones])),
    violations: check(history),
  }
}

const countsText = (counts: Counts): string =>
  Object.entries(counts)
    .map(([name, number]) => `${name} ${number}`)
    .join(', ') || 'none'

export const summaryText = (summary: Summary): string =>
  [
    `faults: ${countsText(summary.faults)}`,
    `writes: ${countsText(summary.writes)}`,
    `acknowledged: ${countsText(summary.acknowledged)}`,
    `errors: ${countsText(summary.errors)}`,
    `readings: ${countsText(summary.readings)}`,
    `comparisons: ${countsText(summary.comparisons)}`,
    `alerts: ${countsText(summary.alerts)}`,
    `purged tombstones: ${countsText(summary.purged)}`,
    `allowed losses: ${countsText(summary.allowedLosses)}`,
    ...Object.keys(CHECKERS).flatMap((name) => {
      const found = summary.violations[name] ?? []
      return [`${name}: ${found.length}`, ...found.slice(0, EXAMPLES_MAX).map((text) => `  ${text}`)]
    }),
  ].join('\n')
