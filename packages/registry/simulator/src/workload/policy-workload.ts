/** Applies random policies at random nodes, so that both sides of a partition often get one. */
import {
  decodeDecision,
  formatPolicySettings,
  OPEN_SETTINGS,
  type PolicySettings,
  signDecision,
} from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { pick, waitMs } from '../random.ts'
import { LOST } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'

const ISSUER = { issuer: 'https://login.example.org', audiences: ['rollcall'], keysUrl: '' }

export class PolicyWorkload {
  readonly #world: World
  readonly #random: SeededRandom
  #isFinished = false

  constructor(world: World) {
    this.#world = world
    this.#random = world.random.split('policies')
  }

  begin(): void {
    this.#world.after(waitMs(this.#random, 6 * this.#world.settings.intervalMs), () => void this.#act())
  }

  faultsEnded(): void {
    this.#isFinished = true
  }

  async #act(): Promise<void> {
    if (this.#isFinished) return
    const { nodes, policies, keys, tally, trace } = this.#world
    const [node, settings] = [pick(this.#random, nodes), this.#settings()]
    const replaces = node.runtime?.registry.cluster.policy.current.applied.map(({ id }) => id) ?? []
    const [policy, issuedAtMs] = [{ replaces, text: formatPolicySettings(settings) }, Math.floor(this.#world.trueMs())]
    const bytes = signDecision(keys.signer('cluster'), { kind: 'policy', subjects: [], policy, issuedAtMs })
    const decoded = decodeDecision(bytes)
    const application = { id: decoded.ok ? decoded.value.id : '', settings, replaces, node, isAcknowledged: false }
    policies.push(application)
    const result = await node.call(({ cluster }) => cluster.decide(bytes))
    const outcome = result === LOST ? 'lost' : result.ok ? 'ok' : result.code
    application.isAcknowledged = outcome === 'ok'
    tally.action(`policy_${outcome === 'ok' ? 'ok' : 'failed'}`)
    trace.line('op', node.name, `apply the policy ${application.id}: ${outcome}`)
    this.begin()
  }

  #settings(): PolicySettings {
    const some = (items: readonly string[]): readonly string[] => items.filter(() => this.#random.next() < 0.6)
    return {
      access: {
        ...OPEN_SETTINGS.access,
        read: pick(this.#random, ['everyone', 'token'] as const),
        openNetworks: some(['10.0.0.0/8', '192.168.0.0/16']),
        issuers: [ISSUER],
        grants: some(['platform', 'security']).map((groups) => ({
          issuer: ISSUER.issuer,
          claims: { groups },
          scopes: ['admin'],
          teams: [],
          teamsClaim: '',
        })),
      },
      registration: { policy: pick(this.#random, ['open', 'token'] as const), developers: [] },
      log: { calls: this.#random.next() < 0.5, audit: false },
    }
  }
}
