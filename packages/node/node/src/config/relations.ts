/** Constraints between settings (L11). Each error names both settings and the bound. */
import { MODULES } from '../modules.ts'
import type { Config, SettingKey } from './settings.ts'

interface Relation {
  readonly key: SettingKey
  readonly value: (config: Config) => number
  readonly must: 'at least' | 'more than' | 'at most'
  readonly bound: (config: Config) => number
  /** Formula of the bound, with setting names. */
  readonly words: string
  readonly why: string
}

const threshold = (config: Config): number => config.heartbeat.inactiveThresholdSeconds

export const RELATIONS: readonly Relation[] = [
  {
    key: 'heartbeat.inactive_threshold_seconds',
    value: threshold,
    must: 'at least',
    bound: ({ heartbeat }) => 3 * heartbeat.intervalSeconds,
    words: '3 × heartbeat.interval_seconds',
    why: 'otherwise a few lost heartbeats make an entity inactive',
  },
  {
    key: 'heartbeat.inactive_threshold_seconds',
    value: threshold,
    must: 'at least',
    bound: ({ heartbeat }) => 4 * heartbeat.maxClockSkewSeconds + 2 * heartbeat.intervalSeconds,
    words: '4 × heartbeat.max_clock_skew_seconds + 2 × heartbeat.interval_seconds',
    why: 'otherwise one node could falsely report active entities as silent',
  },
  {
    key: 'limits.socket_idle_seconds',
    value: ({ limits }) => limits.socketIdleSeconds,
    must: 'more than',
    bound: threshold,
    words: 'heartbeat.inactive_threshold_seconds',
    why: 'otherwise sessions are closed before their entities become inactive',
  },
  {
    key: 'search.default_limit',
    value: ({ search }) => search.defaultLimit,
    must: 'at most',
    bound: ({ search }) => search.maxLimit,
    words: 'search.max_limit',
    why: 'otherwise the default would never apply',
  },
]

/** Floating point: 3 × 0.1 is slightly more than 0.3. */
const TOLERANCE = 1e-9

const holds = (must: Relation['must'], value: number, bound: number): boolean => {
  if (must === 'at least') return value >= bound - TOLERANCE
  if (must === 'at most') return value <= bound + TOLERANCE
  return value > bound + TOLERANCE
}

/** Returns one error per violated constraint. */
export const contradictions = (config: Config): readonly string[] => [
  ...RELATIONS.filter(({ must, value, bound }) => !holds(must, value(config), bound(config))).map(
    ({ key, must, value, bound, words, why }) =>
      `invalid ${key} = ${value(config)}: must be ${must} ${round(bound(config))} (${words}), ${why}.`,
  ),
  ...MODULES.flatMap((module) => module.problems?.(config) ?? []),
]

const round = (value: number): number => Number(value.toFixed(6))
