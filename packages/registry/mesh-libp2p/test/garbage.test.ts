import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { afterEach, describe, it } from 'node:test'
import type { Stream } from '@libp2p/interface'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { MESH_PROTOCOLS } from '@rollcall/core'
import { CERTIFICATE_BYTES, nodeIdOf } from '@rollcall/protocol'
import { CountingMetrics, SeededRandom } from '@rollcall/testkit'
import { createLibp2p } from 'libp2p'
import { WebSocket } from 'ws'
import { Admission } from '../src/admission.ts'
import { PendingConnections } from '../src/pending-connections.ts'
import { webSocketTransport } from '../src/ws-transport.ts'
import { Nodes, seed, silentLog, systemClock, type TestNode, until } from './support.ts'

const UPGRADE = [
  'GET / HTTP/1.1',
  'Host: node',
  'Upgrade: websocket',
  'Connection: Upgrade',
  'Sec-WebSocket-Version: 13',
  'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==',
  '',
  '',
].join('\r\n')

const PROTOCOLS = [...MESH_PROTOCOLS, '/meshsub/1.2.0', '/ipfs/id/1.0.0', '/ipfs/id/push/1.0.0', '/ipfs/ping/1.0.0']

/** Certificate that the nodes of these tests accept. */
const admittedByAll = (): Admission => {
  const certificate = new Uint8Array(CERTIFICATE_BYTES)
  const common = { clock: systemClock, random, log: silentLog, metrics: new CountingMetrics() }
  const admission = new Admission({ self: nodeIdOf(seed(0)), certificate, ...common })
  admission.open(async () => true)
  return admission
}

const nodes = new Nodes()
const random = new SeededRandom('garbage')
afterEach(() => nodes.stopAll())

const portOf = (node: TestNode): number => Number(/tcp\/(\d+)/.exec(node.mesh.addresses()[0] ?? '')?.[1])

/** Verifies that a node still accepts an honest peer. The test runner reports uncaught errors. */
const stillServes = async (node: TestNode): Promise<void> => {
  const honest = await nodes.start({ privateKeySeed: seed(200), join: [node.mesh.addresses()[0] ?? ''] })
  await until('an honest peer connects', () => node.connected.size === 1)
  const answer = await honest.mesh.request(node.mesh.nodeId, MESH_PROTOCOLS[0], Uint8Array.of(1), {
    timeoutMs: 5_000,
    maxResponseBytes: 10,
  })
  assert.deepEqual(answer, Uint8Array.of(1))
}

describe('a node survives garbage from strangers', () => {
  it('as bytes on a plain TCP connection', async () => {
    const node = await nodes.start({ privateKeySeed: seed(201) })
    for (let i = 0; i < 30; i++) {
      const socket = connect(portOf(node), '127.0.0.1')
      socket.on('error', () => undefined)
      await once(socket, 'connect')
      if (i % 3 === 0) socket.write(Buffer.concat([Buffer.from('GET '), random.bytes(random.below(200))]))
      if (i % 3 === 1) socket.write(random.bytes(1 + random.below(200)))
      if (i % 2 === 0) socket.resetAndDestroy()
      else socket.end()
    }
    await stillServes(node)
  })

  it('as invalid WebSocket frames, which end a process with unpatched libp2p', async () => {
    const node = await nodes.start({ privateKeySeed: seed(202) })
    for (const frame of [
      [0xff, 0x80, 0, 0, 0, 0],
      [0x82, 0x01, 0x00],
      [0x81, 0x82, 0, 0, 0, 0, 0xff, 0xff],
      [0x88, 0x81, 0, 0, 0, 0, 1],
      [0x82, 0xff, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
    ]) {
      const socket = connect(portOf(node), '127.0.0.1')
      socket.on('error', () => undefined)
      socket.write(UPGRADE)
      await once(socket, 'data')
      socket.write(Uint8Array.from(frame))
      await once(socket, 'close')
    }
    await stillServes(node)
  })

  it('as WebSocket messages without a handshake', async () => {
    const node = await nodes.start({ privateKeySeed: seed(203) })
    for (let i = 0; i < 20; i++) {
      const socket = new WebSocket(`ws://127.0.0.1:${portOf(node)}`)
      socket.on('error', () => undefined)
      await once(socket, 'open')
      if (i % 2 === 0) socket.send(Buffer.from('\u0013/multistream/1.0.0\n\u0007/noise\n', 'latin1'))
      socket.send(i % 3 === 0 ? 'text' : random.bytes(random.below(400)))
      if (i % 4 === 0) socket.terminate()
    }
    await stillServes(node)
  })

  it('as an authenticated peer, on every protocol and below', async () => {
    const node = await nodes.start({ privateKeySeed: seed(204) })
    for (let i = 0; i < 12; i++) {
      const below = yamux()
      const attacker = await createLibp2p({
        transports: [webSocketTransport(new PendingConnections(10), () => undefined)],
        connectionEncrypters: [admittedByAll().encrypter()],
        streamMuxers: [
          () => {
            const factory = below()
            const create = factory.createStreamMuxer.bind(factory)
            factory.createStreamMuxer = (connection) => {
              if (i % 4 === 3) connection.send(random.bytes(200))
              return create(connection)
            }
            return factory
          },
        ],
      })
      const connection = await attacker.dial(multiaddr(node.mesh.addresses()[0] ?? ''))
      await Promise.allSettled(PROTOCOLS.map(async (protocol) => abuse(await connection.newStream(protocol), i)))
      if (i % 2 === 0) connection.abort(new Error('aborted'))
      await attacker.stop()
    }
    await until('they are gone, the aborted ones at once', () => node.mesh.connectedPeers().length === 0, 2_000)
    await stillServes(node)
  })
})

const abuse = (stream: Stream, round: number): void => {
  const claims64MiB = Uint8Array.of(0x80, 0x80, 0x80, 0x20)
  stream.send(round % 2 === 0 ? random.bytes(1 + random.below(5_000)) : claims64MiB)
  if (round % 3 === 0) stream.abort(new Error('aborted'))
}
