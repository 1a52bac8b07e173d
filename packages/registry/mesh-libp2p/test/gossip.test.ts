import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type GossipSub, TopicValidatorResult } from '@libp2p/gossipsub'
import { nodeIdOf } from '@rollcall/protocol'
import { CountingMetrics } from '@rollcall/testkit'
import { Gossip } from '../src/gossip.ts'
import { DEFAULT_LIMITS } from '../src/settings.ts'
import { silentLog } from './support.ts'

const [A, B, C] = [1, 2, 3].map((n) => nodeIdOf(new Uint8Array(32).fill(n)))

type Validator = (from: unknown, message: { readonly data: Uint8Array }) => Promise<TopicValidatorResult>

test('G7: a peer that floods a node with messages leaves room for those of others', async () => {
  const validators = new Map<string, Validator>()
  const pubsub = { streamsOutbound: new Map(), topicValidators: validators, subscribe: () => undefined }
  const metrics = new CountingMetrics()
  const gossip = new Gossip(pubsub as unknown as GossipSub, { limits: DEFAULT_LIMITS, log: silentLog, metrics })
  let finish = (): void => undefined
  const finished = new Promise<void>((resolve) => {
    finish = resolve
  })
  gossip.open(() => finished.then(() => 'accept'))
  const validate = validators.get('rollcall/transitions/1') ?? assert.fail()
  const send = (from: unknown, count: number) =>
    Array.from({ length: count }, () => validate(from, { data: new Uint8Array(1) }))
  const flood = send(A, 5_000)
  const others = [...send(B, 100), ...send(C, 100)]
  assert.equal(metrics.counted('dropped_total', { queue: 'mesh_in', reason: 'full' }), 5_000 - 512)
  finish()
  assert.deepEqual(new Set(await Promise.all(others)), new Set([TopicValidatorResult.Accept]))
  await Promise.all(flood)
  assert.deepEqual(await Promise.all(send(A, 1)), [TopicValidatorResult.Accept])
})
