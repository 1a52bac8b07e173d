/** Signs and stores the changes of rules that this node accepts. */

import {
  type Clock,
  featureProblem,
  featuresOfRule,
  type Random,
  type RegistryState,
  type RequestContext,
  type RuleBook,
  type RuleOutcome,
  type RulePlan,
  recordOf,
} from '@rollcall/core'
import {
  decodeRule,
  type Failure,
  fail,
  type MemberSigner,
  ok,
  type Result,
  type RuleDraft,
  ruleOf,
  type SignedRule,
  setRule,
  signRule,
} from '@rollcall/protocol'
import { ShortLivedMap } from '@rollcall/utils'
import type { Loop } from '../engine/loop.ts'
import { confirmationOf } from '../replication/confirmations.ts'
import type { RuleSync } from '../replication/rule-sync.ts'
import { changeOf } from './deeds.ts'
import type { Readiness } from './readiness.ts'
import { excessOf } from './rule-limits.ts'

export interface RuleServiceInit {
  readonly state: RegistryState
  readonly loop: Pick<Loop, 'submit' | 'settled' | 'unlessFailing'>
  readonly clock: Clock
  readonly random: Random
  readonly signer: MemberSigner
  readonly readiness: Readiness
  readonly sync: Pick<RuleSync, 'spread'>
}

/** Turning approval on for thousands of services must not push out all earlier records. This node logs the rest by itself. */
const SHARED_RECORDS_MAX = 2_000

const AT_EDGE = fail('forbidden', 'an edge node changes no rules; send this request to a full node', { mode: 'edge' })

export class RuleService implements RuleBook {
  readonly get: RuleBook['get']
  readonly of: RuleBook['of']
  readonly all: RuleBook['all']
  readonly #init: RuleServiceInit
  /** Each relayed call has one. */
  readonly #listeners = new ShortLivedMap<symbol, () => void>()
  #notified: number
  /** Two changes at one node must see each other. */
  #last: Promise<unknown> = Promise.resolve()

  constructor(init: RuleServiceInit) {
    const { rules } = init.state
    this.#init = init
    this.get = (name) => rules.get(name)
    this.of = (scope) => rules.of(scope)
    this.all = () => rules.all()
    this.#notified = this.version
  }

  get size(): number {
    return this.#init.state.rules.size
  }

  get version(): number {
    const { rules, decisions } = this.#init.state
    return rules.version + decisions.size
  }

  get isCurrent(): boolean {
    const { readiness, state } = this.#init
    return state.ready ? readiness.hasCaughtUp : !state.hasOldData && !state.usedFeatures.has('rules')
  }

  subscribe(listener: () => void): () => void {
    const key = Symbol()
    this.#listeners.set(key, listener)
    return () => this.#listeners.delete(key)
  }

  /** Call it after each step. */
  observe(): void {
    if (this.#notified === this.version) return
    this.#notified = this.version
    for (const listener of this.#listeners.values()) listener()
  }

  async change(plan: () => Result<RulePlan>, context: RequestContext): Promise<Result<RuleOutcome>> {
    const { state, sync } = this.#init
    const storing = this.#last.then(() => this.#store(plan, context))
    this.#last = Promise.allSettled([storing])
    const stored = await storing
    if (!stored.ok) return stored
    // Also without a change, because the caller may be repeating one that had not spread.
    return ok({ deeds: stored.value?.deeds ?? [], ...confirmationOf(state, await sync.spread()) })
  }

  /**
   * Accompanies a `revoke` decision, which has no room for the successors that it knew of (P4c). Like that decision, it is taken
   * whatever the state of this node is, and waits for a disk that fails.
   */
  endUnknownSuccessors(tokenId: string): void {
    const { state, loop, sync } = this.#init
    const spared = state.decisions.tokens.successorsOf(tokenId)
    const rule = this.#sign(setRule({ kind: 'revoked_token', tokenId, spared }), 0)
    if (rule.ok && !state.isEdge() && loop.submit({ type: 'rules', rules: [rule.value], changes: [] }))
      void loop.settled('clients').then(() => sync.spread())
  }

  /** Resolves with undefined if there was nothing to change. */
  async #store(plan: () => Result<RulePlan>, context: RequestContext): Promise<Result<RulePlan | undefined>> {
    const { state, loop, readiness, random } = this.#init
    const planned = state.isEdge() ? AT_EDGE : (readiness.rejectsWrites() ?? plan())
    if (!planned.ok) return planned
    const { drafts, deeds } = planned.value
    if (drafts.length === 0) return ok(undefined)
    const problem = featureProblem(state, drafts.map(ruleOf).flatMap(featuresOfRule)) ?? this.excessOf(drafts)
    if (problem !== undefined) return problem
    const rules: SignedRule[] = []
    const changes = deeds.flatMap((deed) => changeOf(deed, context, random) ?? [])
    const shared = changes.slice(0, SHARED_RECORDS_MAX)
    const oldest = state.rules.oldestRecords(shared.length)
    const records = shared.map((change, at) => setRule(recordOf(change, oldest[at])))
    // A peer that has fetched a change then also has its record.
    for (const draft of [...records, ...drafts]) {
      const signed = this.#sign(draft, rules.at(-1)?.timeMs ?? 0)
      if (!signed.ok) return fail('payload_too_large', `the rule is too large: ${signed.message}`)
      rules.push(signed.value)
    }
    if (!loop.submit({ type: 'rules', rules, changes }))
      return fail('rate_limited', 'queue full; the request was not applied, retry later')
    return (await loop.unlessFailing(loop.settled('clients').then(() => planned))) ?? readiness.unfinishedWrite()
  }

  #sign(draft: RuleDraft, beforeMs: number): Result<SignedRule> {
    const { state, clock, signer } = this.#init
    const { ids, latestMs } = state.rules.predecessors(draft)
    const timeMs = Math.max(Math.floor(clock.wallMs()), latestMs + 1, beforeMs + 1)
    const rule = ruleOf(draft)
    // After a partition, another child can live in the same place.
    const replaces = rule.kind === 'child' && rule.isRevoked ? [] : ids
    return decodeRule(signRule(signer, { ...draft, timeMs }, replaces))
  }

  excessOf(drafts: readonly RuleDraft[]): Failure | undefined {
    return excessOf(this.#init.state, drafts)
  }
}
