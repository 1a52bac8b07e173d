/** Measures the filter of a large registry that changes all the time, without a node: the terms are made up. */
import { SystemClock } from '@rollcall/node'
import { CountingMetrics } from '@rollcall/testkit'
import { LinesLog } from '../../packages/node/gateway/test/support/harness.ts'
import { Filters } from '../../packages/registry/runtime/src/search/filters.ts'
import type { Figure } from './bench.ts'

/** An id, a name and a rare word for each of a million entities. */
const TERMS = 3_000_000
/** Those of 100 registrations per second between two requests of a link. */
const NEW_TERMS = 900
const CHANGE_BYTES = 5

const cpuMs = async (work: () => unknown): Promise<number> => {
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1000
}

export const largeFilterFigures = async (quick: boolean): Promise<Figure[]> => {
  const termCount = quick ? TERMS / 5 : TERMS
  const termOf = (number: number): string => `zns:${String(number).padStart(32, '0')}`
  function* terms(): Generator<string> {
    for (let number = 0; number < termCount; number += 1) yield termOf(number)
  }
  const ports = { clock: new SystemClock(), log: new LinesLog(), metrics: new CountingMetrics() }
  const projection = { isBuilt: true, termCount, terms }
  const filters = new Filters({ ...ports, projection, falsePositiveRate: 0.01, run: 'bench' })
  const rebuildMs = await cpuMs(() => filters.rebuild())
  let read = filters.read([])
  const readChanges = (round: number): void => {
    for (let i = 0; i < NEW_TERMS; i += 1) filters.add(termOf(termCount + round * NEW_TERMS + i))
    read = filters.read([read?.version ?? ''])
  }
  const rounds = 10
  const changesMs = await cpuMs(() => Array.from({ length: rounds }, (_, round) => readChanges(round)))
  return [
    { what: `filter of ${termCount.toLocaleString('en')} terms`, value: read?.bytes.length ?? 0, unit: 'bytes' },
    { what: '  CPU time of a rebuild', value: rebuildMs, unit: 'ms' },
    {
      what: `  changes for ${NEW_TERMS} new terms`,
      value: (read?.changes?.positions.length ?? 0) * CHANGE_BYTES,
      unit: 'bytes',
    },
    { what: '  CPU time to add and find them', value: changesMs / rounds, unit: 'ms' },
  ]
}
