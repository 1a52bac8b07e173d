/**
 * Compares one rollcall node with other registries: the same agents, texts, connections and concurrency. CPU time per operation
 * is the steadiest figure, because the load generator and other programs share the cores with the server.
 */
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { CommandProcess } from './load/command-process.ts'
import { isDoneOnce, type LoadTarget, WORKS, type Work } from './load/rivals/lane.ts'
import type { LoadCommand, LoadDone, LoadPrepared, ServerName } from './load/rivals.ts'
import { ratioOf } from './ratios.ts'
import { PROGRAMS, type Program } from './rivals/programs.ts'
import { Server } from './rivals/server.ts'

const CONNECTIONS = 64
/** Time for work that all agents must do. */
const ONCE_SECONDS_MAX = 600
const LOAD = new URL('./load/rivals.ts', import.meta.url)

/** Values that are better if they are higher have the unit /s. */
export interface Row {
  readonly what: string
  readonly value: number
  readonly unit: '/s' | 'µs' | 'MiB' | 's' | ''
}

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

const measureAll = async (run: Run, { isReady, finds }: Program): Promise<Row[]> => {
  const { server, target } = run
  const rows: Row[] = []
  server.start()
  await until(30_000, `${run.name} ready`, () => isReady(server.port))
  for (const work of WORKS) rows.push(...(await measure(run, work)))
  rows.push(memory(run, 'memory'))
  if (finds === undefined) return rows
  await server.stop()
  server.start()
  const { tookMs } = await until(60_000, `${run.name} ready again`, () => finds(server.port, target.agents - 1))
  rows.push({ what: 'start', value: tookMs / 1_000, unit: 's' })
  rows.push({ what: 'start, CPU time', value: server.cpuSeconds(), unit: 's' })
  return [...rows, memory(run, 'memory after the start')]
}

/** Returns the figures of all servers, row by row. */
const figuresOf = (results: ReadonlyMap<ServerName, readonly Row[]>): Figure[] => {
  const whats = new Set([...results.values()].flat().map(({ what }) => what))
  const ours = new Map(results.get('rollcall')?.map((row) => [row.what, row.value]))
  return [...whats].flatMap((what) =>
    [...results].flatMap(([name, rows]) => {
      const row = rows.find((one) => one.what === what)
      if (row === undefined) return []
      const figure = { what: `${what}: ${name}`, value: row.value, unit: row.unit }
      const own = ours.get(what)
      if (name === 'rollcall' || own === undefined) return [figure]
      return [{ ...figure, ratio: ratioOf(own, row) }]
    }),
  )
}

/** Runs all work on a new server. Returns undefined if it is not installed. */
export const measureProgram = async (program: Program, options: BenchOptions): Promise<Row[] | undefined> => {
  const server = await Server.of(program)
  if (server === undefined) return undefined
  try {
    const target = { port: server.place.ports[0], agents: options.quick ? 1_000 : 10_000, connections: CONNECTIONS }
    return await measureAll({ ...options, name: program.name, server, target }, program)
  } finally {
    await server.remove()
  }
}

const run = async (options: BenchOptions): Promise<readonly Figure[]> => {
  const results = new Map<ServerName, readonly Row[]>()
  for (const program of PROGRAMS) {
    const { name } = program
    try {
      const rows = await measureProgram(program, options)
      if (rows === undefined) options.say(`${name}: skipped, not installed`)
      else results.set(name, rows)
    } catch (error) {
      // The results of the others are still useful.
      options.say(`${name}: failed: ${String(error)}`)
    }
  }
  return figuresOf(results)
}

export const rivals: Bench = {
  name: 'rivals',
  what: 'one rollcall node compared with other registries, with 10 000 agents',
  run,
}
