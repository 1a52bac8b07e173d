/**
 * Benchmarks on real node processes.
 *
 *   npm run bench -- NAME…       runs benchmarks one after the other
 *   npm run bench -- --list      lists all benchmarks
 *       --json                   prints the results as JSON
 *       --quick                  runs a fifth of the work
 *
 * Machines differ and are noisy, so each benchmark also measures a baseline in the same run and reports the ratio. The load
 * generator is a separate process that shares the cores with the node. Missed goals do not fail the run.
 */

import { availableParallelism, cpus, loadavg } from 'node:os'
import { parseOptions } from '../../scripts/options.ts'
import { against } from './against.ts'
import { type Bench, type Figure, isReached } from './bench.ts'
import { calls } from './calls.ts'
import { crowd } from './crowd.ts'
import { day } from './day.ts'
import { dns } from './dns.ts'
import { failover } from './failover.ts'
import { findModel } from './find-model.ts'
import { findQuality, findTools } from './find-tools.ts'
import { instructions } from './instructions.ts'
import { lookup } from './lookup.ts'
import { million } from './million.ts'
import { overload } from './overload.ts'
import { propagation } from './propagation.ts'
import { renewals } from './renewals.ts'
import { rivals } from './rivals.ts'
import { scale } from './scale.ts'
import { sweep } from './sweep.ts'

const BENCHES: readonly Bench[] = [
  overload,
  propagation,
  renewals,
  rivals,
  against,
  instructions,
  sweep,
  scale,
  million,
  dns,
  lookup,
  day,
  crowd,
  failover,
  ...calls,
  findTools,
  findQuality,
  findModel,
]

const machine = () => ({
  cores: availableParallelism(),
  processor: cpus()[0]?.model ?? 'unknown',
  node: process.version,
  date: new Date().toISOString(),
  /** A value above the number of cores indicates a busy machine. */
  load_average: loadavg()[0] ?? 0,
})

const numberText = (value: number): string => {
  if (Number.isInteger(value) || Math.abs(value) >= 1_000) return Math.round(value).toLocaleString('en')
  return value.toPrecision(3)
}

const goalText = (figure: Figure): string => {
  const { goal, ratio, spread } = figure
  if (ratio !== undefined && spread !== undefined)
    return `${ratio.toFixed(2)} (${spread.least.toFixed(2)} to ${spread.most.toFixed(2)}): ${spread.verdict}`
  if (goal === undefined) return ''
  return `goal ${goal.is} ${numberText(goal.value)}: ${isReached(figure) ? 'reached' : 'not reached'}`
}

const table = (figures: readonly Figure[]): string => {
  const rows = figures.map((figure) => [figure.what, `${numberText(figure.value)} ${figure.unit}`, goalText(figure)])
  const width = (column: number): number => Math.max(...rows.map((row) => row[column]?.length ?? 0))
  return rows
    .map(([what = '', value = '', goal = '']) =>
      `  ${what.padEnd(width(0))}  ${value.padStart(width(1))}  ${goal}`.trimEnd(),
    )
    .join('\n')
}

const list = (): void => {
  for (const { name, argument = '', what } of BENCHES)
    process.stdout.write(`${`${name} ${argument}`.padEnd(22)} ${what}\n`)
}

/** Returns the benchmarks that the words name, each with its argument, or what is wrong. */
const chosenBy = ([name, ...rest]: readonly string[]): { bench: Bench; argument?: string | undefined }[] | string => {
  if (name === undefined) return []
  const bench = BENCHES.find((one) => one.name === name)
  if (bench === undefined) return `unknown benchmark: ${name}`
  const argument = bench.argument && rest.shift()
  if (bench.argument !== undefined && argument === undefined) return `${name} needs ${bench.argument}`
  const others = chosenBy(rest)
  return typeof others === 'string' ? others : [{ bench, argument }, ...others]
}

const main = async (args: readonly string[]): Promise<number> => {
  const { values, positionals } = parseOptions({
    args: [...args],
    allowPositionals: true,
    options: { list: { type: 'boolean' }, json: { type: 'boolean' }, quick: { type: 'boolean' } },
  })
  if (values.list) {
    list()
    return 0
  }
  const chosen = positionals.length === 0 ? 'missing benchmark name' : chosenBy(positionals)
  if (typeof chosen === 'string') {
    process.stderr.write(`${chosen}; available:\n`)
    list()
    return 2
  }
  const say = (text: string): void => void process.stderr.write(`${text}\n`)
  const results: object[] = []
  for (const { bench, argument } of chosen) {
    say(`${bench.name}: ${bench.what}`)
    const before = machine()
    const figures = await bench.run({ quick: values.quick ?? false, argument, say: (text) => say(`  … ${text}`) })
    results.push({ bench: bench.name, argument, quick: values.quick ?? false, machine: before, figures })
    if (values.json) continue
    const { cores, processor, node, date, load_average } = before
    const load = `load average ${load_average.toFixed(1)} before`
    process.stdout.write(
      `${[bench.name, argument ?? []].flat().join(' ')}, ${date.slice(0, 16)}Z, ${cores} × ${processor}, Node ${node}, ${load}\n`,
    )
    process.stdout.write(`${table(figures)}\n`)
  }
  if (values.json) process.stdout.write(`${JSON.stringify(results, null, 2)}\n`)
  return 0
}

process.exitCode = await main(process.argv.slice(2))
