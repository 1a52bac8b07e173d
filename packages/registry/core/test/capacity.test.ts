/** Capacity limits for clients and peers (B3). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unitsOf } from '@rollcall/core'
import { Cluster } from './support/cluster.ts'
import { ownerOf } from './support/keys.ts'
import { registration, update } from './support/operations.ts'
import { SETTINGS } from './support/settings.ts'

const outcome = (result: { readonly ok: boolean; readonly code?: string }): string => result.code ?? 'ok'

test('B3: a developer has a limited number of entities and can still update them', () => {
  const cluster = new Cluster({ count: 1, settings: { ...SETTINGS, entitiesPerDeveloperMax: 2 } })
  const node = cluster.at(0)
  const developer = ownerOf('developer').signer
  const register = (name: string): string =>
    outcome(
      node.operation({ type: 'register', operation: registration(ownerOf(name), node.wallMs, { name, developer }) }),
    )
  assert.deepEqual(['a', 'b', 'c'].map(register), ['ok', 'ok', 'quota_exceeded'])
  cluster.jump(1)
  const operation = update(ownerOf('a'), node.wallMs, { fields: { summary: 'new' } })
  assert.equal(outcome(node.operation({ type: 'update', id: ownerOf('a').id, operation })), 'ok')
})

test('B3: an entry with much text uses more capacity, and cannot grow on a node that is full', () => {
  const cluster = new Cluster({ count: 1, settings: { ...SETTINGS, entitiesMax: 4 } })
  const node = cluster.at(0)
  const owner = ownerOf('a')
  const fields = { padding: 'x'.repeat(9_000) }
  assert.equal(
    outcome(node.operation({ type: 'register', operation: registration(owner, node.wallMs, { fields }) })),
    'ok',
  )
  const entry = node.entry(owner.id)
  assert.ok(entry)
  assert.deepEqual([unitsOf(entry), node.state.units], [3, 3])
  cluster.jump(1)
  const grown = (summary: string, padding: string): string => {
    const operation = update(owner, node.wallMs, { fields: { summary, padding } })
    return outcome(node.operation({ type: 'update', id: owner.id, operation }))
  }
  assert.equal(grown('long', 'x'.repeat(8_000)), 'registry_full')
  assert.equal(grown('short', ''), 'ok')
})
