/**
 * Shows small changes of the CPU time of reads. Two kinds of noise hide them in `against`: the machine changes its speed, and V8
 * compiles each process a little differently. So several processes of each version take turns of a few milliseconds, and each turn
 * counts relative to the others of its cycle. `bursts .` compares the checkout with itself, which shows the noise that is left.
 *
 * It takes medians, so it does not see rare work such as a full garbage collection. `against` does.
 */
import { until } from '../e2e/support/wait.ts'
import { withBothBundles } from './bundles.ts'
import { runLanes } from './load/rivals/lane.ts'
import { rollcall } from './load/rivals/rollcall.ts'
import { median } from './ratios.ts'
import { rollcallAt } from './rivals/programs.ts'
import { Server } from './rivals/server.ts'

const PROCESSES = 5
const BURST = 64
const WARMING_CYCLES = 200
const READS = { 'look-up': 'look-ups by id', tag: 'searches by tag' }

const mean = (values) => values.reduce((sum, value) => sum + value, 0) / values.length
const varianceOfMean = (values) => mean(values.map((value) => (value - mean(values)) ** 2)) / (values.length - 1)
const lanesAt = ({ port }, work) => rollcall.lanes(work, { port, agents: 1_000, connections: 16 })

/** Returns the CPU time of one request at each server. */
const cycle = async (servers, lanes) => {
  const micros = []
  for (const [at, server] of servers.entries()) {
    const before = server.cpuMicros()
    const { answered } = await runLanes(lanes[at], 60, BURST)
    if (answered < BURST) throw new Error('a request has failed')
    // The kernel adds the time of a thread when it stops running.
    await new Promise((resolve) => setTimeout(resolve, 2))
    micros.push((server.cpuMicros() - before) / BURST)
  }
  if (micros.every((value) => value === 0)) throw new Error('this kernel reports no CPU time in /proc/PID/schedstat')
  return micros
}

/** The servers of the checkout are those with an odd index. The spread is two standard errors, taken over the processes. */
const measure = async (servers, work, count) => {
  const lanes = await Promise.all(servers.map((server) => lanesAt(server, work)))
  const cycles = []
  while (cycles.length < WARMING_CYCLES + count) cycles.push(await cycle(servers, lanes))
  cycles.splice(0, WARMING_CYCLES)
  const logs = servers.map((_, at) => median(cycles.map((micros) => Math.log(micros[at]) - mean(micros.map(Math.log)))))
  const [theirs, ours] = [0, 1].map((side) => logs.filter((_, at) => at % 2 === side))
  const [gain, error] = [mean(theirs) - mean(ours), 2 * Math.sqrt(varianceOfMean(ours) + varianceOfMean(theirs))]
  const verdict = Math.abs(gain) <= error ? 'no difference seen' : gain > 0 ? 'better' : 'worse'
  return {
    what: `${READS[work]}, CPU time each`,
    value: median(cycles.flatMap((micros) => micros.filter((_, at) => at % 2 === 1))),
    unit: 'µs',
    ratio: Math.exp(gain),
    spread: { least: Math.exp(gain - error), most: Math.exp(gain + error), verdict },
  }
}

const run = ({ argument, quick }) =>
  withBothBundles(argument, async (...commands) => {
    const [servers, figures] = [[], []]
    try {
      while (servers.length < 2 * PROCESSES) {
        const program = rollcallAt(process.execPath, commands[servers.length % 2])
        const server = await Server.of(program)
        servers.push(server)
        server.start()
        await until(30_000, 'the node', () => program.isReady(server.port))
        await runLanes(await lanesAt(server, 'register'), 600)
      }
      for (const work of Object.keys(READS)) {
        for (const server of servers) await runLanes(await lanesAt(server, 'activate'), 600)
        figures.push(await measure(servers, work, quick ? 50 : 250))
      }
      return figures
    } finally {
      await Promise.all(servers.map((server) => server.remove()))
    }
  })

export const bursts = {
  name: 'bursts',
  argument: 'VERSION',
  what: 'CPU time of reads beside a release or commit, to about a percent; above 1, the checkout is better',
  run,
}
