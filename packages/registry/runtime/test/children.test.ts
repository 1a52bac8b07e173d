import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nativeSigner } from '@rollcall/identity/node'
import {
  CHILD_LIMITS,
  decodeChild,
  hashOfToken,
  ok,
  parseSelection,
  setRule,
  signChild,
  signDecision,
  tokenIdOf,
} from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { FAST, withCluster } from './support/cluster.ts'

const [key, otherKey] = [1, 2].map((byte) => nativeSigner(new Uint8Array(32).fill(byte)))
const PARENT = {
  sha256: hashOfToken('parent'),
  scopes: ['call', 'mint'],
  teams: [],
  note: '',
  parenthood: { publicKey: key.publicKey, keptChildren: [] },
}
const parentId = tokenIdOf(PARENT.sha256)

const withParent = (run, parent = () => PARENT) =>
  withCluster(
    2,
    async (cluster) => {
      const [a, b] = [cluster.node(0), cluster.node(1)]
      await cluster.pass(3_000)
      const nowMs = Math.floor(a.nowMs())
      const decision = signDecision(testClusterSigner, {
        kind: 'grant',
        subjects: [],
        issuedAtMs: nowMs,
        grant: parent(nowMs),
      })
      assert.equal((await cluster.until(a.registry.cluster.decide(decision))).ok, true)
      await cluster.pass(2_000)
      const childOf = (name, { signer = key, ...more } = {}) => {
        const grant = {
          sha256: hashOfToken(name),
          scopes: ['call'],
          teams: [],
          note: name,
          expiresAtMs: nowMs + 1e9,
          ...more,
        }
        return decodeChild(signChild(signer, { parentId, issuedAtMs: nowMs, grant })).value
      }
      /** Skips every check of a request, as the operator of that node can. */
      const store = async (node, rule) => {
        const plan = { drafts: [setRule({ kind: 'child', isRevoked: false, ...rule })], deeds: [] }
        await cluster.until(node.registry.rules.change(() => ok(plan), { requestId: '', address: '' }))
        await cluster.pass(3_000)
      }
      const childrenAt = (node) =>
        node.registry.cluster.tokens
          .list()
          .flatMap(({ child, note }) => (child ? note : []))
          .sort()
      await run({ cluster, a, b, nowMs, childOf, store, childrenAt })
    },
    FAST,
  )

test('P15: a member node without any key cannot make a token that another node accepts', () =>
  withParent(async ({ a, b, childOf, store, childrenAt }) => {
    await store(a, { place: '1', bytes: childOf('honest').bytes })
    await store(a, { place: '2', bytes: childOf('with its own key', { signer: otherKey }).bytes })
    const posing = { publicKey: key.publicKey, sign: otherKey.sign }
    await store(a, { place: '3', bytes: childOf('with a forged signature', { signer: posing }).bytes })
    assert.deepEqual(childrenAt(a), ['honest', 'with a forged signature'])
    assert.deepEqual(childrenAt(b), ['honest'])
  }))

test('P15a: the revocation of a child leaves another one in its place alone, and both outlast a restart', () =>
  withParent(async ({ cluster, a, b, childOf, store, childrenAt }) => {
    const [one, other] = [childOf('one'), childOf('other')]
    await b.stop()
    await store(a, { place: 'shared', bytes: one.bytes })
    await a.stop()
    await cluster.until(b.start())
    await cluster.pass(30_000)
    await store(b, { place: 'shared', bytes: other.bytes })
    await cluster.until(a.start())
    await cluster.pass(5_000)
    assert.deepEqual(childrenAt(a), ['one', 'other'])
    await store(a, a.registry.cluster.tokens.revocationOf(one.id))
    await b.stop()
    await cluster.until(b.start())
    assert.deepEqual([childrenAt(a), childrenAt(b)], [['other'], ['other']])
  }))

test('P15b: a new child replaces an expired one and its revocation at all nodes', () =>
  withParent(async ({ a, b, nowMs, childOf, store, childrenAt }) => {
    const old = childOf('old', { expiresAtMs: nowMs - CHILD_LIMITS.keptMs })
    for (const isRevoked of [false, true]) await store(a, { place: 'reused', bytes: old.bytes, isRevoked })
    await store(b, b.registry.cluster.tokens.admit(childOf('new'), nowMs).value)
    for (const node of [a, b])
      assert.deepEqual(
        [childrenAt(node), node.state.rules.items.count, node.state.decisions.tokens.get(old.id)],
        [['new'], 1, undefined],
      )
  }))

test('P15: the use of a child warns of the end of its parent', () =>
  withParent(
    async ({ a, childOf, store }) => {
      const child = childOf('child')
      await store(a, { place: '1', bytes: child.bytes })
      const { tokens } = a.registry.cluster
      tokens.noteUse(tokens.get(child.id))
      assert.deepEqual(
        tokens.expiring().map(({ id }) => id),
        [parentId],
      )
    },
    (nowMs) => ({ ...PARENT, expiresAtMs: nowMs + 6_000 }),
  ))

test('P15: a child for one job expires without a warning, unlike a longer one', () =>
  withParent(async ({ a, nowMs, store }) => {
    const { tokens } = a.registry.cluster
    for (const [note, hours] of Object.entries({ job: 1, laptop: 48 })) {
      const grant = { sha256: hashOfToken(note), scopes: ['call'], teams: [], note, expiresAtMs: nowMs + 60_000 }
      await store(a, { place: note, bytes: signChild(key, { parentId, issuedAtMs: nowMs - hours * 3_600_000, grant }) })
      tokens.noteUse(tokens.find(grant.sha256))
    }
    assert.deepEqual(
      tokens.expiring().map(({ note }) => note),
      ['laptop'],
    )
  }))

for (const lost of ['tools', 'parenthood']) {
  const tools = parseSelection('payments/ledger').value
  test(`P15c: a successor without the ${lost} of its token is refused`, () =>
    withParent(
      async ({ cluster, a, nowMs }) => {
        const replaces = { id: parentId, firstId: parentId, endsAtMs: nowMs }
        const grant = { ...PARENT, tools, sha256: hashOfToken('next'), scopes: ['call'], replaces, [lost]: undefined }
        if (lost === 'tools') grant.scopes = PARENT.scopes
        const decision = signDecision(testClusterSigner, { kind: 'grant', subjects: [], issuedAtMs: nowMs, grant })
        assert.match((await cluster.until(a.registry.cluster.decide(decision))).message, /lacks the tools or the key/)
      },
      () => ({ ...PARENT, tools }),
    ))
}
