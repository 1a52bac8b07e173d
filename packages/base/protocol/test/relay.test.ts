import assert from 'node:assert/strict'
import { test } from 'node:test'
import { entityIdOf, exposedPathOf } from '../src/index.ts'

test('R1: an entity is not exposed at a path that leaves its own address', () => {
  const id = entityIdOf('agent', new Uint8Array(32))
  const pathOf = (path: string) =>
    exposedPathOf({ id, profile: { url: `http://relay/${id}${path}`, relayAllow: ['anyone'] } })
  for (const path of ['/', '/mcp', '/v1..2/a.', '/a?next=/../b']) assert.equal(pathOf(path), path)
  for (const path of ['/../other/', '/a/%2E%2e/..', '/.%2e?a', '/..\\other', '/.\t./other'])
    assert.equal(pathOf(path), undefined)
})
