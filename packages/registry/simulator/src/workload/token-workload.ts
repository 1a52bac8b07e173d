/** Creates, replaces and revokes parents at random nodes, so that one side of a partition often uses a parent that the other has revoked. */
import type { Registry, RulePlan } from '@rollcall/core'
import {
  type Decision,
  decodeChild,
  type Grant,
  hashOfToken,
  ok,
  type Result,
  type Rule,
  setRule,
  signChild,
  signDecision,
  tokenIdOf,
} from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { NO_FAULTS } from '../faults.ts'
import type { PlanOptions } from '../plan.ts'
import { pick, waitMs } from '../random.ts'
import type { Family } from '../world/control-changes.ts'
import { LOST, type SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'

export const CONTESTED_TOKENS: PlanOptions = {
  profile: 'fast',
  nodes: 3,
  agents: 1,
  faultPhaseMs: 60_000,
  hasRules: false,
  hasTokens: true,
  faults: { ...NO_FAULTS, isolate: { everyMs: 6_000, lastsMs: 15_000 } },
}

const CONTEXT = { requestId: 'token', address: '10.0.0.1' }
const YEAR_MS = 365 * 86_400_000
const ACTIONS = ['parent', 'child', 'child', 'child', 'child', 'replace', 'revoke', 'revoke', 'revoke_child'] as const

export class TokenWorkload {
  readonly #world: World
  readonly #random: SeededRandom
  #made = 0
  #isFinished = false

  constructor(world: World) {
    this.#world = world
    this.#random = world.random.split('tokens')
  }

  begin(): void {
    this.#world.after(waitMs(this.#random, this.#world.settings.intervalMs), () => void this.#act())
  }

  faultsEnded(): void {
    this.#isFinished = true
  }

  async #act(): Promise<void> {
    if (this.#isFinished) return
    const { nodes, families, tally, trace } = this.#world
    const node = pick(this.#random, nodes)
    const tokens = node.runtime?.registry.cluster.tokens
    const usable = families.filter(({ id }) => tokens?.get(id) !== undefined && !tokens.isRevoked(id))
    const family = usable.length === 0 ? undefined : pick(this.#random, usable)
    const action = family === undefined ? 'parent' : pick(this.#random, ACTIONS)
    const isDone = await this.#take(node, action, family)
    tally.action(`token_${isDone ? 'ok' : 'failed'}`)
    trace.line('op', node.name, `${action} ${family?.id ?? ''}: ${isDone ? 'ok' : 'failed'}`)
    this.begin()
  }

  #take(node: SimNode, action: (typeof ACTIONS)[number], family: Family | undefined): Promise<boolean> {
    if (family === undefined || action === 'parent') return this.#addParent(node)
    if (action === 'child') return this.#addChild(node, family)
    if (action === 'replace') return this.#replace(node, family)
    const children = node.runtime?.registry.cluster.tokens.childrenOf(family.id) ?? []
    const isOfChild = action === 'revoke_child' && children.length > 0
    return this.#revoke(node, family, isOfChild ? pick(this.#random, children).id : family.id)
  }

  #addParent(node: SimNode): Promise<boolean> {
    const grant = this.#parentGrant([])
    this.#world.families.push({ id: tokenIdOf(grant.sha256), children: [], successors: [], revocations: [] })
    return this.#decide(node, { kind: 'grant', grant })
  }

  #replace(node: SimNode, { id, successors }: Family): Promise<boolean> {
    const children = node.runtime?.registry.cluster.tokens.childrenOf(id) ?? []
    const keptChildren = children.flatMap(({ child }) => (child && this.#random.next() < 0.6 ? child.signed.hash : []))
    const replaces = { id, firstId: id, endsAtMs: this.#nowMs() + YEAR_MS }
    const grant = { ...this.#parentGrant(keptChildren), replaces }
    successors.push({ id: tokenIdOf(grant.sha256), keptChildren })
    return this.#decide(node, { kind: 'grant', grant })
  }

  async #addChild(node: SimNode, { id: parentId, children }: Family): Promise<boolean> {
    const issuedAtMs = this.#nowMs()
    const grant = {
      sha256: this.#nextHash(),
      scopes: ['call'],
      teams: [],
      note: '',
      expiresAtMs: issuedAtMs + YEAR_MS,
    } as const
    const child = decodeChild(signChild(this.#world.keys.signer(`parent ${parentId}`), { parentId, issuedAtMs, grant }))
    if (!child.ok) throw new Error(child.message)
    const isDone = await this.#change(node, ({ cluster }) => cluster.tokens.admit(child.value, issuedAtMs))
    if (isDone) children.push(child.value)
    return isDone
  }

  async #revoke(node: SimNode, family: Family, id: string): Promise<boolean> {
    const hasClusterKey = id === family.id && this.#random.next() < 0.5
    const isAcknowledged = await (hasClusterKey
      ? this.#decide(node, { kind: 'revoke', tokenId: id })
      : this.#change(node, ({ cluster }) => ok(cluster.tokens.revocationOf(id))))
    const tokens = node.runtime?.registry.cluster.tokens
    const known = [...family.successors, ...family.children].flatMap((one) => tokens?.get(one.id)?.id ?? [])
    family.revocations.push({ id, isAcknowledged, known })
    return isAcknowledged
  }

  #parentGrant(keptChildren: readonly string[]): Grant {
    const sha256 = this.#nextHash()
    const { publicKey } = this.#world.keys.signer(`parent ${tokenIdOf(sha256)}`)
    return {
      sha256,
      scopes: ['call', 'mint'],
      teams: [],
      note: '',
      expiresAtMs: undefined,
      parenthood: { publicKey, keptChildren },
    }
  }

  async #decide(node: SimNode, decision: Omit<Decision, 'issuedAtMs' | 'subjects'>): Promise<boolean> {
    const bytes = signDecision(this.#world.keys.signer('cluster'), {
      ...decision,
      subjects: [],
      issuedAtMs: this.#nowMs(),
    })
    const result = await node.call(({ cluster }) => cluster.decide(bytes))
    return result !== LOST && result.ok
  }

  async #change(node: SimNode, ruleAt: (registry: Registry) => Result<Rule | undefined>): Promise<boolean> {
    const planAt = (registry: Registry): Result<RulePlan> => {
      const rule = ruleAt(registry)
      return rule.ok ? ok({ drafts: rule.value ? [setRule(rule.value)] : [], deeds: [] }) : rule
    }
    const result = await node.call((registry) => registry.rules.change(() => planAt(registry), CONTEXT))
    return result !== LOST && result.ok
  }

  #nextHash(): string {
    return hashOfToken(`token ${++this.#made}`)
  }

  #nowMs(): number {
    return Math.floor(this.#world.trueMs())
  }
}
