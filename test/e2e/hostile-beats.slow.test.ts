/** Invalid, forged and replayed beats are answered with their codes, counted once, and affect nothing else (I2, I3, L2, L9). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LIMITS } from '@rollcall/protocol'
import { AttackedPair } from './support/attacked-pair.ts'
import { DIALECTS, type Dialect, documentedFrame, zyndFrame } from './support/dialects.ts'
import { codeOf } from './support/error-codes.ts'
import { FrameSocket, rejectedUpgrade } from './support/frame-socket.ts'
import { expectBeats } from './support/metrics.ts'
import { NativeSession } from './support/native-agent.ts'
import { until } from './support/wait.ts'
import { call, ZyndAgent } from './support/zynd-agent.ts'

const SECOND = 1_000
/** Exceeds the default clock skew of 60 s, plus rounding and latency. */
const TOO_FAR_MS = 62 * SECOND

const pair = new AttackedPair()

describe('beats', () => {
  for (const dialect of DIALECTS) {
    test(`I2, I3, L2, L9: each invalid beat has one outcome and leaves the ${dialect.name} socket open`, () =>
      sendInvalidBeats(dialect))

    test(`L9: an oversized frame closes the ${dialect.name} socket with 4413, and a new socket works`, async () => {
      const agent = await pair.registered(`large-${dialect.name}`)
      const large = await dialect.open(pair.a.url, agent)
      large.socket.send('x'.repeat(LIMITS.frameBytesMax + 1))
      assert.deepEqual(await large.socket.closed(), { code: 4413, reason: 'frame_too_large' })
      await expectBeats(pair.a.url, { accepted: 1 }, async () => {
        const next = await dialect.open(pair.a.url, agent)
        next.socket.send(next.frame({ timeMs: Date.now() }))
        assert.equal((await next.socket.nextOf('ack')).status, 'active')
        await next.socket.close()
      })
    })
  }

  test('L2, L9: a Zynd socket without acknowledgements receives no frames, and its valid beats count', async () => {
    const agent = await pair.registered('silent')
    const socket = await FrameSocket.open(`${pair.a.url}/v1/entities/${agent.id}/ws`)
    const now = Date.now()
    await expectBeats(
      pair.a.url,
      { accepted: 1, duplicate: 1, malformed: 2, signature_invalid: 1, skew: 1 },
      async () => {
        const good = zyndFrame(agent, { timeMs: now })
        for (const frame of ['rubbish', Uint8Array.of(1, 2, 3), good, good]) socket.send(frame)
        socket.send(zyndFrame(agent, { timeMs: now, signer: new ZyndAgent('thief') }))
        socket.send(zyndFrame(agent, { timeMs: now + TOO_FAR_MS }))
      },
    )
    assert.equal(await agent.status(pair.a.url), 'active')
    assert.deepEqual(socket.frames, [])
    assert.ok(socket.isOpen)
    await socket.close()
  })

  test('L9: ten consecutive invalid signatures close a socket with 4401 and ten malformed frames with 4400, except on shared sockets', async () => {
    const agent = await pair.registered('strikes')
    const attacker = new ZyndAgent('thief')
    for (const dialect of DIALECTS) {
      const ends = dialect.name !== 'documented'
      const invalidSigner = await dialect.open(pair.a.url, agent)
      await expectBeats(pair.a.url, { signature_invalid: 10 }, async () => {
        for (let i = 0; i < 10; i++)
          invalidSigner.socket.send(invalidSigner.frame({ timeMs: Date.now() + i, signer: attacker }))
        if (ends) assert.equal((await invalidSigner.socket.closed()).code, 4401)
      })
      const malformedSender = await dialect.open(pair.a.url, agent)
      await expectBeats(pair.a.url, { malformed: 10 }, async () => {
        for (let i = 0; i < 10; i++) malformedSender.socket.send('rubbish')
        if (ends) assert.equal((await malformedSender.socket.closed()).code, 4400)
      })
      for (const { socket } of [invalidSigner, malformedSender]) {
        assert.equal(socket.isOpen, !ends)
        if (socket.isOpen) await socket.close()
      }
    }
    assert.equal(await agent.status(pair.a.url), 'inactive')
  })

  test('L2: a beat is rejected if its time differs from the clock of the node by more than 60 s in either direction', async () => {
    for (const sign of [-1, 1]) {
      const agent = await pair.registered(`skewed-${sign}`)
      const session = await NativeSession.open(pair.a.url, [agent])
      await expectBeats(pair.a.url, { skew: 1, accepted: 1 }, async () => {
        session.socket.send(session.frame(agent, { timeMs: Date.now() + sign * TOO_FAR_MS }))
        assert.equal(await session.socket.nextError(), 'clock_skew')
        assert.equal((await session.beat(agent, Date.now() + sign * 58 * SECOND)).status, 'active')
      })
      await session.socket.close()
    }
  })

  test('G3, L9: a beat of an unknown entity is rejected with 404, an error frame or 4404, depending on the socket', async () => {
    const unknownAgent = new ZyndAgent('stranger')
    const upgrade = await rejectedUpgrade(`${pair.a.url}/v1/entities/${unknownAgent.id}/ws`)
    assert.equal(codeOf({ status: upgrade.status, body: { ...upgrade.body } }), '404 entity_not_found')
    const documented = await FrameSocket.open(`${pair.a.url}/v1/heartbeat`)
    await expectBeats(pair.a.url, { not_found: 1 }, async () => {
      documented.send(documentedFrame(unknownAgent, { timeMs: Date.now() }))
      assert.equal(await documented.nextError(), 'entity_not_found')
    })
    await documented.close()
    const native = await NativeSession.challenged(pair.a.url)
    native.hello([unknownAgent.id])
    assert.equal(await native.socket.nextError(), 'entity_not_found')
    assert.deepEqual(await native.socket.closed(), { code: 4404, reason: 'entity_not_found' })
  })

  test('L9, L10: a native session accepts only beats that follow its hello, belong to its entities and are signed for it', async () => {
    const [agent, other] = [await pair.registered('bound'), await pair.registered('unnamed')]
    const early = await NativeSession.challenged(pair.a.url)
    await expectBeats(pair.a.url, { malformed: 1 }, async () => {
      early.socket.send(early.frame(agent))
      assert.equal(await early.socket.nextError(), 'malformed')
    })
    early.hello([agent.id], 99)
    assert.equal(await early.socket.nextError(), 'protocol_incompatible')
    assert.deepEqual(await early.socket.closed(), { code: 4426, reason: 'protocol_incompatible' })

    const session = await NativeSession.open(pair.a.url, [agent])
    const captured = session.frame(agent)
    await expectBeats(pair.a.url, { malformed: 1, accepted: 1, duplicate: 1 }, async () => {
      session.socket.send(session.frame(other))
      assert.equal(await session.socket.nextError(), 'malformed')
      for (let i = 0; i < 2; i++) {
        session.socket.send(captured)
        await session.socket.nextOf('ack')
      }
    })
    await session.socket.close()
    for (const url of [pair.a.url, pair.b.url]) {
      const elsewhere = await NativeSession.open(url, [agent])
      await expectBeats(url, { signature_invalid: 1, accepted: 1 }, async () => {
        elsewhere.socket.send(captured)
        assert.equal(await elsewhere.socket.nextError(), 'signature_invalid')
        await elsewhere.beat(agent)
      })
      await elsewhere.socket.close()
    }
  })

  test('L2: a replayed or older beat on another node changes nothing', async () => {
    for (const dialect of DIALECTS.filter(({ name }) => name !== 'native')) {
      const agent = await pair.registered(`replayed-${dialect.name}`)
      const [here, there] = [await dialect.open(pair.a.url, agent), await dialect.open(pair.b.url, agent)]
      const now = Date.now()
      const bytes = here.frame({ timeMs: now })
      here.socket.send(bytes)
      await here.socket.nextOf('ack')
      await until(5_000, 'active on the other node', async () => (await agent.status(pair.b.url)) === 'active')
      await pair.expectUnchanged(() =>
        expectBeats(pair.b.url, { duplicate: 1, stale: 1 }, async () => {
          there.socket.send(bytes)
          await there.socket.nextOf('ack')
          there.socket.send(there.frame({ timeMs: now - 5 * SECOND }))
          assert.equal(await there.socket.nextError(), 'stale_heartbeat')
        }),
      )
      assert.equal((await agent.get(pair.b.url)).body.home_node, pair.a.nodeId)
      await Promise.all([here.socket.close(), there.socket.close()])
    }
  })
})

/** Sends every kind of invalid beat between two valid ones. */
const sendInvalidBeats = async (dialect: Dialect): Promise<void> => {
  const agent = await pair.registered(`bad-beats-${dialect.name}`)
  const attacker = new ZyndAgent('thief')
  const { socket, frame } = await dialect.open(pair.a.url, agent)
  const now = Date.now()
  const errorOf = async (sent: string | Uint8Array): Promise<unknown> => {
    socket.send(sent)
    return socket.nextError()
  }
  const accepted = async (sent: string): Promise<void> => {
    socket.send(sent)
    assert.equal((await socket.nextOf('ack')).status, 'active')
  }
  const outcomes = { accepted: 2, duplicate: 1, stale: 1, skew: 2, signature_invalid: 2, malformed: 6 }
  await expectBeats(pair.a.url, outcomes, async () => {
    const first = frame({ timeMs: now - 10 * SECOND })
    await accepted(first)
    await accepted(first)
    const { signature: _, ...unsigned } = JSON.parse(frame({ timeMs: now - 9 * SECOND }))
    const { signature } = JSON.parse(first)
    assert.equal(await errorOf(frame({ timeMs: now, signer: attacker })), 'signature_invalid')
    assert.equal(await errorOf(JSON.stringify({ ...unsigned, signature })), 'signature_invalid')
    assert.equal(await errorOf(frame({ timeMs: now + TOO_FAR_MS })), 'clock_skew')
    assert.equal(await errorOf(frame({ timeMs: now - TOO_FAR_MS })), 'clock_skew')
    assert.equal(await errorOf(frame({ timeMs: now - 20 * SECOND })), 'stale_heartbeat')
    assert.equal(await errorOf('rubbish'), 'malformed')
    assert.equal(await errorOf('[]'), 'malformed')
    assert.equal(await errorOf(Uint8Array.of(0, 255, 1)), 'malformed')
    assert.equal(await errorOf(JSON.stringify(unsigned)), 'malformed')
    assert.equal(await errorOf(`${'{"a":'.repeat(600)}1${'}'.repeat(600)}`), 'malformed')
    assert.equal(
      await errorOf(first.replace(/"(zns:|20)[^"]*"/, '"\\ud800"').replace(/"timestamp":\d+/, '"timestamp":"\\ud800"')),
      'malformed',
    )
    await accepted(frame({ timeMs: now - 8 * SECOND }))
  })
  const { body } = await call(`${pair.a.url}/v1/entities/${agent.id}`)
  assert.equal(Math.floor(Date.parse(String(body.last_heartbeat)) / SECOND), Math.floor(now / SECOND) - 8)
  assert.ok(socket.isOpen)
  await socket.close()
}

describe('deregistered entities', () => {
  test('Deregistered but still working, T1, L9: a deregistration closes the sockets of the entity with 4410 on every node, and beats do not restore it', async () => {
    const agent = await pair.registered('ended')
    const [zynd, native] = [
      await FrameSocket.open(`${pair.b.url}/v1/entities/${agent.id}/ws`),
      await NativeSession.open(pair.b.url, [agent]),
    ]
    const documented = await FrameSocket.open(`${pair.b.url}/v1/heartbeat`)
    const now = Date.now()
    const beat = documentedFrame(agent, { timeMs: now - 2 * SECOND })
    documented.send(beat)
    await documented.nextOf('ack')
    await native.beat(agent, now)
    assert.equal((await agent.deregister(pair.a.url)).status, 200)
    assert.deepEqual(await zynd.closed(2_000), { code: 4410, reason: 'deregistered' })
    assert.deepEqual(await native.socket.closed(2_000), { code: 4410, reason: 'deregistered' })
    assert.equal(await documented.nextError(), 'entity_deregistered')
    await expectBeats(pair.b.url, { deregistered: 2 }, async () => {
      documented.send(documentedFrame(agent, { timeMs: now + 2 * SECOND }))
      assert.equal(await documented.nextError(), 'entity_deregistered')
      documented.send(beat)
      assert.equal(await documented.nextError(), 'entity_deregistered')
    })
    await documented.close()
    const late = await NativeSession.challenged(pair.a.url)
    late.hello([agent.id])
    assert.equal(await late.socket.nextError(), 'entity_deregistered')
    assert.deepEqual(await late.socket.closed(), { code: 4410, reason: 'deregistered' })
    const upgrade = await rejectedUpgrade(`${pair.b.url}/v1/entities/${agent.id}/ws`)
    assert.equal(codeOf({ status: upgrade.status, body: { ...upgrade.body } }), '404 entity_deregistered')
  })

  test('Deregistered but still working, T1, L9: an entity deregistered between hello and first beat never becomes active, but others on its session do', async () => {
    const [ended, companion] = [await pair.registered('between'), await pair.registered('companion')]
    const session = await NativeSession.open(pair.b.url, [ended, companion])
    assert.equal((await ended.deregister(pair.a.url)).status, 200)
    await until(5_000, 'deregistered here too', async () => (await ended.status(pair.b.url)) === 404)
    await expectBeats(pair.b.url, { deregistered: 1, accepted: 1 }, async () => {
      session.socket.send(session.frame(ended))
      assert.equal(await session.socket.nextError(), 'entity_deregistered')
      assert.equal((await session.beat(companion)).status, 'active')
    })
    await session.socket.close()
    await until(
      5_000,
      'events of the other entity on both nodes',
      async () => pair.witness.of([companion.id], 'active').length === 2,
    )
    assert.deepEqual(pair.witness.of([ended.id], 'active'), [])
  })

  test('L2: a beat from before a deregistration does not activate the next registration', async () => {
    const agent = await pair.registered('two-lives')
    const socket = await FrameSocket.open(`${pair.a.url}/v1/entities/${agent.id}/ws?ack=1`)
    const [older, newest] = [SECOND, 0].map((agoMs) => zyndFrame(agent, { timeMs: Date.now() - agoMs }))
    assert.ok(older !== undefined && newest !== undefined)
    socket.send(newest)
    await socket.nextOf('ack')
    await until(5_000, 'active on the other node', async () => (await agent.status(pair.b.url)) === 'active')
    assert.equal((await agent.deregister(pair.a.url)).status, 200)
    assert.equal((await socket.closed(2_000)).code, 4410)
    assert.equal((await agent.register(pair.a.url)).status, 201)
    await until(5_000, 'registered again on both', async () => (await agent.status(pair.b.url)) === 'inactive')
    for (const url of [pair.a.url, pair.b.url]) {
      await expectBeats(url, { duplicate: 1, stale: 1 }, async () => {
        const next = await FrameSocket.open(`${url}/v1/entities/${agent.id}/ws?ack=1`)
        next.send(newest)
        assert.equal((await next.nextOf('ack')).status, 'inactive')
        next.send(older)
        assert.equal(await next.nextError(), 'stale_heartbeat')
        await next.close()
      })
      assert.equal(await agent.status(url), 'inactive')
    }
  })
})

pair.testUnharmed()
