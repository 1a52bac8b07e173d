/** Gossip of beats that only renew the leases of active entities (L3, L3d). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { renewalDelayMs, renewalPeriodMs } from '@rollcall/core'
import { goodbye, zyndBeat } from './support/beats.ts'
import { Client, clusterWith } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { ownerOf } from './support/keys.ts'
import { SETTINGS } from './support/settings.ts'

const RENEWAL_MS = renewalPeriodMs(SETTINGS)
const DELAY_MS = renewalDelayMs(SETTINGS)

test('L3: renewals are spread over time, because renewal periods start at different times', () => {
  const cluster = new Cluster({ count: 1 })
  const node = cluster.at(0)
  const clients = Array.from({ length: 40 }, (_, i) => new Client({ cluster, node, owner: ownerOf(`many ${i}`) }))
  for (const client of clients) {
    client.register()
    client.beat()
  }
  const perInterval = Array.from({ length: RENEWAL_MS / SETTINGS.intervalMs }, () => {
    cluster.jump(SETTINGS.intervalMs - DELAY_MS)
    for (const client of clients) client.beat()
    cluster.jump(DELAY_MS)
    return node.tick().publish.length
  })
  assert.equal(
    perInterval.reduce((sum, count) => sum + count),
    clients.length,
  )
  for (const count of perInterval) assert.ok(count >= 3 && count <= 20, perInterval.join(', '))
})

test('L3d: renewals wait at most a tenth of an interval, so that they share a message', () => {
  const cluster = new Cluster({ count: 2 })
  const [node, other] = [cluster.at(0), cluster.at(1)]
  const clients = Array.from({ length: 20 }, (_, i) => new Client({ cluster, node, owner: ownerOf(`many ${i}`) }))
  for (const client of clients) {
    client.register()
    assert.equal(client.beat().effects.publish.length, 1, 'the first beat is gossiped at once')
  }
  cluster.jump(RENEWAL_MS)
  cluster.sent.length = 0
  const beatMs = clients.map((client) => {
    cluster.jump(DELAY_MS / clients.length)
    node.tick()
    client.beat()
    return client.nowMs
  })
  cluster.jump(DELAY_MS)
  node.tick()
  assert.deepEqual(
    clients.map((client) => other.state.entities.get(client.id)?.live.newest?.timeMs),
    beatMs,
  )
  assert.ok(cluster.sent.length <= 2, `${cluster.sent.length} messages`)
})

test('L3d: a node that stops gossips the waiting renewals, but none after a goodbye', () => {
  const cluster = new Cluster({ count: 2 })
  const client = clusterWith(cluster)
  const node = cluster.at(0)
  const leaving = new Client({ cluster, node, owner: ownerOf('leaving') })
  leaving.register()
  for (const { owner } of [client, leaving]) node.beat(owner.id, zyndBeat(owner, client.nowMs))
  cluster.jump(RENEWAL_MS)
  for (const { owner } of [client, leaving]) node.beat(owner.id, zyndBeat(owner, client.nowMs))
  cluster.jump(1)
  const { effects } = node.beat(leaving.id, goodbye(leaving.owner, node.id, client.nowMs))
  assert.equal(effects.publish.length, 1, 'a goodbye is gossiped at once')
  assert.deepEqual(
    node.step({ type: 'flush', isLast: true }).publish.map(({ id }) => id),
    [client.id],
  )
})

test('L3d, L8: a node answers a goodbye at once while a later renewal waits', () => {
  const cluster = new Cluster({ count: 2 })
  const client = clusterWith(cluster)
  const [one, two] = [cluster.at(0), cluster.at(1)]
  client.beat()
  cluster.jump(RENEWAL_MS)
  const before = goodbye(client.owner, two.id, client.nowMs - 1)
  client.beat()
  const received = { kind: 'beat', id: client.id, beat: before } as const
  const effects = one.step({ type: 'deltas', deltas: [received], from: two.id, source: 'gossip' })
  assert.equal(effects.publish.length, 1)
})
