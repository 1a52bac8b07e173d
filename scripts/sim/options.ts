/** Options of `npm run sim -- …`. */

import { parseArgs } from 'node:util'
import { NO_FAULTS, type PlanOptions } from '@rollcall/simulator'

export type SimOptions = {
  mode: 'seed' | 'seeds' | 'minutes' | 'mutations'
  /** The only seed, or the first of several. */
  from: number | string
  seeds: number
  minutes: number
  trace: boolean
  plan: PlanOptions
}

export const usage = `usage: npm run sim -- --seed S | --seeds N | --minutes M | --mutations [OPTION…]

  --seed S          run one history; the same seed always gives the same result
  --seeds N         run N histories on two processes
  --minutes M       run histories for M minutes, starting with a seed derived from the current time
  --mutations       inject one bug after the other, and fail if no checker detects it

  --from S          first seed of --seeds or --minutes (1)
  --nodes N         nodes in each history (2 to 5, from the seed)
  --agents N        agents in each history (3 to 16, from the seed)
  --profile P       "default" for default timings, "fast" for seconds instead of minutes (from the seed)
  --hours H         simulated hours with faults (from the seed)
  --faults JSON     override faults of the seed: fields of Faults in packages/registry/simulator/src/faults.ts
  --trace           print one line per event: time, node or agent, kind, details`

const HOUR = 3_600_000

/** Parses the arguments. Returns an error message with the usage if they are invalid, or the usage for `--help`. */
export function parseOptions(args: readonly string[], nowMs: number): SimOptions | string {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: {
        seed: { type: 'string' },
        seeds: { type: 'string' },
        minutes: { type: 'string' },
        mutations: { type: 'boolean', default: false },
        from: { type: 'string' },
        nodes: { type: 'string' },
        agents: { type: 'string' },
        profile: { type: 'string' },
        hours: { type: 'string' },
        faults: { type: 'string' },
        trace: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    })
    const { seed, seeds, minutes, mutations, from, profile } = values
    const modes = [seed, seeds, minutes, mutations || undefined].filter((value) => value !== undefined)
    if (values.help || modes.length !== 1) return usage
    if (profile !== undefined && profile !== 'default' && profile !== 'fast')
      return `invalid --profile ${profile}: expected "default" or "fast"\n\n${usage}`
    const mode =
      seed !== undefined ? 'seed' : seeds !== undefined ? 'seeds' : minutes !== undefined ? 'minutes' : 'mutations'
    const seedFromClock = Math.floor(nowMs / 1000)
    return {
      mode,
      from: seed ?? numberOf('--from', from, 0) ?? (mode === 'minutes' ? seedFromClock : 1),
      seeds: numberOf('--seeds', seeds, 1) ?? 1,
      minutes: numberOf('--minutes', minutes, 0) ?? 0,
      trace: values.trace,
      plan: {
        ...only('nodes', numberOf('--nodes', values.nodes, 1)),
        ...only('agents', numberOf('--agents', values.agents, 0)),
        ...only('profile', profile),
        ...only('faultPhaseMs', hoursInMs(values.hours)),
        ...only('faults', faultsIn(values.faults)),
      },
    }
  } catch (error) {
    return `${error instanceof Error ? error.message : String(error)}\n\n${usage}`
  }
}

const only = <K extends keyof PlanOptions>(key: K, value: PlanOptions[K] | undefined): PlanOptions =>
  value === undefined ? {} : { [key]: value }

function faultsIn(text: string | undefined): PlanOptions['faults'] {
  if (text === undefined) return undefined
  const faults: unknown = JSON.parse(text)
  const unknown = Object.keys(Object(faults)).find((name) => !(name in NO_FAULTS))
  if (unknown !== undefined) throw new RangeError(`invalid --faults: unknown field ${unknown}`)
  return Object(faults)
}

function hoursInMs(text: string | undefined): number | undefined {
  const hours = numberOf('--hours', text, 0)
  // Whole milliseconds survive the way back to hours in the command that a failure prints.
  return hours === undefined ? undefined : Math.round(hours * HOUR)
}

function numberOf(flag: string, text: string | undefined, min: number): number | undefined {
  if (text === undefined) return undefined
  const value = Number(text)
  if (!(value >= min)) throw new RangeError(`invalid ${flag} ${text}: expected a number >= ${min}`)
  return value
}
