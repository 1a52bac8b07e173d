/**
 * Shows changes in the cost of reads that are too small for `against`. CPU time differs by several percent even between two processes
 * of one program, so this counts instructions with valgrind instead. `instructions .` compares the checkout with itself, which shows
 * the noise that is left.
 *
 * It sees neither the kernel nor the waits for memory, and it leaves out rare work such as a garbage collection. So confirm
 * the sum of several gains with `against`.
 */
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { until } from '../e2e/support/wait.ts'
import { withBothBundles } from './bundles.ts'
import { runLanes } from './load/rivals/lane.ts'
import { rollcall } from './load/rivals/rollcall.ts'
import { rollcallAt } from './rivals/programs.ts'
import { Server } from './rivals/server.ts'

const exec = promisify(execFile)

const READS = { 'look-up': 'look-ups by id', tag: 'searches by tag' }
const AGENTS = 100
const WARMING_REQUESTS = 15_000
const SAMPLES = 50
const CALLGRIND = ['--tool=callgrind', '--instr-atstart=no', '--callgrind-out-file=counts']
/** Timers go by the clock, so their share would grow as much as valgrind slows the node down. The order of these two matters. */
const WITHOUT_TIMERS = ['--toggle-collect=node::Environment::RunTimers*', '--collect-atstart=yes']
/** Makes V8 compile and collect garbage at the same points of the work in each process, and lay out its tables alike. */
const SAME_CODE = ['--single-threaded', '--hash-seed=1', '--min-semi-space-size=16', '--no-incremental-marking']

/** One connection, because the number of requests that a node takes at once would depend on the speed of the machine. */
const lanesAt = ({ port }, work) => rollcall.lanes(work, { port, agents: AGENTS, connections: 1 })

const send = async (lanes, count = AGENTS) => {
  const { answered } = await runLanes(lanes, 600, count)
  if (answered < count) throw new Error(`${count - answered} of ${count} requests have failed`)
}

/** Returns the instructions of one request of each kind. All samples make the same requests, so the least has the least other work. */
const countAt = async (server) => {
  const tell = (...words) => exec('vgdb', [`--pid=${server.pid}`, ...words])
  let dumps = 0
  const sinceLastDump = async () => {
    await tell('dump')
    return Number(/^totals: (\d+)/m.exec(readFileSync(join(server.place.folder, `counts.${++dumps}`), 'utf8'))[1])
  }
  await send(await lanesAt(server, 'register'))
  const counts = []
  for (const work of Object.keys(READS)) {
    await send(await lanesAt(server, 'activate'))
    const lanes = await lanesAt(server, work)
    await send(lanes, WARMING_REQUESTS)
    await send(await lanesAt(server, 'activate'))
    await tell('instrumentation', 'on')
    const samples = []
    while (samples.length < SAMPLES) {
      await send(lanes)
      samples.push((await sinceLastDump()) / AGENTS)
    }
    await tell('instrumentation', 'off')
    counts.push(Math.min(...samples))
  }
  return counts
}

const countOf = async (command) => {
  const program = rollcallAt('valgrind', ...CALLGRIND, ...WITHOUT_TIMERS, process.execPath, ...SAME_CODE, command)
  const server = await Server.of(program)
  try {
    server.start()
    await until(300_000, 'the node', () => program.isReady(server.port))
    return await countAt(server)
  } finally {
    await server.remove()
  }
}

const run = async ({ argument }) => {
  await exec('valgrind', ['--version']).catch(() => Promise.reject(new Error('this benchmark needs valgrind')))
  const [theirs, ours] = await withBothBundles(argument, (...commands) => Promise.all(commands.map(countOf)))
  return Object.values(READS).flatMap((what, at) => [
    { what: `${what}, instructions each`, value: ours[at], unit: '' },
    { what: `… change since ${argument}`, value: 100 * (ours[at] / theirs[at] - 1), unit: '%' },
  ])
}

export const instructions = {
  name: 'instructions',
  argument: 'VERSION',
  what: 'instructions of a read, counted by valgrind, beside a release or commit',
  run,
}
