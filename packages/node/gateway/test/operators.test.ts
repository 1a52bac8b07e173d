import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AuditReport } from '@rollcall/core'
import { fail, ok } from '@rollcall/protocol'
import { postJson, startGateway, systemClock } from './support/harness.ts'
import { NODE, OTHER_NODE, WALL_MS } from './support/scripted-registry.ts'
import { until } from './support/within.ts'

const link = (number: number) => ({
  number,
  previous: new Uint8Array(32).fill(number - 1),
  hash: new Uint8Array(32).fill(number),
  fact: {
    atMs: WALL_MS + number,
    kind: 'active',
    subject: 'zns:1',
    from: 'inactive',
    to: 'active',
    reason: 'beat',
    homeNode: NODE,
    changedAtMs: WALL_MS,
  },
})

test('A1 the audit chain is listed in pages', async (t) => {
  const { registry, url } = await startGateway(t)
  registry.links = [1, 2, 3].map(link)
  const first = await (await fetch(`${url}/v1/audit?limit=2`)).json()
  assert.equal(first.node_id, NODE)
  assert.equal(first.next_after, 2)
  assert.deepEqual(first.links[0], {
    number: 1,
    previous: '00'.repeat(32),
    hash: '01'.repeat(32),
    at: new Date(WALL_MS + 1).toISOString(),
    kind: 'active',
    subject: 'zns:1',
    from: 'inactive',
    to: 'active',
    reason: 'beat',
    home_node: NODE,
    changed_at: new Date(WALL_MS).toISOString(),
  })
  const rest = await (await fetch(`${url}/v1/audit?after=${first.next_after}&limit=2`)).json()
  assert.deepEqual([rest.links.length, rest.links[0].number, 'next_after' in rest], [1, 3, false])
  assert.equal((await fetch(`${url}/v1/audit?after=-1`)).status, 422)
})

test('A1 verifications share one run for nine times its duration, and the result contains the first broken link', async (t) => {
  let nowMs = 0
  const clock = { ...systemClock, monotonicMs: () => nowMs }
  const { registry, gateway, url } = await startGateway(t, {}, { clock })
  let finish = (_: AuditReport): void => {}
  registry.onVerify = () =>
    new Promise((resolve) => {
      finish = resolve
    })
  const asked = [1, 2, 3].map(() => gateway.inject('/v1/audit/verify'))
  await until('the walk', () => registry.verifications === 1)
  await gateway.inject('/health')
  assert.equal(registry.verifications, 1)
  nowMs = 30_000
  finish({ result: 'broken', length: 9, oldest: 1, firstBrokenId: 4, reason: 'it was changed', witnesses: [] })
  for (const response of await Promise.all(asked)) {
    assert.deepEqual(response.json(), {
      node_id: NODE,
      ok: false,
      result: 'broken',
      length: 9,
      oldest: 1,
      reason: 'it was changed',
      witnesses: [],
      first_broken_id: 4,
      gaps: [],
    })
  }
  registry.onVerify = async () => ({ result: 'ok', length: 9, oldest: 1, witnesses: [OTHER_NODE] })
  nowMs = 299_000
  assert.equal((await gateway.inject('/v1/audit/verify')).json().ok, false)
  nowMs = 300_000
  assert.equal((await (await fetch(`${url}/v1/audit/verify`)).json()).ok, true)
  assert.equal(registry.verifications, 2)
})

test('only an admin can drain a node and revert it', async (t) => {
  let drained = 0
  const change = {
    drain: () => void drained++,
    resume: () => void drained--,
  }
  const { url, registry } = await startGateway(t, {}, change)
  const drain = (authorization?: string) =>
    fetch(`${url}/v1/admin/drain`, { method: 'POST', headers: authorization === undefined ? {} : { authorization } })
  assert.equal((await drain()).status, 401)
  assert.equal((await drain('Bearer guess')).status, 401)
  assert.equal(drained, 0)
  const response = await drain('Bearer let-me-in')
  assert.equal(response.status, 200)
  assert.equal((await response.json()).node_id, NODE)
  assert.equal(drained, 1)
  const undo = { method: 'DELETE', headers: { authorization: 'Bearer let-me-in' } }
  assert.equal((await fetch(`${url}/v1/admin/drain`, { method: 'DELETE' })).status, 401)
  assert.equal((await fetch(`${url}/v1/admin/drain`, undo)).status, 200)
  assert.equal(drained, 0)
  assert.match(registry.deeds.join(), /^drain token:\S+,resume token:\S+$/)
  const without = await startGateway(t)
  const headers = { authorization: 'Bearer let-me-in' }
  assert.equal((await fetch(`${without.url}/v1/admin/drain`, { method: 'POST', headers })).status, 404)
})

test('only an admin can add a peer', async (t) => {
  const dialed: string[] = []
  const addPeer = (address: string) => {
    if (!address.includes('/p2p/')) return fail('validation_failed', 'address has no node id', { field: 'address' })
    dialed.push(address)
    return ok(OTHER_NODE)
  }
  const { url } = await startGateway(t, {}, { addPeer })
  const address = `/ip4/10.0.0.2/tcp/9001/ws/p2p/${OTHER_NODE}`
  const post = (body: unknown, token?: string) =>
    postJson(`${url}/v1/network/peers`, body, token === undefined ? {} : { authorization: `Bearer ${token}` })
  assert.equal((await post({ address })).status, 401)
  assert.equal((await post({ address }, 'guess')).status, 401)
  assert.equal((await post({ address: 'b' }, 'let-me-in')).status, 422)
  assert.deepEqual(dialed, [])
  const response = await post({ address }, 'let-me-in')
  assert.equal(response.status, 201)
  const { node_id, address: returned } = await response.json()
  assert.deepEqual([node_id, returned, dialed], [OTHER_NODE, address, [address]])
})

test('only an admin can forget a node', async (t) => {
  const { url } = await startGateway(t)
  const forget = async (id: string, token: string): Promise<number> =>
    (await fetch(`${url}/v1/cluster/nodes/${id}`, { method: 'DELETE', headers: { authorization: `Bearer ${token}` } }))
      .status
  assert.equal(await forget(OTHER_NODE, 'guess'), 401)
  assert.equal(await forget(OTHER_NODE, 'let-me-in'), 200)
  assert.equal(await forget(NODE, 'let-me-in'), 404)
  assert.equal(await forget('node-b', 'let-me-in'), 422)
})

test('the newest 1000 bans are listed', async (t) => {
  const { registry, url } = await startGateway(t)
  const ban = { subject: OTHER_NODE, bannedAtMs: WALL_MS }
  const read = async () => (await fetch(`${url}/v1/cluster/bans`)).json()
  registry.bans = [ban]
  assert.deepEqual(await read(), { bans: [{ id: OTHER_NODE, banned_at: new Date(WALL_MS).toISOString() }], total: 1 })
  registry.bans = Array.from({ length: 1_001 }, () => ban)
  const { bans, total } = await read()
  assert.deepEqual([bans.length, total], [1_000, 1_001])
})
