/**
 * Runs five real nodes under seeded faults and checks the history (docs/evidence.md).
 *
 *   npm run nemesis -- --seed 1 --minutes 20
 *       --faults halves,wipe     only these faults
 *       --out FOLDER             empty folder for history, summary and logs; default: a new one in .data/nemesis
 *       --check HISTORY          checks a recorded history again
 *
 * Without `--minutes`, each fault happens once and briefly. The exit code is 1 after a violation and 2 if the run cannot start.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseOptions } from '../../scripts/options.ts'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { FAULTS } from './faults.ts'
import { type History, nowMs, Recorder } from './history.ts'
import { obstacle, PRIVATE } from './network.ts'
import { run } from './run.ts'
import { type Summary, summarize, summaryText } from './summary.ts'

const print = (text: string): void => void process.stdout.write(`${text}\n`)

const refuse = (reason: string): number => {
  process.stderr.write(`nemesis: ${reason}\n`)
  return 2
}

const conclude = (summary: Summary): number => {
  print(summaryText(summary))
  return Object.keys(summary.violations).length === 0 ? 0 : 1
}

const readHistory = (file: string): History =>
  readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))

/** Runs this program again in private namespaces. */
const isolate = async (): Promise<number> => {
  const reason = obstacle()
  if (reason !== undefined) return refuse(reason)
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1), '--isolated']
  const child = spawn('unshare', [...PRIVATE, ...program], { stdio: 'inherit' })
  killWithThisProcess(child)
  await once(child, 'exit')
  return child.exitCode ?? 1
}

const main = async (): Promise<number> => {
  const text = { type: 'string' } as const
  const { values } = parseOptions({
    options: { seed: text, minutes: text, faults: text, out: text, check: text, isolated: { type: 'boolean' } },
  })
  if (values.check !== undefined) return conclude(summarize(readHistory(values.check)))
  const { seed = '1' } = values
  const minutes = values.minutes === undefined ? undefined : Number(values.minutes)
  if (minutes !== undefined && !(minutes > 0)) return refuse(`expected minutes above 0, got ${values.minutes}`)
  const known = Object.keys(FAULTS)
  const faults = values.faults?.split(',') ?? known
  const unknown = faults.find((name) => !known.includes(name))
  if (unknown !== undefined) return refuse(`expected faults among ${known.join(', ')}, got ${unknown}`)
  if (!values.isolated) return isolate()

  const folder = resolve(values.out ?? `.data/nemesis/seed-${seed}-${Date.now()}`)
  mkdirSync(folder, { recursive: true })
  if (readdirSync(folder).length > 0) return refuse(`expected an empty folder, but ${folder} has files`)
  const recorder = new Recorder(join(folder, 'history.jsonl'))
  const say = (what: string): void => print(`${(nowMs() / 1_000).toFixed(0).padStart(5)} s  ${what}`)
  print(`seed ${seed}, started ${new Date(performance.timeOrigin).toISOString()}, history and logs in ${folder}`)
  // A history without an end is a violation, so a failed run is still summarized and cannot pass.
  await run({ seed, minutes, faults, folder, recorder, say }).catch((error) => say(`the run failed: ${error.stack}`))
  const summary = summarize(recorder.history)
  writeFileSync(join(folder, 'summary.json'), `${JSON.stringify(summary, null, 2)}\n`)
  say('done')
  return conclude(summary)
}

// Nodes of a run that failed to start would keep this process alive.
process.exit(await main())
