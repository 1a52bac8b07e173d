/** The reason why a node rejected the last heartbeat of an entity. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BeatAnswer, BeatRejection, Log } from '@rollcall/core'
import type { Beat, BeatOutcome } from '@rollcall/protocol'
import { RejectedBeats, skewRejection } from '../src/api/rejected-beats.ts'
import { Agent } from './support/agent.ts'
import { TestCluster, type TestNode } from './support/cluster.ts'

const HOUR_MS = 3_600_000

const logTo = (lines: unknown[]): Log => {
  const ignore = (): void => undefined
  const log: Log = {
    debug: ignore,
    info: ignore,
    error: ignore,
    warn: (text, fields) => lines.push([text, fields?.id, fields?.reason]),
  }
  return log
}

const withCluster = async (size: number, use: (cluster: TestCluster) => Promise<void>): Promise<void> => {
  const cluster = new TestCluster(size)
  await cluster.start()
  await use(cluster)
  await cluster.stop()
}

const ask = (cluster: TestCluster, node: TestNode, agent: Agent, beat: Beat): Promise<BeatAnswer> => {
  const source = { requestId: 'b', address: '127.0.0.1', session: node.session(agent) }
  return cluster.until(node.registry.heartbeats.receive(agent.id, beat, source))
}

const send = async (cluster: TestCluster, node: TestNode, agent: Agent, beat: Beat): Promise<BeatOutcome> =>
  (await ask(cluster, node, agent, beat)).outcome

/** Heartbeat for `agent` that another key signed. */
const forged = (node: TestNode, agent: Agent): Beat => {
  const own = agent.beat(node.id, node.nowMs())
  return { ...own, signature: new Agent(99).beat(node.id, node.nowMs()).signature }
}

test('an inactive entity shows by how much the clock of its last heartbeat was wrong, until it sends a valid one', () =>
  withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const agent = new Agent(1)
    await node.register(agent)
    await cluster.pass(1_000)
    assert.equal((await node.view(agent))?.lastRejection, undefined)
    assert.equal(await send(cluster, node, agent, agent.beat(node.id, node.nowMs() - HOUR_MS)), 'skew')
    const rejection = (await node.view(agent))?.lastRejection
    assert.deepEqual([rejection?.error, rejection?.isSigned], ['clock_skew', true])
    assert.equal(rejection?.message, 'the clock of the sender is 3600 s behind the clock of this node (limit 60 s)')
    await cluster.pass(60_000)
    assert.equal((await other.view(agent))?.lastRejection, undefined, 'rejections are not sent to other nodes')
    assert.equal(await node.beat(agent), 'accepted')
    assert.equal((await node.view(agent))?.lastRejection, undefined)
    await cluster.pass(HOUR_MS)
    assert.deepEqual([await node.status(agent), (await node.view(agent))?.lastRejection], ['inactive', undefined])
  }))

test('the sender of a heartbeat learns by how much its clock is wrong', () =>
  withCluster(1, async (cluster) => {
    const node = cluster.node(0)
    const agent = new Agent(1)
    await node.register(agent)
    const answer = await ask(cluster, node, agent, agent.beat(node.id, node.nowMs() + HOUR_MS))
    assert.equal(answer.error, 'clock_skew')
    assert.equal(answer.message, 'the clock of the sender is 3600 s ahead of the clock of this node (limit 60 s)')
  }))

test('a forged heartbeat neither appears on an active entity nor replaces the rejection of a signed one', () =>
  withCluster(1, async (cluster) => {
    const node = cluster.node(0)
    const agent = new Agent(1)
    await node.register(agent)
    assert.equal(await send(cluster, node, agent, forged(node, agent)), 'signature_invalid')
    const unsigned = (await node.view(agent))?.lastRejection
    assert.deepEqual([unsigned?.error, unsigned?.isSigned], ['signature_invalid', false])
    assert.match(unsigned?.message ?? '', /anyone can send one/)

    assert.equal(await node.beat(agent), 'accepted')
    await cluster.pass(1_000)
    assert.equal(await send(cluster, node, agent, forged(node, agent)), 'signature_invalid')
    assert.deepEqual([await node.status(agent), (await node.view(agent))?.lastRejection], ['active', undefined])

    await cluster.pass(HOUR_MS)
    assert.equal(await send(cluster, node, agent, agent.beat(node.id, node.nowMs() + HOUR_MS)), 'skew')
    assert.equal(await send(cluster, node, agent, forged(node, agent)), 'signature_invalid')
    assert.match((await node.view(agent))?.lastRejection?.message ?? '', /3600 s ahead of/)
  }))

test('heartbeats with invalid signatures for many entities do not displace rejections of signed ones', () => {
  const rejected = new RejectedBeats(logTo([]))
  const rejection: BeatRejection = { error: 'clock_skew', message: '', atMs: 1, isSigned: true }
  const { id } = new Agent(1)
  rejected.add(id, rejection)
  for (let i = 0; i < 10_001; i++) {
    rejected.add(`zns:${i}` as typeof id, { error: 'signature_invalid', message: '', atMs: 1, isSigned: false })
  }
  assert.equal(rejected.lastSince(id, 0), rejection)
  assert.equal(rejected.lastSince('zns:0' as typeof id, 0), undefined, 'the oldest one was evicted')
})

test('a rejection is logged once per entity, reason and hour, and forgeries with a text of their own', () => {
  const lines: unknown[] = []
  const rejected = new RejectedBeats(logTo(lines))
  const [one, other] = [new Agent(1).id, new Agent(2).id]
  const skew = { error: 'clock_skew', message: 'late', isSigned: true } as const
  const forgery = { error: 'signature_invalid', message: 'forged', isSigned: false } as const
  for (const atMs of [0, 1, HOUR_MS - 1]) rejected.add(one, { ...skew, atMs })
  rejected.add(one, { ...forgery, atMs: 2 })
  rejected.add(other, { ...skew, atMs: 3 })
  rejected.add(one, { ...skew, atMs: HOUR_MS })
  const signed = 'rejected heartbeats of an entity'
  assert.deepEqual(lines, [
    [signed, one, 'late'],
    ['rejected heartbeats with an invalid signature', one, 'forged'],
    [signed, other, 'late'],
    [signed, one, 'late'],
  ])
})

test('the copy of an old heartbeat in the form of Zynd is not blamed on the clock of the owner alone', () => {
  const beat: Beat = { ...new Agent(1).beat(new TestCluster(1).node(0).id, 0), form: 'zynd', node: undefined }
  assert.match(skewRejection(beat, HOUR_MS, 60_000).message, /or it is a copy of an old heartbeat$/)
})
