import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decide } from '@rollcall/access'
import { allows, boundTeamsOf, ClusterTokens, Rules } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import {
  decodeChild,
  decodeDecision,
  decodeRule,
  hashOfToken,
  parseSelection,
  ruleOf,
  SCOPES,
  setRule,
  signChild,
  signDecision,
  signRule,
  tokenIdOf,
} from '@rollcall/protocol'
import { testClusterSigner, testMember } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { clusterTokens } from '../packages/node/node/src/cluster-tokens.ts'

const TEAMS = { payments: `zns:dev:${'a'.repeat(32)}`, support: `zns:dev:${'b'.repeat(32)}` }
const TOOLS = ['get_invoice', 'get_user', 'refund']
const KEYS = [1, 2, 3].map((byte) => nativeSigner(new Uint8Array(32).fill(byte)))
const member = testMember(nativeSigner(new Uint8Array(32).fill(9)))
const changeOf = (rule) => decodeRule(signRule(member, { ...setRule(rule), timeMs: 1 }, [])).value

/** Anybody may call `desk`, and only the team support may call `ledger`. */
const rules = new Rules()
const ofLedger = { team: 'payments', service: 'ledger', isOfAdmin: true }
rules.add(changeOf({ kind: 'limit', ...ofLedger, list: 'allow', keptOfTeam: [] }))
rules.add(changeOf({ kind: 'allow', ...ofLedger, caller: 'support', tools: '*', isOfFile: false }))
const INSTANCES = ['ledger', 'desk'].map((name) => ({
  record: { name, developerId: TEAMS.payments, profile: { callable: { allow: ['callers'] } } },
}))
const teams = Object.entries(TEAMS).map(([name, id]) => ({ name, id, sinceMs: 0 }))
const snapshot = {
  rules,
  catalog: { of: (id) => ({ id, name: id, developerId: TEAMS.payments }) },
  cluster: { teams: { get: (id) => teams.find((team) => team.id === id), list: () => teams }, voids: () => false },
}
for (const instance of INSTANCES) instance.record.id = instance.id = instance.record.name

const REQUESTS = [
  { kind: 'use' },
  { kind: 'method', name: 'resources/read' },
  ...TOOLS.map((name) => ({ kind: 'tool', name })),
]

/** Everything that a caller can do, as a set of words. */
const powersOf = (caller) => {
  const bound = boundTeamsOf(caller)
  const registers = allows(caller, 'register') ? (bound.length > 0 ? bound : ['no team']) : []
  const calls = INSTANCES.flatMap((instance) =>
    REQUESTS.flatMap((request) =>
      decide(snapshot, caller, instance, request).ok ? `${instance.id} ${request.name}` : [],
    ),
  )
  return new Set([...SCOPES.filter((scope) => allows(caller, scope)), ...registers, ...calls])
}

const selections = fc
  .subarray(['ledger', 'ledger:get_*', 'ledger:get_user', 'ledger:*user', 'desk', 'desk:refund'], {
    minLength: 1,
    maxLength: 2,
  })
  .map((items) => parseSelection(items.map((item) => `payments/${item}`).join()).value)
const rights = (likely) =>
  fc.record({
    scopes: fc.oneof({ arbitrary: fc.constantFrom(...likely), weight: 4 }, fc.subarray([...SCOPES])),
    teams: fc.subarray(Object.values(TEAMS)),
    tools: fc.option(selections, { nil: undefined, freq: 2 }),
    expiresAtMs: fc.constantFrom(10, 20, 30),
  })
const parents = rights([
  ['call', 'mint'],
  ['search', 'register', 'call', 'mint'],
  ['admin', 'mint'],
])
const histories = fc.record({
  parent: parents,
  successor: fc.option(
    fc.record({ rights: parents, keeps: fc.subarray([0, 1, 2, 3, 4]), endsAtMs: fc.constantFrom(5, 15) }),
  ),
  // The third key is that of nobody.
  children: fc.array(
    fc.record({
      rights: rights([['call'], ['register']]),
      of: fc.constantFrom(0, 0, 0, 1),
      key: fc.constantFrom(0, 0, 0, 1, 2),
    }),
    { minLength: 5, maxLength: 5 },
  ),
  revoked: fc.subarray([0, 1], { maxLength: 1 }),
  order: fc.array(fc.nat(), { minLength: 8, maxLength: 8 }),
})

const PARENTS = ['rcc_parent', 'rcc_successor']
const idOf = (text) => tokenIdOf(hashOfToken(text))

const eventsOf = ({ parent, successor, children, revoked }) => {
  const signed = children.map(({ rights, of, key }, at) => {
    const grant = { ...rights, sha256: hashOfToken(`rcc_${at}`), note: '' }
    return decodeChild(signChild(KEYS[key], { parentId: idOf(PARENTS[of]), issuedAtMs: 0, grant })).value
  })
  const decided = (decision) => (tokens) =>
    tokens.apply(decodeDecision(signDecision(testClusterSigner, { issuedAtMs: 0, subjects: [], ...decision })).value)
  const granted = (at, rights, keptChildren, replaces) => {
    const parenthood = { publicKey: KEYS[at].publicKey, keptChildren }
    return decided({
      kind: 'grant',
      grant: { ...rights, sha256: hashOfToken(PARENTS[at]), note: '', parenthood, replaces },
    })
  }
  const replaces = { id: idOf(PARENTS[0]), firstId: idOf(PARENTS[0]), endsAtMs: successor?.endsAtMs }
  return [
    granted(0, parent, []),
    ...(successor
      ? [
          granted(
            1,
            successor.rights,
            successor.keeps.map((at) => signed[at].hash),
            replaces,
          ),
        ]
      : []),
    ...revoked.map((at) => decided({ kind: 'revoke', tokenId: idOf(PARENTS[at]) })),
    ...signed.map(({ bytes, id }) => {
      const rule = ruleOf(setRule({ kind: 'child', place: id, bytes, isRevoked: false }))
      return (tokens) => tokens.applyRule(rule)
    }),
  ]
}

const nodeOf = () => {
  const tokens = Object.assign(new ClusterTokens(), { noteUse: () => {} })
  const clock = { nowMs: 0, wallMs: () => clock.nowMs }
  const source = clusterTokens({ tokens, readiness: () => ({ ready: true }), knowsRevocations: () => true }, clock)
  const callerOf = (text, nowMs) => {
    clock.nowMs = nowMs
    return source.check(text).value
  }
  return { tokens, callerOf }
}

test('P14, P15, P15c: a token never does more than its parent, whatever was signed and in whichever order it arrives', async () => {
  let accepted = 0
  const property = fc.property(histories, (history) => {
    const { children, successor, order } = history
    const events = eventsOf(history)
    const [node, inOrder] = [nodeOf(), nodeOf()]
    for (const apply of events) apply(inOrder.tokens)
    const ranked = events.map((apply, at) => ({ apply, rank: order[at] })).sort((one, other) => one.rank - other.rank)
    for (const { apply } of ranked) {
      apply(node.tokens)
      for (const [at, { of, key }] of children.entries())
        for (const nowMs of [0, 12, 25]) {
          const child = node.callerOf(`rcc_${at}`, nowMs)
          if (child === undefined) continue
          accepted++
          const isKept = successor?.keeps.includes(at) && node.tokens.get(idOf(PARENTS[1])) !== undefined
          assert.ok(isKept || key === of, 'a key that is not that of the parent has made a token')
          const parent = node.callerOf(PARENTS[isKept ? 1 : of], nowMs)
          assert.ok(parent && allows(parent, 'mint'), 'a child works without its parent')
          assert.ok(!allows(child, 'admin') && !allows(child, 'mint'))
          // An admin can allow itself what any team may call, and register for all.
          const isAdmin = allows(parent, 'admin') && parent.teams.length === 0
          if (!isAdmin) assert.deepEqual([...powersOf(child).difference(powersOf(parent))], [])
        }
    }
    assert.deepEqual(node.tokens.list(), inOrder.tokens.list())
  })
  await fc.assert(property, { numRuns: 300, seed: 105 })
  assert.ok(accepted > 200, `only ${accepted} uses of a child were accepted`)
})
