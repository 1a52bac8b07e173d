import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nodeIdOf } from '@rollcall/protocol'
import { Members } from '../src/state/members.ts'
import { Cluster } from './support/cluster.ts'

const [self, other] = [1, 2].map((byte) => nodeIdOf(new Uint8Array(32).fill(byte)))

test('S3a: a node without a status is suspect after 15 s and dead after the inactive threshold', () => {
  assert.ok(self !== undefined && other !== undefined)
  const members = new Members(self, { suspectMs: 15_000, deadMs: 300_000, skewMs: 60_000 })
  const member = members.add(other, 1_000)
  const stateAfter = (silentMs: number): string => members.state(member, 1_000 + silentMs)
  assert.deepEqual([14_999, 15_000, 299_999, 300_000].map(stateAfter), ['alive', 'suspect', 'suspect', 'dead'])
})

test('A1a: a node reports at most once an hour that a member lost or changed links of its audit chain', () => {
  const cluster = new Cluster({ count: 2 })
  const [node, peer] = [cluster.at(0), cluster.at(1)]
  const noticesOf = (number: number, hash: number) => {
    const audit = { number, hash: new Uint8Array(32).fill(hash), signature: new Uint8Array(64) }
    const status = { ...peer.status(), audit }
    return node
      .step({ type: 'status', certifiedAtMs: 0, origin: peer.id, status, isConnected: true })
      .notices.filter(({ type }) => type === 'audit_rewritten')
  }
  for (const number of [5, 5, 9]) assert.deepEqual(noticesOf(number, number), [])
  assert.deepEqual(noticesOf(6, 6), [{ type: 'audit_rewritten', peer: peer.id, link: 6, knownLink: 9 }])
  for (const number of [6, 10, 7, 10]) assert.deepEqual(noticesOf(number, number), [])
  node.time.monotonicMs += 3_600_000
  assert.deepEqual(noticesOf(10, 0), [{ type: 'audit_rewritten', peer: peer.id, link: 10, knownLink: 10 }])
})
