/** Generates clusters and policy files, and stops each plan after every single change that it makes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { holder } from '@rollcall/core'
import { identityOf, inForceBy, parsePolicySettings } from '@rollcall/protocol'
import * as fc from 'fast-check'
import {
  decideByPolicy,
  differencesOf,
  draftsFor,
  draftsOf,
  dueBatches,
  plan,
  planRules,
  policyOf,
  wantedRulesOf,
} from '../src/index.ts'

const TEAMS = ['payments', 'support']
const GROUPS = ['staff', 'guests']
const SERVICES = ['ledger', 'guard']
const TOOLS = ['get_balance', 'refund', 'check']
const PATTERNS = ['*', 'get_*', ...TOOLS]
const WATCHERS = ['a', 'b'].map((digit) => `zns:${digit.repeat(32)}`)
const GUARDS = ['payments/guard:check', 'payments/guard:refund']
const ISSUER = 'https://login.example'

/** A cluster without services. Rules hold on to names, so it needs none. */
class Cluster {
  settings = parsePolicySettings('{"access":{"read":"token"},"registration":{"policy":"token"}}')
  teams = new Set(['payments'])
  needsApproval = false
  #stored = new Map()
  #inForce = () => [...this.#stored.values()].flatMap((rule) => inForceBy(rule) ?? [])
  snapshot = {
    rules: {
      version: 0,
      size: 1,
      of: ({ team, service }) => this.#inForce().filter((rule) => rule.team === team && rule.service === service),
      all: this.#inForce,
      get: () => undefined,
      excessOf: () => undefined,
    },
    catalog: { find: () => ({ ok: false }), resolve: () => ({ services: [] }), watchers: () => [] },
    cluster: { teams: { list: () => [...this.teams].map((name) => ({ id: name, name })) }, voids: () => false },
    vitals: { entity: () => undefined },
  }

  store(draft) {
    const { kind, team, service, isOfAdmin, item } = draft
    const timeMs = ++this.snapshot.rules.version
    this.#stored.set(JSON.stringify([kind, team, service, isOfAdmin, item]), { values: [], note: '', ...draft, timeMs })
  }

  /** Each is a group that calls a tool at a watcher, while some guards agree, and the tool is approved or not. */
  permitted() {
    const all = new Set()
    for (const group of GROUPS) {
      const grants = this.settings.access.grants.filter(({ claims }) => claims.groups === group)
      const teams = grants.flatMap((grant) => grant.teams).filter((team) => this.teams.has(team))
      for (const service of grants.length > 0 ? SERVICES : []) {
        const policy = policyOf(this.snapshot, { team: 'payments', service })
        const watchers = WATCHERS.filter((id) => policy.watchers?.listed.some(({ watcher }) => watcher === id) ?? true)
        const agreeing = [[], [GUARDS[0]], [GUARDS[1]], GUARDS].filter((some) =>
          policy.guards.every((rule) => some.includes(identityOf(rule))),
        )
        for (const tool of TOOLS.filter((one) => decideByPolicy(policy, teams, undefined, one).ok))
          for (const watcher of watchers)
            for (const guards of agreeing)
              for (const state of this.needsApproval ? ['approved'] : ['approved', 'waiting'])
                all.add(`${group} calls ${service}:${tool} (${state}) at ${watcher} with [${guards}]`)
      }
    }
    return all
  }

  /** Returns undefined for a file that is refused. */
  planOf(file, prune) {
    const teams = [...this.teams].map((name) => ({
      name,
      developer_id: name,
      holds_name: true,
      entities: 0,
      tokens: 0,
    }))
    const wanted = wantedRulesOf(file, teams, prune)
    const plans = planRules(this.snapshot, wanted)
    if (!plans.ok) return undefined
    const differences = plans.value.flatMap(({ batches }) => batches).flatMap(differencesOf)
    const rules = { differences, unmatched: [], has_more: dueBatches(plans.value, true).length > 0 }
    const sources = [{ name: 'policy', settings: this.settings }]
    const present = { applied: 1, sources, nodes: [], teams, needsApproval: this.needsApproval, rules }
    return { ...plan(file, present, prune), wanted }
  }

  /** Yields after each change. A node that catches up sees the changes of rules one by one. */
  *carryOut({ steps, wanted }) {
    for (const step of steps) {
      if (step.kind === 'approval') this.needsApproval = step.isRequired
      if (step.kind === 'settings') this.settings = step.settings
      if (step.kind === 'remove_team') this.teams.delete(step.team.name)
      if (step.kind === 'create_teams') for (const name of step.names) this.teams.add(name)
      const batches = step.kind === 'rules' ? dueBatches(planRules(this.snapshot, wanted).value, step.mayWiden) : []
      for (const draft of batches.flatMap(draftsOf)) yield this.store(draft)
      yield
    }
  }

  command({ action, service, tools, names, isAdmin }) {
    const caller = holder({ subject: 'x', scopes: [isAdmin ? 'admin' : 'register'], teams: ['payments'] })
    const target = { team: 'payments', service, tools, found: undefined }
    const drafts = draftsFor(this.snapshot, caller, {
      action,
      target,
      names: action === 'allow' ? names : [],
      reason: '',
    })
    for (const draft of drafts.ok ? drafts.value : []) this.store(draft)
  }
}

const some = (values, maxLength = 2) => fc.subarray(values, { maxLength })
const maybe = (arbitrary) => fc.option(arbitrary, { nil: undefined, freq: 3 })
const disables = (patterns) => some(patterns, 1).map((all) => all.map((tools) => ({ tools, reason: '' })))
const watchers = some(WATCHERS).map((ids) => ids.map((id) => ({ id, name: '' })))
const allows = fc.array(
  fc.record({ team: fc.constantFrom('callers', ...TEAMS), tools: fc.constantFrom(...PATTERNS) }),
  {
    maxLength: 3,
  },
)
const service = (name, ofWatchers) =>
  fc.record({
    service: fc.constant(`payments/${name}`),
    allow: maybe(allows),
    watchers: ofWatchers,
    guards: some(GUARDS, 1),
    disable: disables(PATTERNS),
  })
const grants = fc.array(fc.record({ group: fc.constantFrom(...GROUPS), teams: some(TEAMS) }), { maxLength: 3 })
const files = fc.record({
  settings: grants.map((all) =>
    parsePolicySettings(
      JSON.stringify({
        access: {
          read: 'token',
          issuers: [{ issuer: ISSUER, audiences: ['rollcall'] }],
          grants: all.map(({ group, teams }) => ({ claims: { groups: group }, scopes: ['call'], teams })),
        },
        registration: { policy: 'token' },
      }),
    ),
  ),
  teams: fc.constantFrom(['payments'], TEAMS),
  services: fc
    .tuple(
      service('ledger', maybe(watchers)),
      service('guard', watchers),
      fc.record({ service: fc.constant('payments/*'), guards: some(GUARDS, 1), disable: disables(['*']) }),
    )
    .chain((all) => fc.shuffledSubarray(all, { minLength: 2 })),
  asserted: fc.constant([]),
  needsApproval: maybe(fc.boolean()),
})
const commands = fc.array(
  fc.record({
    action: fc.constantFrom('allow', 'disable', 'open'),
    service: fc.constantFrom(...SERVICES),
    tools: fc.constantFrom(...PATTERNS),
    names: fc.subarray(TEAMS, { minLength: 1 }),
    isAdmin: fc.boolean(),
  }),
  { maxLength: 3 },
)

const histories = fc.record({ before: commands, first: files, between: commands, second: files, prune: fc.boolean() })

/** Returns the cluster before the second file, and the plan of that file. */
const prepared = ({ before, first, between, second, prune }) => {
  const cluster = new Cluster()
  for (const one of before) cluster.command(one)
  const earlier = cluster.planOf(first, true)
  if (earlier !== undefined) Array.from(cluster.carryOut(earlier))
  for (const one of between) cluster.command(one)
  const planned = cluster.planOf(second, prune)
  fc.pre(planned !== undefined)
  return { cluster, planned }
}

const RUNS = { numRuns: Number(process.env.RUNS ?? 1_500), seed: 105 }

test('Q8: no interrupted plan permits more than the old and the new policy together', () =>
  fc.assert(
    fc.property(histories, (history) => {
      const { cluster, planned } = prepared(history)
      const old = cluster.permitted()
      const states = Array.from(cluster.carryOut(planned), () => cluster.permitted())
      const both = old.union(cluster.permitted())
      for (const state of states) assert.deepEqual([...state.difference(both)], [])
    }),
    RUNS,
  ))

test('Q8: a plan that is carried out leaves nothing to do, and gives more access only where it says so', () =>
  fc.assert(
    fc.property(histories, (history) => {
      const { cluster, planned } = prepared(history)
      const old = cluster.permitted()
      Array.from(cluster.carryOut(planned))
      assert.deepEqual(cluster.planOf(history.second, history.prune).steps, [])
      if (!planned.differences.some(({ widens }) => widens))
        assert.deepEqual([...cluster.permitted().difference(old)], [])
    }),
    RUNS,
  ))
