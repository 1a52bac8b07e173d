/** Beats that a node keeps for every entity. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeptBeat, keepBeat } from '@rollcall/core'
import { equalBeats } from '@rollcall/protocol'
import { nativeBeat, zyndBeat } from './support/beats.ts'
import { clusterWith } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { ownerOf } from './support/keys.ts'

const owner = ownerOf('e')

test('a kept beat takes the values of the next one, and its copies do not', () => {
  const { id: node } = new Cluster({ count: 1 }).at(0)
  const [first, second] = [nativeBeat(owner, node, 1_000), zyndBeat(owner, 2_000)]
  const kept = new KeptBeat(first)
  const copy = kept.copy()
  assert.equal(keepBeat(kept, second), kept)
  assert.ok(equalBeats(kept, second))
  assert.ok(equalBeats(copy, first))
})

test('a kept beat does not keep the message that contained it in memory', () => {
  const { id: node } = new Cluster({ count: 1 }).at(0)
  const beat = nativeBeat(owner, node, 1_000)
  const message = new Uint8Array(100_000)
  message.set(beat.signature)
  const kept = new KeptBeat({ ...beat, signature: message.subarray(0, beat.signature.length) })
  assert.ok(kept.signature.buffer.byteLength <= 1024)
})

test('L3: a message that waits to be sent does not change when the next beat arrives', () => {
  const cluster = new Cluster({ count: 1 })
  const client = clusterWith(cluster)
  const timeMs = client.nowMs
  const [message] = client.beat().effects.publish
  cluster.jump(30_000)
  client.beat()
  assert.ok(message?.kind === 'beat')
  assert.equal(message.beat.timeMs, timeMs)
})
