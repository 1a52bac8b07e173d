/** Permissions, times and forms of owners' operations. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { entryDelta, type JsonObject, type Operation, operationsOf } from '@rollcall/protocol'
import { nodeKeys, ownerOf, signerOf } from './support/keys.ts'
import type { TestNode } from './support/node.ts'
import {
  deregistration,
  nativeOperation,
  registration,
  update,
  zyndDeregister,
  zyndRegister,
  zyndUpdate,
} from './support/operations.ts'
import { codeOf, developer, later, owner, recordIn, registered, started, updated } from './support/owner-node.ts'
import { unwrap } from './support/unwrap.ts'

describe('a registration', () => {
  test('L1, T1: creates an inactive record, durably, and publishes it', () => {
    const node = started()
    const effects = node.step({ type: 'register', token: 7, operation: registration(owner, node.wallMs) })
    assert.equal(effects.durable, true)
    assert.equal(node.shown(owner.id), 'inactive')
    assert.deepEqual(
      effects.transitions.map(({ kind, from, to, reason }) => ({ kind, from, to, reason })),
      [{ kind: 'registered', from: 'unknown', to: 'inactive', reason: 'owner' }],
    )
    assert.deepEqual(
      effects.publish.map((delta) => delta.kind === 'entry' && delta.entry.kind),
      ['record'],
    )
    const record = recordIn(node, owner)
    assert.deepEqual([record.registeredAtMs, record.updatedAtMs], [node.wallMs, node.wallMs])
  })

  test('M7: is rejected in either form if the entity has a live native record', () => {
    const node = started()
    registered(node)
    later(node, 10)
    assert.equal(
      codeOf(node.operation({ type: 'register', operation: registration(owner, node.wallMs) })),
      'already_registered',
    )
    assert.equal(codeOf(node.operation({ type: 'register', operation: zyndRegister(owner) })), 'already_registered')
  })

  test('I1: is rejected if entity_id is not derived from the key', () => {
    const node = started()
    const operation = registration(owner, node.wallMs, { fields: { entity_id: ownerOf('other').id } })
    assert.equal(codeOf(node.operation({ type: 'register', operation })), 'id_mismatch')
    assert.equal(node.state.entities.size, 0)
  })

  test('L1: leaves no state if a field is invalid', () => {
    const node = started()
    for (const fields of [{ name: '' }, { name: 'x'.repeat(101) }, { tags: 'no list' }, { entity_url: 'ftp://x' }]) {
      const operation = registration(owner, node.wallMs, { fields: fields as JsonObject })
      assert.equal(codeOf(node.operation({ type: 'register', operation })), 'validation_failed')
    }
    assert.equal(node.state.entities.size, 0)
  })

  test('L1: is rejected if the operation has another kind', () => {
    const node = started()
    const body = registration(owner, node.wallMs)
    for (const operation of [
      { ...body, kind: 'update' as const },
      { ...body, by: 'developer' as const },
    ]) {
      assert.equal(codeOf(node.operation({ type: 'register', operation })), 'malformed')
    }
  })
})

describe('the time of an operation', () => {
  test('M5: must be within the skew of the node’s clock, to the millisecond', () => {
    for (const [offMs, code] of [
      [60_000, 'ok'],
      [-60_000, 'ok'],
      [60_001, 'clock_skew'],
      [-60_001, 'clock_skew'],
    ] as const) {
      const node = started()
      const operation = registration(owner, node.wallMs + offMs)
      assert.equal(codeOf(node.operation({ type: 'register', operation })), code, `${offMs} ms`)
    }
  })

  test('M5: must be later than all known operations, independent of the node’s clock', () => {
    const node = started()
    // The owner's clock is 30 s behind the clock of the node.
    const issuedAtMs = node.wallMs - 30_000
    unwrap(node.operation({ type: 'register', operation: registration(owner, issuedAtMs) }))
    later(node, 20_000)
    const fields = { summary: 'later' }
    const at = (ms: number): Operation => update(owner, ms, { fields })
    assert.equal(codeOf(node.operation({ type: 'update', id: owner.id, operation: at(issuedAtMs) })), 'stale_write')
    assert.equal(codeOf(node.operation({ type: 'update', id: owner.id, operation: at(issuedAtMs + 1) })), 'ok')
    assert.equal(codeOf(node.operation({ type: 'update', id: owner.id, operation: at(issuedAtMs + 1) })), 'stale_write')
  })

  test('M5: is kept in the tombstone, so a captured registration cannot restore the entity', () => {
    const node = started()
    const first = registration(owner, node.wallMs)
    unwrap(node.operation({ type: 'register', operation: first }))
    const deletedMs = later(node, 10)
    unwrap(node.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, deletedMs) }))
    assert.equal(codeOf(node.operation({ type: 'register', operation: first })), 'stale_write')
    assert.equal(codeOf(node.operation({ type: 'register', operation: registration(owner, deletedMs) })), 'stale_write')
    assert.equal(codeOf(node.operation({ type: 'register', operation: registration(owner, deletedMs + 1) })), 'ok')
    assert.equal(recordIn(node, owner).registeredAtMs, deletedMs + 1)
  })
})

const inZyndsForm = (): TestNode => {
  const node = started()
  unwrap(node.operation({ type: 'register', operation: zyndRegister(owner) }))
  return node
}

describe('operations in Zynd’s forms', () => {
  const end = (node: TestNode, operation: Operation): string =>
    codeOf(node.operation({ type: 'deregister', id: owner.id, operation }))

  test('M4: get the time of their acceptance, later than all known operations', () => {
    const node = inZyndsForm()
    assert.equal(recordIn(node, owner).registeredAtMs, node.wallMs)
    const change = (summary: string): string =>
      codeOf(node.operation({ type: 'update', id: owner.id, operation: zyndUpdate(owner, { summary }) }))
    assert.deepEqual([change('a'), change('b')], ['ok', 'ok'])
    const { updatedAtMs, profile } = recordIn(node, owner)
    assert.deepEqual([updatedAtMs, profile.summary], [node.wallMs + 2, 'b'])
  })

  test('M3: must have the same form as the registration', () => {
    const node = inZyndsForm()
    assert.equal(codeOf(updated(node, { summary: 's' })), 'form_mismatch')
    const other = started()
    registered(other)
    const zynd = zyndUpdate(owner, { summary: 's' })
    assert.equal(codeOf(other.operation({ type: 'update', id: owner.id, operation: zynd })), 'form_mismatch')
  })

  test('M7: can be replaced by a native registration, which allows native updates', () => {
    const node = inZyndsForm()
    assert.equal(codeOf(node.operation({ type: 'register', operation: zyndRegister(owner) })), 'already_registered')
    const operation = registration(owner, node.wallMs - 1_000, { name: 'native' })
    assert.equal(codeOf(node.operation({ type: 'register', operation })), 'ok')
    assert.equal(recordIn(node, owner).profile.name, 'native')
    assert.equal(codeOf(updated(node, { summary: 's' })), 'ok')
  })

  test('M4: cannot end or replace a native registration', () => {
    const node = started()
    registered(node)
    assert.equal(end(node, zyndDeregister(owner)), 'form_mismatch')
    assert.equal(end(node, deregistration(owner, later(node, 1))), 'ok')
    assert.equal(codeOf(node.operation({ type: 'register', operation: zyndRegister(owner) })), 'form_mismatch')
  })

  test('L10: can be replayed to deregister an entity', () => {
    const node = inZyndsForm()
    const captured = zyndDeregister(owner)
    assert.equal(end(node, captured), 'ok')
    unwrap(node.operation({ type: 'register', operation: zyndRegister(owner) }))
    assert.equal(end(node, captured), 'ok')
  })
})

describe('an update', () => {
  test('M2: keeps the registration', () => {
    const node = started()
    const before = registered(node)
    unwrap(updated(node, { summary: 'new', tags: ['b'] }))
    const after = recordIn(node, owner)
    assert.deepEqual([after.registeredAtMs, after.updatedAtMs], [before.registeredAtMs, node.wallMs])
    assert.deepEqual([after.profile.summary, after.profile.tags, after.profile.name], ['new', ['b'], 'an agent'])
    assert.equal(node.shown(owner.id), 'inactive')
  })

  test('I3: keeps the signed body of earlier updates in effect and drops the others', () => {
    const node = started()
    registered(node)
    unwrap(updated(node, { summary: 'one', version: '1' }))
    unwrap(updated(node, { category: 'two' }))
    unwrap(updated(node, { summary: 'three' }))
    assert.equal(operationsOf(recordIn(node, owner)).length, 4)
    unwrap(updated(node, { version: '2' }))
    assert.equal(operationsOf(recordIn(node, owner)).length, 4, 'the first update is no longer in effect')
    const { summary, version, category } = recordIn(node, owner).profile
    assert.deepEqual([summary, version, category], ['three', '2', 'two'])
  })

  test('M2: returns the record unchanged if it sets no field', () => {
    const node = started()
    const before = registered(node)
    const digest = node.digest()
    assert.deepEqual(unwrap(updated(node, {})), { id: owner.id, timeMs: before.updatedAtMs })
    assert.equal(node.digest(), digest)
    assert.equal(recordIn(node, owner), before)
    const zynd = inZyndsForm()
    const unchanged = zynd.digest()
    const empty = zyndUpdate(owner, { signature: 'ed25519:whatever' })
    assert.equal(codeOf(zynd.operation({ type: 'update', id: owner.id, operation: empty })), 'ok')
    assert.equal(zynd.digest(), unchanged)
  })

  test('I1: must not contain identity fields', () => {
    const node = started()
    registered(node)
    for (const field of ['public_key', 'entity_type', 'developer_id', 'developer_proof']) {
      assert.equal(codeOf(updated(node, { [field]: 'x', summary: 's' })), 'validation_failed', field)
      const zynd = zyndUpdate(owner, { [field]: 'x', summary: 's' })
      assert.equal(
        codeOf(inZyndsForm().operation({ type: 'update', id: owner.id, operation: zynd })),
        'validation_failed',
        field,
      )
    }
  })

  test('I3: must name the entity in the native form, or it would be valid for all entities of the developer', () => {
    const node = started()
    registered(node)
    const unnamed = nativeOperation('update', owner, { body: { summary: 's' }, issuedAtMs: later(node, 1) })
    assert.equal(codeOf(node.operation({ type: 'update', id: owner.id, operation: unnamed })), 'id_mismatch')
    const nobody = nativeOperation('deregister', owner, { body: {}, issuedAtMs: later(node, 1) })
    assert.equal(codeOf(node.operation({ type: 'deregister', id: owner.id, operation: nobody })), 'id_mismatch')
    const foreign = deregistration(ownerOf('other'), later(node, 1))
    assert.equal(codeOf(node.operation({ type: 'deregister', id: owner.id, operation: foreign })), 'id_mismatch')
    const zynd = zyndUpdate(owner, { entity_id: ownerOf('other').id, summary: 's' })
    assert.equal(codeOf(inZyndsForm().operation({ type: 'update', id: owner.id, operation: zynd })), 'id_mismatch')
  })

  test('I3a: signed by a developer is accepted only from the developer of the record', () => {
    const node = started()
    registered(node)
    const stranger = signerOf('another developer')
    const updateBy = (by: typeof developer): Operation =>
      update(owner, later(node, 1), { fields: { summary: 's' }, developer: by })
    const { id } = owner
    const rejected = { type: 'update', id, operation: updateBy(stranger), developerKey: stranger.publicKey } as const
    assert.equal(codeOf(node.operation(rejected)), 'forbidden')
    assert.equal(
      codeOf(node.operation({ type: 'update', id, operation: updateBy(developer) })),
      'forbidden',
      'no key was verified',
    )
    const allowed = { type: 'update', id, operation: updateBy(developer), developerKey: developer.publicKey } as const
    assert.equal(codeOf(node.operation(allowed)), 'ok')
    const end = deregistration(owner, later(node, 1), stranger)
    assert.equal(
      codeOf(node.operation({ type: 'deregister', id, operation: end, developerKey: stranger.publicKey })),
      'forbidden',
    )
  })

  test('I3: signed by a developer is rejected if the record has none', () => {
    const node = started()
    unwrap(node.operation({ type: 'register', operation: registration(owner, node.wallMs) }))
    const operation = update(owner, later(node, 1), { fields: { summary: 's' }, developer })
    const { publicKey } = developer
    assert.equal(
      codeOf(node.operation({ type: 'update', id: owner.id, operation, developerKey: publicKey })),
      'forbidden',
    )
  })

  test('L1: reports whether the entity is unregistered or deregistered', () => {
    const node = started()
    assert.equal(codeOf(updated(node, { summary: 's' })), 'entity_not_found')
    registered(node)
    unwrap(node.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, later(node, 1)) }))
    assert.equal(codeOf(updated(node, { summary: 's' })), 'entity_deregistered')
    const again = deregistration(owner, later(node, 1))
    assert.equal(codeOf(node.operation({ type: 'deregister', id: owner.id, operation: again })), 'entity_deregistered')
  })
})

describe('a node', () => {
  test('S4: that is not ready rejects all writes, and is ready after a complete sync', () => {
    const node = started({ ready: false })
    assert.equal(
      codeOf(node.operation({ type: 'register', operation: registration(owner, node.wallMs) })),
      'node_not_ready',
    )
    const [, peer] = nodeKeys(2)
    assert.ok(peer)
    const source = started({ key: peer })
    const record = registered(source)
    node.step({ type: 'deltas', deltas: [entryDelta(record)], from: peer.id, source: 'sync' })
    assert.equal(codeOf(updated(node, { summary: 's' })), 'node_not_ready')
    const end = deregistration(owner, later(node, 1))
    assert.equal(codeOf(node.operation({ type: 'deregister', id: owner.id, operation: end })), 'node_not_ready')
    assert.equal(recordIn(node, owner), record)
    node.step({ type: 'ready' })
    assert.equal(codeOf(updated(node, { summary: 's' })), 'ok')
  })

  test('L10a: accepts Zynd’s forms only if they are enabled', () => {
    const node = started({ zyndSignatures: false })
    assert.equal(codeOf(node.operation({ type: 'register', operation: zyndRegister(owner) })), 'forbidden')
    registered(node)
    const { id } = owner
    assert.equal(
      codeOf(node.operation({ type: 'update', id, operation: zyndUpdate(owner, { summary: 's' }) })),
      'forbidden',
    )
    assert.equal(codeOf(node.operation({ type: 'deregister', id, operation: zyndDeregister(owner) })), 'forbidden')
  })

  test('T1: has every acknowledged operation on disk after a crash', () => {
    const node = started()
    registered(node)
    node.restart(100)
    assert.equal(node.entry(owner.id)?.kind, 'record')
    unwrap(updated(node, { summary: 'kept' }))
    node.restart(100)
    assert.equal(recordIn(node, owner).profile.summary, 'kept')
    unwrap(node.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, later(node, 1)) }))
    node.restart(100)
    assert.equal(node.entry(owner.id)?.kind, 'tombstone')
  })
})
