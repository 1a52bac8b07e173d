/** Compares the CPU time of the same work on a small and a large node. They take turns, because the speed of a machine drifts. */
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { CommandProcess } from './load/command-process.ts'
import type { LoadDone, Work } from './load/rivals/lane.ts'
import type { LoadCommand } from './load/rivals.ts'
import { ROLLCALL, rollcallAt } from './rivals/programs.ts'
import { Server } from './rivals/server.ts'

const ROUNDS = 8
const SECONDS_MAX = 900
/** A socket carries at most 256 agents. */
const SOCKETS = 400

/** All messages are signed minutes before the last is sent, and no agent may fall silent meanwhile. */
const PATIENT = [
  'heartbeat.interval_seconds=1200',
  'heartbeat.max_clock_skew_seconds=900',
  'heartbeat.inactive_threshold_seconds=6000',
  'limits.socket_idle_seconds=7200',
].flatMap((setting) => ['--set', setting])

interface Subject {
  readonly server: Server
  readonly agents: number
}

/** Returns the microseconds for each message at each node. `before` says how many are sent before the measured `count`. */
const measure = async (subjects: readonly Subject[], work: Work, count: number, before: (agents: number) => number) => {
  const clients = subjects.map(() => new CommandProcess<LoadCommand>(new URL('./load/rivals.ts', import.meta.url)))
  const send = async (at: number, messagesMax: number): Promise<number> => {
    const { answered, failed } = await clients[at].do<LoadDone>({ type: 'run', seconds: SECONDS_MAX, messagesMax })
    if (failed > 0) throw new Error(`${work}: ${failed} messages failed with ${subjects[at].agents} agents`)
    return answered
  }
  try {
    for (const [at, { server, agents }] of subjects.entries()) {
      const target = { port: server.port, agents, connections: work === 'heartbeat' ? SOCKETS : 64 }
      await clients[at].do({ type: 'prepare', server: 'rollcall', work, target })
      await send(at, before(agents))
    }
    // Collections and compactions go on after a turn, so the CPU time between the turns counts too.
    const started = subjects.map(({ server }) => server.cpuSeconds())
    const answered = subjects.map(() => 0)
    for (let round = 0; round < ROUNDS; round++)
      for (const at of subjects.keys()) answered[at] += await send(at, count / ROUNDS)
    const micros = subjects.map(({ server }, at) => ((server.cpuSeconds() - started[at]) * 1e6) / answered[at])
    // Some lanes are ahead of others, so a few agents are left.
    if (work === 'register') for (const at of subjects.keys()) await send(at, count)
    return micros
  } finally {
    for (const client of clients) await client.end()
  }
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const [small, large] = quick ? [2_000, 20_000] : [10_000, 100_000]
  const { command, ...program } = rollcallAt(process.execPath, ROLLCALL)
  const patient = (place) => ({ ...command(place), args: [...command(place).args, ...PATIENT] })
  const subjects: Subject[] = []
  try {
    // The small one comes last, or its connections would be idle for minutes.
    for (const agents of [large, small]) {
      const server = await Server.of({ ...program, command: patient })
      subjects.push({ server, agents })
      server.start()
      await until(30_000, 'the node', () => program.isReady(server.port))
    }
    const figures: Figure[] = []
    for (const [name, work, count, before] of [
      ['registration', 'register', 0.2 * small, (agents) => agents - 0.2 * small],
      ['heartbeat', 'heartbeat', 3.2 * small, (agents) => agents + 0.5 * small],
      ['look-up', 'look-up', 10 * small, () => 2 * small],
    ] as const) {
      say(`${name}s`)
      const [many, few] = await measure(subjects, work, count, before)
      figures.push(
        { what: `CPU time of a ${name} with ${small} agents`, value: few, unit: 'µs' },
        { what: `… with ${large}`, value: many, unit: 'µs' },
        { what: '… growth', value: 100 * (many / few - 1), unit: '%', goal: { is: 'at most', value: 25 } },
      )
    }
    return figures
  } finally {
    for (const { server } of subjects) await server.remove()
  }
}

export const growth: Bench = {
  name: 'growth',
  what: 'CPU time of a registration, a heartbeat and a look-up, with 10 000 and 100 000 agents',
  run,
}
