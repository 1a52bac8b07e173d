import assert from 'node:assert/strict'
import { once } from 'node:events'
import { afterEach, describe, it } from 'node:test'
import { MeshError, TOPICS } from '@rollcall/core'
import { CERTIFICATE_BYTES } from '@rollcall/protocol'
import { WebSocket } from 'ws'
import { FreezingProxy } from './freezing-proxy.ts'
import { LOOPBACK, makeNode, Nodes, seed, type TestNode, until } from './support.ts'

const [TRANSITIONS] = TOPICS
const ENTITY = '/rollcall/entity/1'
const bare = (address: string | undefined): string => (address ?? assert.fail('it listens')).replace(/\/p2p\/.*$/, '')

/** Opens a WebSocket that sends nothing. */
const silentConnection = async (node: TestNode): Promise<{ readonly closed: Promise<unknown> }> => {
  const port = /tcp\/(\d+)/.exec(bare(node.mesh.addresses()[0]))?.[1]
  const socket = new WebSocket(`ws://127.0.0.1:${port}`)
  await once(socket, 'open')
  return { closed: once(socket, 'close') }
}

const nodes = new Nodes()
afterEach(() => nodes.stopAll())

describe('identity of a node', () => {
  it('derives the id from the seed: libp2p test vector for 00, 01, … 1f', async () => {
    const node = await makeNode({ privateKeySeed: Uint8Array.from({ length: 32 }, (_, i) => i) })
    assert.equal(node.mesh.nodeId, '12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB')
    await node.mesh.stop()
  })

  it('announces the configured addresses instead of the listen addresses', async () => {
    const node = await nodes.start({ privateKeySeed: seed(1), announce: ['/dns4/node-a/tcp/9001/ws'] })
    assert.deepEqual(node.mesh.addresses(), [`/dns4/node-a/tcp/9001/ws/p2p/${node.mesh.nodeId}`])
  })
})

describe('invalid settings', () => {
  const wrong = [
    ['seed', { privateKeySeed: new Uint8Array(31) }, /32 bytes/],
    ['join', { join: ['node-a:9001'] }, /mesh join: .*node-a:9001/],
    ['listen', { listen: ['/ip4/0.0.0.0/tcp/9001'] }, /mesh listen/],
    ['announce', { announce: ['/dns4/node-a'] }, /mesh announce/],
    ['limits', { limits: { requestBytesMax: 0 } }, /requestBytesMax/],
  ] as const
  for (const [name, init, sentence] of wrong) {
    it(`are rejected with an error that names the setting: ${name}`, async () => {
      await assert.rejects(makeNode({ privateKeySeed: seed(1), ...init }), sentence)
    })
  }

  it('a port in use fails the start with EADDRINUSE', async () => {
    const node = await nodes.start({ privateKeySeed: seed(1) })
    const taken = await makeNode({ privateKeySeed: seed(2), listen: [bare(node.mesh.addresses()[0])] })
    await assert.rejects(taken.mesh.start(taken.handlers), /EADDRINUSE/)
    await taken.mesh.stop()
  })
})

describe('connections (G5)', () => {
  it('two nodes that dial each other by address alone keep one connection', async () => {
    const [a, b] = await Promise.all([makeNode({ privateKeySeed: seed(1) }), makeNode({ privateKeySeed: seed(2) })])
    await Promise.all([a, b].map((node) => node.mesh.start(node.handlers)))
    const addresses = [a, b].map((node) => bare(node.mesh.addresses()[0]))
    await Promise.all([a, b].map((node) => node.mesh.stop()))
    const [first, second] = await Promise.all([1, 2].map((n, i) => startAt(n, addresses[i], addresses[1 - i])))
    assert.ok(first && second)
    await until('both report the connection', () => first.connected.size === 1 && second.connected.size === 1)
    first.publish(TRANSITIONS, 'x')
    second.publish(TRANSITIONS, 'y')
    await until('both receive a message', () => first.has('y') && second.has('x'))
  })

  it('a node ignores its own address in any notation', async () => {
    const probe = await nodes.start({ privateKeySeed: seed(3) })
    const port = /tcp\/(\d+)/.exec(bare(probe.mesh.addresses()[0]))?.[1]
    await nodes.stopAll()
    const own = `/ip4/127.0.0.1/tcp/${port}/ws`
    const other = await nodes.start({ privateKeySeed: seed(4) })
    const node = await nodes.start({
      privateKeySeed: seed(3),
      listen: [own],
      join: [own, `${own}/p2p/${probe.mesh.nodeId}`, `/dns4/localhost/tcp/${port}/ws`, bare(other.mesh.addresses()[0])],
    })
    await until('the other node is connected', () => node.connected.size === 1)
    assert.deepEqual(node.mesh.connectedPeers(), [other.mesh.nodeId])
  })

  it('a node with another id than expected is not connected', async () => {
    const node = await nodes.start({ privateKeySeed: seed(5) })
    const stranger = await makeNode({ privateKeySeed: seed(6) })
    const dialer = await nodes.start({
      privateKeySeed: seed(7),
      join: [`${bare(node.mesh.addresses()[0])}/p2p/${stranger.mesh.nodeId}`],
    })
    const honest = await nodes.start({ privateKeySeed: seed(8), join: [bare(node.mesh.addresses()[0])] })
    await until('another node connects', () => honest.connected.size === 1)
    assert.deepEqual(dialer.mesh.connectedPeers(), [])
    assert.deepEqual(node.mesh.connectedPeers(), [honest.mesh.nodeId])
  })

  it('C2: nodes of different clusters do not connect in either direction', async () => {
    const [ours, theirs] = [1, 2].map((byte) => new Uint8Array(CERTIFICATE_BYTES).fill(byte))
    assert.ok(ours && theirs)
    const node = await nodes.start({ privateKeySeed: seed(10), certificate: ours })
    const join = [bare(node.mesh.addresses()[0])]
    const stranger = await nodes.start({ privateKeySeed: seed(12), certificate: theirs, join })
    node.mesh.learn(stranger.mesh.nodeId, stranger.mesh.addresses())
    const notAMember = { queue: 'mesh_peers', reason: 'not_a_member' }
    await until('both reject', () =>
      [node, stranger].every(({ metrics }) => metrics.counted('dropped_total', notAMember) > 1),
    )
    const guest = await nodes.start({ privateKeySeed: seed(11), certificate: ours, join })
    await until('the member is connected', () => guest.connected.size === 1 && node.connected.size === 1)
    assert.deepEqual(node.mesh.connectedPeers(), [guest.mesh.nodeId])
    assert.deepEqual([...stranger.connections], [])
  })

  it('C2: a connection without a certificate is closed and does not occupy a connection slot', async () => {
    const node = await nodes.start({ privateKeySeed: seed(14), limits: { connectionsMax: 2 } })
    // More than the limit of pending connections.
    const pending = await Promise.all(Array.from({ length: 300 }, () => silentConnection(node)))
    const guest = await nodes.start({ privateKeySeed: seed(15), join: [bare(node.mesh.addresses()[0])] })
    await until('a member can still connect', () => guest.connected.size === 1)
    await Promise.all(pending.map(({ closed }) => closed))
  })

  it('thirteen nodes with one address receive messages from each other', async () => {
    const hub = await nodes.start({ privateKeySeed: seed(20) })
    const join = [bare(hub.mesh.addresses()[0])]
    const leaves = await Promise.all(
      Array.from({ length: 12 }, (_, i) => nodes.start({ privateKeySeed: seed(21 + i), join })),
    )
    const all = [hub, ...leaves]
    await until('all are connected', () => hub.connected.size === 12)
    let round = 0
    await until('every node has received a message from every other', () => {
      if (round++ % 50 === 0)
        for (const [i, node] of all.entries()) node.publish(TRANSITIONS, `from ${i} round ${round}`)
      return all.every((node) => sendersOf(node.received).size === 12)
    })
  })
})

const startAt = (n: number, listen: string | undefined, join: string | undefined) =>
  nodes.start({ privateKeySeed: seed(n), listen: [bare(listen)], join: [bare(join)] })

const sendersOf = (received: readonly { readonly text: string }[]): Set<string | undefined> =>
  new Set(received.map(({ text }) => /from (\d+)/.exec(text)?.[1]))

describe('peer scores (G3)', () => {
  const pair = async () => {
    const judge = await nodes.start({ privateKeySeed: seed(40) })
    const sender = await nodes.start({ privateKeySeed: seed(41), join: [bare(judge.mesh.addresses()[0])] })
    await until('connected', () => judge.connected.size === 1 && sender.connected.size === 1)
    return { judge, sender }
  }
  const judged = async (verdict: 'ignore' | 'reject', count: number) => {
    const { judge, sender } = await pair()
    judge.validate = (text) => (text.startsWith('bad') ? verdict : 'accept')
    for (let i = 0; i < count; i++) sender.publish(TRANSITIONS, `bad ${i}`)
    await until('all are validated', () => judge.received.length === count)
    return { judge, sender }
  }

  it('gossip of a peer that sends invalid messages is soon ignored, but its requests are answered', async () => {
    const { judge, sender } = await judged('reject', 6)
    let sent = 0
    const accepted = () => judge.received.filter(({ text }) => text.startsWith('good')).length
    // Scores are cached for a second, so the first few may still pass.
    await until('its messages are ignored', () => {
      sender.publish(TRANSITIONS, `good ${sent++}`)
      return sent - accepted() > 20
    })
    const options = { timeoutMs: 5_000, maxResponseBytes: 10 }
    assert.equal((await sender.mesh.request(judge.mesh.nodeId, ENTITY, Uint8Array.of(1), options)).byteLength, 1)
  })

  for (const [verdict, count, title] of [
    ['ignore', 100, 'ignored messages do not lower the score'],
    ['reject', 1, 'one rejected message is forgiven'],
  ] as const) {
    it(title, async () => {
      const { judge, sender } = await judged(verdict, count)
      let sent = 0
      const startMs = performance.now()
      await until('valid messages are accepted after the score was updated', () => {
        if (sent % 10 === 0) sender.publish(TRANSITIONS, `good ${sent}`)
        sent++
        return performance.now() - startMs > 1_200 && judge.received.at(-1)?.text === `good ${sent - (sent % 10 || 10)}`
      })
    })
  }
})

describe('requests over libp2p', () => {
  it('transfer 16 MiB, and many large bodies concurrently, without truncation', async () => {
    const limits = { inboundRequestsPerPeerMax: 2, requestBytesMax: 16 << 20, responseBytesMax: 16 << 20 }
    const server = await nodes.start({ privateKeySeed: seed(50), limits })
    const client = await nodes.start({ privateKeySeed: seed(51), join: [bare(server.mesh.addresses()[0])], limits })
    await until('connected', () => client.connected.size === 1)
    const ask = (body: Uint8Array) =>
      client.mesh.request(server.mesh.nodeId, ENTITY, body, { timeoutMs: 30_000, maxResponseBytes: 16 << 20 })
    const whole = new Uint8Array(16 << 20).map((_, i) => i ^ (i >> 9))
    assert.equal(Buffer.compare(await ask(whole), whole), 0)

    const bodies = Array.from({ length: 12 }, (_, i) => new Uint8Array(1 << 20).fill(i + 1))
    const answers = await Promise.all(bodies.map(ask))
    for (const [i, answer] of answers.entries()) assert.equal(Buffer.compare(answer, bodies[i] ?? answer), 0, `${i}`)
  })

  it('are rejected and counted if the queue is full', async () => {
    const limits = { inboundRequestsMax: 1, inboundRequestsPerPeerMax: 1, inboundWaitingMax: 1 }
    const server = await nodes.start({ privateKeySeed: seed(52), limits })
    const client = await nodes.start({ privateKeySeed: seed(53), join: [bare(server.mesh.addresses()[0])] })
    await until('connected', () => client.connected.size === 1)
    let release: () => void = () => assert.fail('no request yet')
    server.answer = (_protocol, body) =>
      new Promise((resolve) => {
        release = () => resolve(body)
      })
    const ask = () =>
      client.mesh
        .request(server.mesh.nodeId, ENTITY, Uint8Array.of(1), { timeoutMs: 1_000, maxResponseBytes: 10 })
        .then(() => 'answered')
        .catch((error: unknown) => (error instanceof MeshError ? error.code : String(error)))
    assert.deepEqual((await Promise.all([ask(), ask(), ask(), ask()])).sort(), [
      'rejected',
      'rejected',
      'timeout',
      'timeout',
    ])
    assert.equal(server.metrics.counted('dropped_total', { queue: 'mesh_requests_in', reason: 'full' }), 2)
    server.answer = async (_protocol, body) => body
    release()
    assert.equal(await ask(), 'answered', 'the slot is free again')
  })

  it('over the limit fail with too_large before anything is sent', async () => {
    const node = await nodes.start({ privateKeySeed: seed(54), limits: { requestBytesMax: 10 } })
    const asked = node.mesh.request(node.mesh.nodeId, ENTITY, new Uint8Array(11), {
      timeoutMs: 10,
      maxResponseBytes: 10,
    })
    await assert.rejects(asked, (error) => error instanceof MeshError && error.code === 'too_large')
  })

  it('fail with unreachable if the peer stops meanwhile', async () => {
    const server = await nodes.start({ privateKeySeed: seed(55) })
    const client = await nodes.start({ privateKeySeed: seed(56), join: [bare(server.mesh.addresses()[0])] })
    await until('connected', () => client.connected.size === 1)
    let asked = false
    server.answer = () => {
      asked = true
      return new Promise(() => undefined)
    }
    const request = client.mesh.request(server.mesh.nodeId, ENTITY, Uint8Array.of(1), {
      timeoutMs: 30_000,
      maxResponseBytes: 10,
    })
    const failed = assert.rejects(request, (error) => error instanceof MeshError && error.code === 'unreachable')
    await until('the request has arrived', () => asked)
    await server.mesh.stop()
    await failed
  })
})

describe('sockets', () => {
  it('reject long frames before the handshake', async () => {
    const node = await nodes.start({ privateKeySeed: seed(70), listen: [LOOPBACK] })
    const port = /tcp\/(\d+)/.exec(bare(node.mesh.addresses()[0]))?.[1]
    const socket = new WebSocket(`ws://127.0.0.1:${port}`)
    await once(socket, 'open')
    socket.send(new Uint8Array(1 << 20))
    const [code] = await once(socket, 'close')
    assert.equal(code, 1009, 'message too big (RFC 6455, 7.4.1)')
    const honest = await nodes.start({ privateKeySeed: seed(71), join: [bare(node.mesh.addresses()[0])] })
    await until('an honest node connects', () => honest.connected.size === 1)
  })

  it('are closed after a dial was rejected', async () => {
    const node = await nodes.start({ privateKeySeed: seed(73) })
    const [address] = node.mesh.addresses()
    const proxy = await FreezingProxy.to(Number(/tcp\/(\d+)/.exec(address ?? '')?.[1]))
    const dialer = await nodes.start({
      privateKeySeed: seed(74),
      certificate: new Uint8Array(CERTIFICATE_BYTES).fill(1),
      join: [`/ip4/127.0.0.1/tcp/${proxy.port}/ws`],
    })
    await until('it has dialed twice', () => proxy.accepted >= 2)
    await dialer.mesh.stop()
    await until('nothing is open', () => proxy.open === 0, 3_000)
    await proxy.close()
  })
})
