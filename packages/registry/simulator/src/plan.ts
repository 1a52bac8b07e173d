/** Plan of a history, drawn from its seed: cluster, workload and faults. */
import type { RuntimeSettings } from '@rollcall/runtime'
import type { SeededRandom } from '@rollcall/testkit'
import { drawFaults, type Faults } from './faults.ts'
import { type Profile, settingsOf } from './settings.ts'

export interface Plan {
  readonly profile: Profile
  readonly settings: RuntimeSettings
  readonly nodes: number
  readonly agents: number
  /** Mean time between two actions of an agent (start, stop, move, update …), in heartbeat intervals. */
  readonly actionIntervals: number
  /** Duration of the phase with faults. */
  readonly faultPhaseMs: number
  /** Duration of the recovery phase without faults, before the final checks. */
  readonly recoveryMs: number
  readonly faults: Faults
  readonly hasRules: boolean
  readonly hasTokens: boolean
}

export interface PlanOptions {
  readonly nodes?: number
  readonly agents?: number
  /** Default 12. */
  readonly actionIntervals?: number
  readonly profile?: Profile
  readonly faultPhaseMs?: number
  readonly faults?: Partial<Faults>
  /** Rules and the policy are changed too. Default true. */
  readonly hasRules?: boolean
  /** Parents and their children are created and revoked. Default false. */
  readonly hasTokens?: boolean
  readonly settings?: Partial<RuntimeSettings>
}

export const drawPlan = (random: SeededRandom, options: PlanOptions = {}): Plan => {
  const pick = <T>(choices: readonly T[]): T => choices[random.below(choices.length)] as T
  const profile = options.profile ?? pick(['default', 'default', 'fast'] as const)
  const nodes = pick([2, 3, 3, 3, 4, 5])
  const agents = 3 + random.below(14)
  const intervals = 60 + random.below(120)
  const settings = { ...settingsOf(profile), ...options.settings }
  const faults = { ...drawFaults(random.split('faults'), profile), ...options.faults }
  return {
    profile,
    settings,
    nodes: options.nodes ?? nodes,
    agents: options.agents ?? agents,
    actionIntervals: options.actionIntervals ?? 12,
    faultPhaseMs: options.faultPhaseMs ?? intervals * settings.intervalMs,
    recoveryMs: recoveryMs(settings),
    faults,
    hasRules: options.hasRules ?? true,
    hasTokens: options.hasTokens ?? false,
  }
}

/**
 * Allows two thresholds for entities of a dead node (L4), three clock skews for a clock that was ahead (B1), and some sync
 * rounds.
 */
const recoveryMs = ({ thresholdMs, skewMs, intervalMs, syncIntervalMs }: RuntimeSettings): number =>
  2 * thresholdMs + 3 * skewMs + 4 * intervalMs + 4 * syncIntervalMs
