/**
 * Compares one rollcall node with other registries: the same agents, texts, connections and concurrency. CPU time per operation
 * is the steadiest figure, because the load generator and other programs share the cores with the server.
 */
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { besideRivals, type Row } from './ratios.ts'
import { PROGRAMS, type Program } from './rivals/programs.ts'
import { measureTunnels } from './rivals/tunnels.ts'
import { measureInTurns } from './rivals/turns.ts'

const ROUNDS = 3

/** Returns no rows if it is not installed or fails: other results are still useful. */
const measureProgram = async (program: Program, options: BenchOptions): Promise<readonly Row[]> => {
  try {
    const [rows] = await measureInTurns([program], options)
    if (rows === undefined) options.say(`${program.name}: skipped, not installed`)
    return rows ?? []
  } catch (error) {
    options.say(`${program.name}: failed: ${String(error)}`)
    return []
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
