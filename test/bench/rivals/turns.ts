/**
 * Gives registries the same work in short turns. The speed of a shared machine changes by a third within a minute, so two runs one
 * after the other cannot show a loss of a tenth. Servers that take turns several times a second meet the same machine.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { until } from '../../e2e/support/wait.ts'
import type { BenchOptions } from '../bench.ts'
import { CommandProcess } from '../load/command-process.ts'
import { isDoneOnce, type LoadDone, type LoadTarget, WORKS, type Work } from '../load/rivals/lane.ts'
import type { LoadCommand, LoadPrepared } from '../load/rivals.ts'
import { median, type Row } from '../ratios.ts'
import type { Program } from './programs.ts'
import { Server } from './server.ts'

const CONNECTIONS = 64
const TURN_SECONDS = 0.2
/** Time for work that all agents must do. */
const ONCE_SECONDS_MAX = 600
const STARTS = 3
const START_POLL_MS = 20
const START_MS_MAX = 60_000
const LOAD = new URL('../load/rivals.ts', import.meta.url)

interface Run {
  readonly program: Program
  readonly server: Server
  target: LoadTarget
  readonly rows: Row[]
}

/** Each kind of work has a new client, whose end closes its connections. */
type Loaded = Run & { readonly client: CommandProcess<LoadCommand> }

const NAMES: Readonly<Record<Work, string>> = {
  register: 'registrations',
  activate: 'first heartbeats',
  heartbeat: 'heartbeats',
  'look-up': 'look-ups by id',
  tag: 'searches by tag',
  word: 'searches by word',
}

/** Neither always comes first. */
const inOrderOf = <T>(turn: number, all: readonly T[]): readonly T[] => (turn % 2 === 0 ? all : all.toReversed())

const measure = async (runs: readonly Loaded[], work: Work, { quick, say }: BenchOptions): Promise<void> => {
  const seconds = quick ? 2 : 6
  const prepared = await Promise.all(
    runs.map(({ client, program, target }) =>
      client.do<LoadPrepared>({ type: 'prepare', server: program.name, work, target }),
    ),
  )
  const able = runs.filter((_, at) => prepared[at]?.isPossible)
  // Servers on V8 and the JVM are slower until their code is compiled. Work that is done once must last for the measurement.
  for (const { client, target } of able)
    await client.do({ type: 'run', seconds: seconds / 3, ...(isDoneOnce(work) && { messagesMax: target.agents / 5 }) })

  const totals = able.map((run) => ({ run, cpuBefore: run.server.cpuSeconds(), answered: 0, failed: 0, seconds: 0 }))
  const secondsMax = isDoneOnce(work) ? ONCE_SECONDS_MAX : seconds
  const busy = new Set(totals)
  for (let turn = 0; busy.size > 0; turn++) {
    for (const total of inOrderOf(turn, [...busy])) {
      const done = await total.run.client.do<LoadDone>({
        type: 'run',
        seconds: runs.length > 1 ? TURN_SECONDS : secondsMax,
      })
      total.answered += done.answered
      total.failed += done.failed
      total.seconds += done.seconds
      if (done.answered + done.failed === 0 || total.seconds >= secondsMax) busy.delete(total)
    }
  }
  for (const { run, cpuBefore, answered, failed, seconds } of totals) {
    // This includes the work that a server has put off until the turn of another.
    const [perSecond, micros] = [answered / seconds, ((run.server.cpuSeconds() - cpuBefore) * 1e6) / answered]
    say(`${run.program.name}: ${perSecond.toFixed(0)} ${NAMES[work]}/s, ${micros.toFixed(0)} µs of CPU time each`)
    run.rows.push({ what: NAMES[work], value: perSecond, unit: '/s' })
    run.rows.push({ what: `${NAMES[work]}, CPU time each`, value: micros, unit: 'µs' })
    if (failed > 0) run.rows.push({ what: `${NAMES[work]}, failed or rejected`, value: failed, unit: '' })
  }
}

const memory = ({ server }: Run, what: string): Row => ({ what, value: server.residentBytes() / 2 ** 20, unit: 'MiB' })

/** Measures until the server finds an agent. `until` would ask too rarely for that. */
const startOnce = async (run: Run): Promise<Row[]> => {
  const { program, server, target } = run
  if (program.finds === undefined) return []
  const startedMs = performance.now()
  server.start()
  while (!(await program.finds(server.port, target.agents - 1, target.token).catch(() => false))) {
    if (performance.now() - startedMs > START_MS_MAX)
      throw new Error(`${program.name} does not find its agents after a restart`)
    await pause(START_POLL_MS)
  }
  const rows: Row[] = [
    { what: 'start', value: (performance.now() - startedMs) / 1_000, unit: 's' },
    { what: 'start, CPU time', value: server.cpuSeconds(), unit: 's' },
    memory(run, 'memory after the start'),
  ]
  await server.stop()
  return rows
}

const measureStarts = async (runs: readonly Run[]): Promise<void> => {
  await Promise.all(runs.map(({ server }) => server.stop()))
  const all = runs.map((run) => ({ run, starts: [] as Row[][] }))
  for (let turn = 0; turn < STARTS; turn++)
    for (const { run, starts } of inOrderOf(turn, all)) starts.push(await startOnce(run))
  for (const { run, starts } of all)
    for (const [at, row] of (starts[0] ?? []).entries())
      run.rows.push({ ...row, value: median(starts.flatMap((rows) => rows[at]?.value ?? [])) })
}

/** Runs all work on new servers, and returns the rows of each one that is installed. */
export const measureInTurns = async (programs: readonly Program[], options: BenchOptions): Promise<Row[][]> => {
  const runs: Run[] = []
  try {
    for (const program of programs) {
      const server = await Server.of(program)
      if (server === undefined) continue
      const target = { port: server.place.ports[0], agents: options.quick ? 1_000 : 10_000, connections: CONNECTIONS }
      runs.push({ program, server, target, rows: [] })
      server.start()
    }
    for (const run of runs) {
      const { program, server } = run
      await until(30_000, `${program.name} ready`, () => program.isReady(server.port))
      run.target = { ...run.target, token: program.mint?.(server.place) }
    }
    for (const work of WORKS) {
      const loaded = runs.map((run) => ({ ...run, client: new CommandProcess<LoadCommand>(LOAD) }))
      await measure(loaded, work, options).finally(() => Promise.all(loaded.map(({ client }) => client.end())))
    }
    for (const run of runs) run.rows.push(memory(run, 'memory'))
    await measureStarts(runs)
    return runs.map(({ rows }) => rows)
  } finally {
    for (const { server } of runs) await server.remove()
  }
}
