/** Decides which policies of the cluster count, and joins them with the settings of one node (P7, P8). */
import {
  besidePolicy,
  commonSettings,
  compareText,
  type PolicySettings,
  parsePolicySettings,
  type SignedDecision,
} from '@rollcall/protocol'

export interface AppliedPolicy {
  readonly id: string
  readonly issuedAtMs: number
  readonly settings: PolicySettings
}

/** The result is the same in whichever order the decisions arrive. */
export class Policies {
  /** Those that nothing has replaced, the latest first. Several did not see each other. It is a new list after each change. */
  current: readonly AppliedPolicy[] = []
  readonly #replaced = new Set<string>()

  apply({ id, issuedAtMs, policy }: SignedDecision): void {
    if (policy === undefined) return
    for (const earlier of policy.replaces) this.#replaced.add(earlier)
    this.current = [...this.current, { id, issuedAtMs, settings: parsePolicySettings(policy.text) }]
      .filter((one) => !this.#replaced.has(one.id))
      .sort((one, other) => other.issuedAtMs - one.issuedAtMs || compareText(one.id, other.id))
  }
}

/** What a node enforces. */
export interface EffectivePolicy {
  /** Empty if the node follows only its own settings. */
  readonly applied: readonly AppliedPolicy[]
  /** A reader without a token must be within each of these. Empty if everyone may read. */
  readonly readLimits: readonly Pick<PolicySettings['access'], 'openNetworks' | 'openViews'>[]
  readonly registration: {
    readonly needsToken: boolean
    /** Undefined if any developer may register. A team needs no place in this list. */
    readonly developers: readonly string[] | undefined
  }
  readonly login: Omit<PolicySettings['access'], 'read' | 'openNetworks' | 'openViews'>
  readonly log: PolicySettings['log']
}

/** The restrictions of a node hold beside a policy. Its logins do not, or a grant that was deleted would survive there. */
export const effectivePolicy = (
  { settings, unset }: { readonly settings: PolicySettings; readonly unset: readonly string[] },
  applied: readonly AppliedPolicy[],
): EffectivePolicy => {
  const own = applied.length > 0 ? besidePolicy(settings, unset) : settings
  const ofCluster = applied.map((policy) => policy.settings)
  const all = [...ofCluster, own]
  const { registration, log } = commonSettings(all)
  return {
    applied,
    readLimits: all.map(({ access }) => access).filter(({ read }) => read === 'token'),
    registration: {
      needsToken: all.some((one) => one.registration.policy === 'token'),
      developers: registration.policy === 'developers' ? registration.developers : undefined,
    },
    login: (applied.length > 0 ? commonSettings(ofCluster) : own).access,
    log,
  }
}

export const isPrivate = ({ readLimits }: EffectivePolicy): boolean => readLimits.length > 0

export const isOpenToAll = ({ registration }: EffectivePolicy): boolean =>
  !registration.needsToken && registration.developers === undefined
