/** A node with the operations of one owner. */
import assert from 'node:assert/strict'
import { claimsOf } from '@rollcall/core'
import type { EntityId, EntityRecord, JsonObject } from '@rollcall/protocol'
import { type NodeKey, nodeKeys, type Owner, ownerOf, signerOf } from './keys.ts'
import { startOfTime, TestNode } from './node.ts'
import { registration, update } from './operations.ts'
import { SETTINGS } from './settings.ts'
import { unwrap } from './unwrap.ts'

export const [key] = nodeKeys(1)
assert.ok(key)

export const owner = ownerOf('acting')
export const developer = signerOf('a developer')

export const started = (init: { ready?: boolean; zyndSignatures?: boolean; key?: NodeKey } = {}): TestNode =>
  new TestNode({
    key: init.key ?? key,
    time: startOfTime(),
    settings: { ...SETTINGS, zyndSignatures: init.zyndSignatures ?? true },
    ready: init.ready ?? true,
  })

export const later = (node: TestNode, ms: number): number => {
  node.time.wallMs += ms
  node.time.monotonicMs += ms
  return node.time.wallMs
}

/** Returns the holder of a record's display name. */
export const holderOfName = (node: TestNode, record: EntityRecord): EntityId | undefined => {
  const [name] = claimsOf(record)
  return name && node.state.claims.holder(name.key)
}

export const recordIn = (node: TestNode, { id }: Owner): EntityRecord => {
  const entry = node.entry(id)
  if (entry?.kind !== 'record') throw new Error(`${id} has no record`)
  return entry
}

export const registered = (node: TestNode, who: Owner = owner, name = 'an agent', by = developer): EntityRecord => {
  const operation = registration(who, node.wallMs, { name, developer: by })
  unwrap(node.operation({ type: 'register', operation }))
  return recordIn(node, who)
}

export const updated = (node: TestNode, fields: JsonObject, who: Owner = owner): ReturnType<TestNode['operation']> =>
  node.operation({ type: 'update', id: who.id, operation: update(who, later(node, 10), { fields }) })

export const codeOf = (result: ReturnType<TestNode['operation']>): string => (result.ok ? 'ok' : result.code)
