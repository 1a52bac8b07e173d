import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nativeSigner } from '@rollcall/identity/node'
import { CHILD_LIMITS, decodeChild, hashOfToken, signChild, tokenIdOf } from '@rollcall/protocol'
import { ClusterTokens } from '../src/index.ts'

const key = nativeSigner(new Uint8Array(32).fill(1))
const END_MS = 1_000

const withParents = (count = 1) => {
  const tokens = new ClusterTokens()
  const ids = Array.from({ length: count }, (_, at) => {
    const parenthood = { publicKey: key.publicKey, keptChildren: [] }
    const grant = { sha256: hashOfToken(`parent ${at}`), scopes: ['call', 'mint'], teams: [], note: '', parenthood }
    tokens.apply({ grant, issuedAtMs: 0 })
    return tokenIdOf(grant.sha256)
  })
  return { tokens, ids }
}
// These tests verify no signature, and real ones would take most of their time.
const signer = { publicKey: key.publicKey, sign: () => new Uint8Array(64) }
const bytesOf = (parentId, name, more) =>
  signChild(signer, {
    parentId,
    issuedAtMs: 0,
    grant: { sha256: hashOfToken(name), scopes: ['call'], teams: [], note: '', expiresAtMs: END_MS, ...more },
  })
const childOf = (...how) => decodeChild(bytesOf(...how)).value
const store = (tokens, { bytes, id }, place = id) => {
  const rule = { kind: 'child', place, bytes, isRevoked: false }
  tokens.applyRule(rule)
  return rule
}

test('P15b: a child uses the budget of its parent until two days after its end, and then gives its place to a new one', () => {
  const {
    tokens,
    ids: [parent, other],
  } = withParents(2)
  const rules = Array.from({ length: CHILD_LIMITS.ofParentMax }, (_, at) => store(tokens, childOf(parent, `${at}`)))
  const [first, next] = [childOf(parent, '0'), childOf(parent, 'next', { expiresAtMs: 1e12 })]
  const freeMs = END_MS + CHILD_LIMITS.keptMs
  tokens.applyRule(tokens.revocationOf(first.id))
  assert.equal(tokens.admit(next, freeMs - 1).code, 'registry_full')
  const ofOther = childOf(other, 'of the other', { expiresAtMs: 1e12 })
  assert.equal(tokens.admit(ofOther, freeMs - 1).value.place, ofOther.id)
  assert.equal(tokens.admit(next, freeMs).value.place, first.id)

  for (const isRevoked of [false, true]) tokens.dropRule({ ...rules[0], isRevoked })
  assert.deepEqual([tokens.get(first.id), tokens.isRevoked(first.id)], [undefined, false])
})

test('P15b: the cluster has a bounded number of places', () => {
  const {
    tokens,
    ids: [parent, other],
  } = withParents(2)
  for (let at = 0; at < CHILD_LIMITS.placesMax; at++) store(tokens, childOf(other, `${at}`))
  assert.match(tokens.admit(childOf(parent, 'next'), 0).message, /the cluster has 20000 children/)
})

test('P15a: two children in one place both count, and the place is free only when both have expired', () => {
  const {
    tokens,
    ids: [parent],
  } = withParents()
  const [short, long] = [childOf(parent, 'short'), childOf(parent, 'long', { expiresAtMs: 1e12 })]
  for (const child of [short, long]) store(tokens, child, 'shared')
  tokens.applyRule(tokens.revocationOf(short.id))
  assert.deepEqual(
    tokens.list().map(({ id }) => id),
    [parent, long.id],
  )
  assert.notEqual(tokens.admit(childOf(parent, 'next', { expiresAtMs: 1e12 }), 1e11).value.place, 'shared')
})

test('P15: a child cannot take the id of another token, and so neither its accounts nor its revocation', () => {
  const {
    tokens,
    ids: [parent, other],
  } = withParents(2)
  const victim = childOf(other, 'victim')
  store(tokens, victim)
  const firstId = 'f'.repeat(12)
  const replaces = { id: 'e'.repeat(12), firstId, endsAtMs: 0 }
  tokens.apply({
    grant: { sha256: hashOfToken('heir'), scopes: ['call'], teams: [], note: '', replaces },
    issuedAtMs: 0,
  })
  for (const id of [other, firstId, victim.id]) {
    const twin = childOf(parent, 'twin', { sha256: id.padEnd(64, '0') })
    assert.match(tokens.admit(twin, 0).message, /is taken/)
    const rule = store(tokens, twin)
    assert.equal(tokens.find(twin.grant.sha256), undefined)
    tokens.applyRule({ ...rule, isRevoked: true })
  }
  assert.deepEqual([tokens.isRevoked(other), tokens.isRevoked(firstId)], [false, false])
})

test('P15: a child must expire, and can be neither a successor nor a parent', () => {
  const replaces = { id: 'e'.repeat(12), firstId: 'e'.repeat(12), endsAtMs: 0 }
  for (const more of [
    { expiresAtMs: undefined },
    { replaces },
    { parenthood: { publicKey: key.publicKey, keptChildren: [] } },
  ])
    assert.equal(decodeChild(bytesOf('a'.repeat(12), 'child', more)).code, 'validation_failed')
})
