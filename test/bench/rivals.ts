/**
 * Compares one rollcall node with other registries: the same agents, texts, connections and concurrency. CPU time per operation
 * is the steadiest figure, because the load generator and other programs share the cores with the server.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { CommandProcess } from './load/command-process.ts'
import { isDoneOnce, type LoadDone, type LoadTarget, WORKS, type Work } from './load/rivals/lane.ts'
import type { LoadCommand, LoadPrepared, ServerName } from './load/rivals.ts'
import { besideRivals, type Row } from './ratios.ts'
import { PROGRAMS, type Program } from './rivals/programs.ts'
import { Server } from './rivals/server.ts'
import { measureTunnels } from './rivals/tunnels.ts'

const ROUNDS = 3
const CONNECTIONS = 64
/** Time for work that all agents must do. */
const ONCE_SECONDS_MAX = 600
const START_POLL_MS = 20
const START_MS_MAX = 60_000
const LOAD = new URL('./load/rivals.ts', import.meta.url)

interface Run extends BenchOptions {
  readonly name: ServerName
  readonly server: Server
  readonly target: LoadTarget
}

const NAMES: Readonly<Record<Work, string>> = {
  register: 'registrations',
  activate: 'first heartbeats',
  heartbeat: 'heartbeats',
  'look-up': 'look-ups by id',
  tag: 'searches by tag',
  word: 'searches by word',
}

/** Returns no rows if the server has no such function. */
const measure = async ({ name, server, target, quick, say }: Run, work: Work): Promise<Row[]> => {
  const seconds = quick ? 2 : 8
  const client = new CommandProcess<LoadCommand>(LOAD)
  try {
    const prepared = await client.do<LoadPrepared>({ type: 'prepare', server: name, work, target })
    if (!prepared.isPossible) return []
    // Servers on V8 and the JVM are slower until their code is compiled. Work that is done once must last for the measurement.
    const limit = isDoneOnce(work) ? { messagesMax: target.agents / 5 } : {}
    await client.do<LoadDone>({ type: 'run', seconds: seconds / 4, ...limit })
    const before = server.cpuSeconds()
    const done = await client.do<LoadDone>({ type: 'run', seconds: isDoneOnce(work) ? ONCE_SECONDS_MAX : seconds })
    const cpuSeconds = server.cpuSeconds() - before
    const [perSecond, micros] = [done.answered / done.seconds, (cpuSeconds * 1e6) / done.answered]
    say(`${name}: ${perSecond.toFixed(0)} ${NAMES[work]}/s, ${micros.toFixed(0)} µs of CPU time each`)
    const failed: Row = { what: `${NAMES[work]}, failed or rejected`, value: done.failed, unit: '' }
    return [
      { what: NAMES[work], value: perSecond, unit: '/s' },
      { what: `${NAMES[work]}, CPU time each`, value: micros, unit: 'µs' },
      ...(done.failed > 0 ? [failed] : []),
    ]
  } finally {
    await client.end()
  }
}

const memory = ({ server }: Run, what: string): Row => ({ what, value: server.residentBytes() / 2 ** 20, unit: 'MiB' })

/** Returns the seconds until the server finds an agent. `until` would ask too rarely for that. */
const timeStart = async ({ name, server, target }: Run, finds: NonNullable<Program['finds']>): Promise<number> => {
  const startedMs = performance.now()
  server.start()
  while (!(await finds(server.port, target.agents - 1).catch(() => false))) {
    if (performance.now() - startedMs > START_MS_MAX)
      throw new Error(`${name} does not find its agents after a restart`)
    await pause(START_POLL_MS)
  }
  return (performance.now() - startedMs) / 1_000
}

const measureAll = async (run: Run, { isReady, finds }: Program): Promise<Row[]> => {
  const { server } = run
  const rows: Row[] = []
  server.start()
  await until(30_000, `${run.name} ready`, () => isReady(server.port))
  for (const work of WORKS) rows.push(...(await measure(run, work)))
  rows.push(memory(run, 'memory'))
  if (finds === undefined) return rows
  await server.stop()
  rows.push({ what: 'start', value: await timeStart(run, finds), unit: 's' })
  rows.push({ what: 'start, CPU time', value: server.cpuSeconds(), unit: 's' })
  return [...rows, memory(run, 'memory after the start')]
}

/** Runs all work on a new server. Returns no rows if it is not installed or fails: other results are still useful. */
export const measureProgram = async (program: Program, options: BenchOptions): Promise<Row[]> => {
  const server = await Server.of(program)
  if (server === undefined) {
    options.say(`${program.name}: skipped, not installed`)
    return []
  }
  try {
    const target = { port: server.place.ports[0], agents: options.quick ? 1_000 : 10_000, connections: CONNECTIONS }
    return await measureAll({ ...options, name: program.name, server, target }, program)
  } catch (error) {
    options.say(`${program.name}: failed: ${String(error)}`)
    return []
  } finally {
    await server.remove()
  }
}

const measureRound = async (options: BenchOptions): Promise<ReadonlyMap<string, readonly Row[]>> => {
  const results = new Map<string, readonly Row[]>()
  for (const program of PROGRAMS) results.set(program.name, await measureProgram(program, options))
  try {
    for (const [name, rows] of await measureTunnels(options)) results.set(name, [...(results.get(name) ?? []), ...rows])
  } catch (error) {
    options.say(`tunnels: failed: ${String(error)}`)
  }
  return results
}

const run = async (options: BenchOptions): Promise<readonly Figure[]> => {
  const rounds = []
  while (rounds.length < (options.quick ? 1 : ROUNDS)) rounds.push(await measureRound(options))
  return besideRivals(rounds)
}

export const rivals: Bench = {
  name: 'rivals',
  what: 'one rollcall node compared with other registries and a tunnel; above 1, rollcall is better',
  run,
}
