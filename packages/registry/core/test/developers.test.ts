import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { fullNameKey, handleKey, itemOf, merge } from '@rollcall/core'
import { developerRecordWith, type Entry, entryDelta, LIMITS, type Operation } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './support/cases.ts'
import {
  aboutItself,
  binding,
  type Developer,
  developerNamed,
  developerRecordOf,
  developerRegistration,
  developersAct,
  developerTombstone,
} from './support/developers.ts'
import { nodeKeys, ownerOf } from './support/keys.ts'
import { startOfTime, TestNode } from './support/node.ts'
import { deregistration, registration, update, zyndRegister } from './support/operations.ts'
import { FAST } from './support/settings.ts'
import { unwrap } from './support/unwrap.ts'

const keys = nodeKeys(2)
const alice = developerNamed('developer alice')
const mallory = developerNamed('developer mallory')

const hashOf = (held: Entry | undefined): string =>
  held === undefined ? 'nothing' : Buffer.from(itemOf(held).hash).toString('hex')

const atMs = fc.integer({ min: 1, max: 6 })
const live: fc.Arbitrary<Entry> = fc
  .record({
    registeredAtMs: atMs,
    handle: fc.constantFrom(undefined, 'alice', 'bob'),
    updates: fc.array(fc.record({ afterMs: atMs, name: fc.constantFrom('A', 'B'), claims: fc.boolean() })),
  })
  .map(({ registeredAtMs, handle, updates }) => {
    const record = developerRecordOf(alice, { registeredAtMs, ...(handle === undefined ? {} : { handle }) })
    const operations = updates.map(({ afterMs, name, claims }) =>
      claims
        ? aboutItself(alice, 'claim_handle', registeredAtMs + afterMs, { handle: 'carol' })
        : aboutItself(alice, 'update_developer', registeredAtMs + afterMs, { name }),
    )
    return unwrap(developerRecordWith(record, operations))
  })
const dead: fc.Arbitrary<Entry> = atMs.map((ms) => developerTombstone(alice, ms))
const entry = fc.oneof({ weight: 3, arbitrary: live }, dead)

const join = (...entries: readonly Entry[]): Entry | undefined =>
  entries.reduce<Entry | undefined>((sum, one) => merge(sum, one), undefined)

describe('merging developers', () => {
  test('M8: is commutative, associative and idempotent, compared by item hash', async () => {
    await fc.assert(
      fc.property(entry, entry, entry, (a, b, c) => {
        assert.equal(hashOf(join(a, b)), hashOf(join(b, a)))
        const right = join(b, c)
        assert.ok(right)
        assert.equal(hashOf(join(a, b, c)), hashOf(join(a, right)))
        const held = join(a, b)
        assert.equal(merge(held, a), held)
        assert.equal(merge(held, b), held)
      }),
      cases(100),
    )
  })

  test('M1: keeps the later registration or deregistration', () => {
    const end = developerTombstone(alice, 3)
    const before = developerRecordOf(alice, { registeredAtMs: 2 })
    const after = developerRecordOf(alice, { registeredAtMs: 4 })
    assert.equal(join(end, before), end)
    assert.equal(join(before, end), end)
    assert.equal(join(end, after), after)
  })
})

class Scene {
  readonly node: TestNode
  constructor() {
    const [key] = keys
    assert.ok(key)
    this.node = new TestNode({ key, time: startOfTime(), settings: FAST })
  }

  /** Returns an owner's time later than all previous ones. */
  now(): number {
    this.node.time.wallMs += 1
    this.node.time.monotonicMs += 1
    return Math.floor(this.node.wallMs)
  }

  say({ id, signer }: Developer, operation: Operation): string {
    const result = this.node.operation({ type: 'developer', id, operation, publicKey: signer.publicKey })
    return result.ok ? 'ok' : result.code
  }

  name({ signer }: Developer, id: ReturnType<typeof ownerOf>['id'], operation: Operation): string {
    const result = this.node.operation({ type: 'name', id, operation, developerKey: signer.publicKey })
    return result.ok ? 'ok' : result.code
  }

  holder(handle: string): string | undefined {
    return this.node.state.claims.holder(handleKey(handle))
  }
}

describe('operations of developers', () => {
  test('N1d: a handle has one holder, a developer has one handle, and a release frees it', () => {
    const scene = new Scene()
    assert.equal(
      scene.say(alice, aboutItself(alice, 'claim_handle', scene.now(), { handle: 'alice' })),
      'developer_not_found',
    )
    assert.equal(scene.say(alice, developerRegistration(alice, scene.now(), { name: 'Alice' })), 'ok')
    assert.equal(scene.say(mallory, developerRegistration(mallory, scene.now(), { name: 'M' })), 'ok')
    const claim = (developer: Developer, handle: string) =>
      scene.say(developer, aboutItself(developer, 'claim_handle', scene.now(), { handle }))
    assert.equal(claim(alice, 'alice'), 'ok')
    const before = scene.node.digest()
    assert.equal(claim(alice, 'alice'), 'ok')
    assert.equal(scene.node.digest(), before, 'repeating the claim changes nothing')
    assert.equal(claim(alice, 'second'), 'conflict_duplicate_name')
    assert.equal(claim(mallory, 'alice'), 'conflict_duplicate_name')
    assert.equal(claim(mallory, 'admin'), 'validation_failed')
    assert.equal(scene.holder('alice'), alice.id)
    const release = (developer: Developer) =>
      scene.say(developer, aboutItself(developer, 'release_handle', scene.now(), { handle: 'alice' }))
    assert.equal(release(mallory), 'not_found')
    assert.equal(release(alice), 'ok')
    assert.equal(scene.holder('alice'), undefined)
    assert.equal(claim(mallory, 'alice'), 'ok')
    assert.equal(scene.holder('alice'), mallory.id)
    assert.equal(scene.say(mallory, aboutItself(mallory, 'deregister_developer', scene.now())), 'ok')
    assert.equal(scene.holder('alice'), undefined)
  })

  test('N1b, N1c: if two records claim a handle, the earlier claim holds it in any order of arrival, and the loser is notified', () => {
    const [, peer] = keys
    assert.ok(peer)
    const older = (scene: Scene): Entry => {
      const registeredAtMs = Math.floor(scene.node.wallMs) - 5_000
      return developerRecordOf(mallory, { registeredAtMs, handle: 'alice' })
    }
    const scene = new Scene()
    assert.equal(scene.say(alice, developerRegistration(alice, scene.now(), { handle: 'alice' })), 'ok')
    const effects = scene.node.step({
      type: 'deltas',
      deltas: [entryDelta(older(scene))],
      from: peer.id,
      source: 'sync',
    })
    assert.equal(scene.holder('alice'), mallory.id)
    assert.deepEqual(
      effects.claims.map(({ claim, before, holder, lost }) => ({ key: claim.key, before, holder, lost })),
      [{ key: '@alice', before: alice.id, holder: mallory.id, lost: [alice.id] }],
    )
    // A later claim loses when it arrives.
    const late = new Scene()
    late.node.step({ type: 'deltas', deltas: [entryDelta(older(late))], from: peer.id, source: 'sync' })
    const registeredAtMs = Math.floor(late.node.wallMs)
    const later = developerRecordOf(alice, { registeredAtMs, handle: 'alice' })
    const told = late.node.step({ type: 'deltas', deltas: [entryDelta(later)], from: peer.id, source: 'sync' })
    assert.deepEqual(
      told.claims.map(({ before, holder, lost }) => ({ before, holder, lost })),
      [{ before: mallory.id, holder: mallory.id, lost: [alice.id] }],
    )
  })

  test('N2: a developer known from an entity’s proof exists, and its own record starts with a registration', () => {
    const scene = new Scene()
    const owner = ownerOf('proven')
    const { state } = scene.node
    const operation = registration(owner, scene.now(), { developer: alice.signer })
    assert.ok(scene.node.operation({ type: 'register', operation }).ok)
    assert.equal(state.entities.has(alice.id), false, 'it has no entry, since two nodes could create it twice')
    assert.deepEqual([...state.owned.entities(alice.id)], [owner.id])
    const early = aboutItself(alice, 'update_developer', scene.now(), { name: 'Alice' })
    assert.equal(scene.say(alice, early), 'developer_not_found')
    assert.equal(scene.say(alice, developerRegistration(alice, scene.now())), 'ok')
    assert.equal(scene.say(alice, developerRegistration(alice, scene.now())), 'already_registered')
    assert.equal(state.developers, 1)
    assert.equal(scene.say(alice, aboutItself(alice, 'deregister_developer', scene.now())), 'ok')
    // Its entities remain, but their proofs do not override its deregistration.
    assert.equal(
      scene.say(alice, aboutItself(alice, 'update_developer', scene.now(), { name: 'A' })),
      'developer_not_found',
    )
    assert.equal(scene.node.shown(owner.id), 'inactive')
    assert.equal(scene.say(alice, developerRegistration(alice, scene.now())), 'ok')
  })

  test('T1, L10: operations signed before the deregistration, or before the latest operation, are rejected', () => {
    const scene = new Scene()
    const first = developerRegistration(alice, scene.now(), { handle: 'alice' })
    const claim = aboutItself(alice, 'claim_handle', scene.now(), { handle: 'alice' })
    assert.equal(scene.say(alice, first), 'ok')
    const release = aboutItself(alice, 'release_handle', scene.now(), { handle: 'alice' })
    assert.equal(scene.say(alice, release), 'ok')
    assert.equal(scene.say(alice, claim), 'stale_write')
    assert.equal(scene.say(alice, aboutItself(alice, 'deregister_developer', scene.now())), 'ok')
    assert.equal(scene.say(alice, first), 'stale_write')
    const wide = { ...first, text: first.text.replace(/"issued_at":\d+/, `"issued_at":${scene.now() + 90_000}`) }
    assert.equal(scene.say(alice, wide), 'clock_skew')
    const late = new TestNode({ key: keys[0] ?? assert.fail(), time: startOfTime(), settings: FAST, ready: false })
    const { id, signer } = alice
    const rejected = late.operation({ type: 'developer', id, operation: first, publicKey: signer.publicKey })
    assert.ok(!rejected.ok && rejected.code === 'node_not_ready')
  })

  test('N3: only the developer of an entity can bind its name, and the latest operation wins', () => {
    const scene = new Scene()
    const { state } = scene.node
    const [one, two] = [ownerOf('named one'), ownerOf('named two')]
    for (const owner of [one, two]) {
      const operation = registration(owner, scene.now(), { name: owner.id, developer: alice.signer })
      assert.ok(scene.node.operation({ type: 'register', operation }).ok)
    }
    const bind = (developer: Developer, id: typeof one.id, entity_name: string, version = '') =>
      scene.name(developer, id, binding(developer, id, scene.now(), { entity_name, version }))
    assert.equal(bind(mallory, one.id, 'stocks'), 'forbidden')
    assert.equal(bind(alice, one.id, 'No'), 'validation_failed')
    const unbound = scene.node.digest()
    assert.equal(bind(alice, two.id, 'stocks'), 'not_found', 'the developer has no handle')
    assert.equal(scene.node.digest(), unbound, 'an error changes nothing')
    assert.equal(scene.say(alice, developerRegistration(alice, scene.now(), { handle: 'alice' })), 'ok')
    assert.equal(bind(alice, one.id, 'stocks', '1'), 'ok')
    assert.equal(bind(alice, two.id, 'stocks'), 'conflict_duplicate_name')
    const digest = scene.node.digest()
    assert.equal(bind(alice, one.id, 'stocks', '1'), 'ok')
    assert.equal(scene.node.digest(), digest, 'repeating the binding changes nothing')
    const claim = (): unknown => bindingOf(scene, one.id)?.claimMs
    const first = claim()
    assert.equal(bind(alice, one.id, 'stocks', '2'), 'ok')
    assert.deepEqual(claim(), first, 'a new version of a name keeps the claim')
    assert.equal(bind(alice, one.id, 'shares'), 'ok')
    assert.equal(bind(alice, two.id, 'stocks'), 'conflict_duplicate_name', 'a second name does not free the first')
    // The entity can still set a name in its profile. The names bound by its developer remain.
    const renamed = update(one, scene.now(), { fields: { entity_name: 'bonds' } })
    assert.ok(scene.node.operation({ type: 'update', id: one.id, operation: renamed }).ok)
    assert.equal(bindingOf(scene, one.id)?.name, 'bonds')
    assert.equal(state.claims.holder(fullNameKey(alice.id, 'stocks')), one.id)
    const release = (id: typeof one.id, entity_name: string) =>
      scene.name(
        alice,
        id,
        developersAct(alice, 'release_name', { body: { entity_id: id, entity_name }, issuedAtMs: scene.now() }),
      )
    assert.equal(release(one.id, 'stocks'), 'ok')
    assert.equal(release(one.id, 'stocks'), 'not_found')
    assert.equal(bind(alice, two.id, 'stocks'), 'ok')
    assert.equal(release(two.id, 'stocks'), 'ok')
    assert.equal(bindingOf(scene, two.id), undefined)
    for (let i = 1; i <= LIMITS.namesMax; i++) assert.equal(bind(alice, two.id, `name-${i}`), 'ok')
    assert.equal(bind(alice, two.id, 'one-more'), 'validation_failed', 'name-1 would be lost')
    assert.equal(state.claims.holder(fullNameKey(alice.id, 'name-1')), two.id)
    assert.ok(scene.node.operation({ type: 'deregister', id: one.id, operation: deregistration(one, scene.now()) }).ok)
    assert.equal(state.claims.holder(fullNameKey(alice.id, 'bonds')), undefined)
  })

  test('N3a: a taken or invalid name does not cause a registration to fail', () => {
    const scene = new Scene()
    for (const [i, entity_name] of ['stocks', 'stocks', 'No', '3d', ''].entries()) {
      const owner = ownerOf(`best effort ${i}`)
      const fields = { entity_name }
      const operation = zyndRegister(owner, { name: `agent ${i}`, developer: alice.signer, fields })
      assert.ok(scene.node.operation({ type: 'register', operation }).ok, entity_name)
    }
    assert.equal(scene.node.state.claims.holder(fullNameKey(alice.id, 'stocks')), ownerOf('best effort 0').id)
    assert.ok(scene.node.state.claims.has(fullNameKey(alice.id, 'stocks'), ownerOf('best effort 1').id))
    assert.equal(bindingOf(scene, ownerOf('best effort 2').id), undefined)
  })
})

const bindingOf = (scene: Scene, id: ReturnType<typeof ownerOf>['id']) => {
  const entry = scene.node.entry(id)
  return entry?.kind === 'record' ? entry.bindings.at(-1) : undefined
}
