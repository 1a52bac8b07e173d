/** How the heartbeat sockets notice a client that is gone although its connection is open (U2). */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { addEntity, SIGNATURE, startGateway } from './support/harness.ts'
import { SocketClient } from './support/socket-client.ts'
import { within } from './support/within.ts'

const open = async (t: TestContext, pathOf: (id: string) => string) => {
  const clock = new ManualClock()
  const { registry, ws } = await startGateway(t, { pingSeconds: 30 }, { clock })
  const id = addEntity(registry, 1)
  const client = await SocketClient.open(ws + pathOf(id), { autoPong: false })
  const signs = (): readonly string[] => registry.sessions[0]?.signs ?? []
  const beat = async (frame: object): Promise<void> => {
    client.send({ signature: SIGNATURE, ...frame })
    assert.equal((await client.next()).type, 'ack')
  }
  return { clock, registry, id, client, signs, beat }
}

const openNative = async (t: TestContext) => {
  const opened = await open(t, () => '/v1/session')
  const { client, id } = opened
  await client.next()
  client.send({ type: 'hello', entities: [id], protocol: 1 })
  await client.next()
  const beat = (more: object = {}) => opened.beat({ type: 'heartbeat', entity_id: id, timestamp_ms: 1, ...more })
  /** The answer to a ping of the client proves that the node has read the pong before it. */
  const pong = async (): Promise<void> => {
    client.ws.pong()
    client.ws.ping()
    await within('the pong', new Promise((resolve) => client.ws.once('pong', resolve)))
  }
  await beat()
  return { ...opened, beat, pong }
}

test('U2: a native client is pinged after 11 s, counts as gone 6 s later, and is back with its answer', async (t) => {
  const { clock, client, signs, pong } = await openNative(t)
  for (let round = 1; round <= 3; round++) {
    clock.advance(11_000)
    await client.until('a ping', () => client.pings === round)
    await pong()
  }
  clock.advance(16_000)
  assert.deepEqual(signs(), [])
  clock.advance(1_000)
  assert.deepEqual(signs(), ['stall'])
  await pong()
  assert.deepEqual(signs(), ['stall', 'resume'])
  clock.advance(17_000)
  assert.deepEqual(signs(), ['stall', 'resume', 'stall'])
})

test('U2: a native client that reads only around its beats is judged by its beats', async (t) => {
  const { clock, signs, beat, pong } = await openNative(t)
  for (let round = 0; round < 3; round++) {
    clock.advance(30_000)
    await beat()
    await pong()
  }
  assert.deepEqual(signs(), ['stall', 'resume'])
  clock.advance(45_000)
  assert.deepEqual(signs(), ['stall', 'resume', 'stall'])
})

test('U7: the reason of a goodbye becomes part of the signed nonce, and an unknown one is refused', async (t) => {
  const { registry, client, id, beat } = await openNative(t)
  await beat({ type: 'goodbye', reason: 'exited' })
  const [heartbeat, goodbye] = registry.beats.map((one) => one.beat.text)
  assert.equal(goodbye, `${heartbeat} exited`)
  client.send({ type: 'goodbye', entity_id: id, timestamp_ms: 2, signature: SIGNATURE, reason: 'bored' })
  assert.equal((await client.next()).message, 'reason is not one of stopped, check_failed, exited')
})

for (const [kind, pathOf] of [
  ['zynd', (id: string) => `/v1/entities/${id}/ws?ack=1`],
  ['documented', () => '/v1/heartbeat'],
] as const) {
  test(`U2: on the ${kind} socket, a missed beat counts and a missing pong does not`, async (t) => {
    const { clock, id, signs, beat } = await open(t, pathOf)
    for (let round = 0; round < 2; round++) {
      await beat({ agent_id: id, timestamp: '2026-09-21T14:13:20Z' })
      clock.advance(44_000)
    }
    assert.deepEqual(signs(), [])
    clock.advance(10_000)
    assert.deepEqual(signs(), [kind === 'zynd' ? 'stall' : `stall ${id}`])
  })
}
