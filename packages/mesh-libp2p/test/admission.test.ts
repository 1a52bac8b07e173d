import assert from 'node:assert/strict'
import { once } from 'node:events'
import { afterEach, describe, it } from 'node:test'
import type { ConnectionEncrypter } from '@libp2p/interface'
import { type NoiseComponents, noise } from '@libp2p/noise'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import type { Log } from '@rollcall/core'
import { createLibp2p } from 'libp2p'
import { WebSocket } from 'ws'
import { PendingConnections } from '../src/pending-connections.ts'
import { webSocketTransport } from '../src/ws-transport.ts'
import { LOOPBACK, Nodes, seed, silentLog, type TestNode, until } from './support.ts'

const nodes = new Nodes()
afterEach(() => nodes.stopAll())

const logTo = (lines: string[]): Log => ({
  ...silentLog,
  warn: (message) => void lines.push(`warn ${message}`),
  error: (message) => void lines.push(`error ${message}`),
})

const addressOf = (node: TestNode): string => node.mesh.addresses()[0] ?? assert.fail('no address')
const portOf = (node: TestNode): string => /tcp\/(\d+)/.exec(addressOf(node))?.[1] ?? assert.fail('no port')

/** The encrypter of the first release: Noise, and no certificate after it. */
const withoutCertificates = (components: NoiseComponents): ConnectionEncrypter => {
  const encrypter: ConnectionEncrypter = noise()(components)
  const [inbound, outbound] = [encrypter.secureInbound.bind(encrypter), encrypter.secureOutbound.bind(encrypter)]
  const later = { skipStreamMuxerNegotiation: true }
  encrypter.secureInbound = (connection, options) => inbound(connection, { ...options, ...later })
  encrypter.secureOutbound = (connection, options) => outbound(connection, { ...options, ...later })
  return encrypter
}

describe('nodes of the first release', () => {
  const VERSIONS = /0\.1\.0 of commit 6e4ca93, which cannot connect to 0\.2\.0/

  it('are named with both versions, whichever side dials', async (t) => {
    const old = await createLibp2p({
      addresses: { listen: [LOOPBACK] },
      transports: [webSocketTransport(new PendingConnections(10), () => undefined)],
      connectionEncrypters: [withoutCertificates],
      streamMuxers: [yamux()],
    })
    t.after(() => old.stop())
    const lines: string[] = []
    const dialed = await nodes.start({ privateKeySeed: seed(1), log: logTo(lines) })
    await assert.rejects(old.dial(multiaddr(addressOf(dialed))))
    await until('the dialed node warns', () => lines.some((line) => VERSIONS.test(line)))
    const dialing = await nodes.start({ privateKeySeed: seed(2), join: old.getMultiaddrs().map(String) })
    await until('the dialing node says why', () => dialing.mesh.problems.some(({ text }) => VERSIONS.test(text)))
  })

  it('are recognized by the nonce of a pre-shared key', async (t) => {
    const lines: string[] = []
    const node = await nodes.start({ privateKeySeed: seed(1), log: logTo(lines) })
    const socket = new WebSocket(`ws://127.0.0.1:${portOf(node)}`)
    t.after(() => socket.terminate())
    await once(socket, 'open')
    socket.send(new Uint8Array(24).fill(7))
    await until('it warns', () => lines.some((line) => VERSIONS.test(line)))
  })
})

describe('the own key at an address', () => {
  const isTwinError = (line: string): boolean => line.startsWith('error another process uses the key of this node')

  for (const withId of [true, false]) {
    it(`is an error of both processes, ${withId ? 'with' : 'without'} the id in the address`, async () => {
      const [original, copy]: [string[], string[]] = [[], []]
      const address = addressOf(await nodes.start({ privateKeySeed: seed(1), log: logTo(original) }))
      const join = [withId ? address : address.replace(/\/p2p\/.*/, '')]
      await nodes.start({ privateKeySeed: seed(1), log: logTo(copy), join })
      await until('both report it', () => original.some(isTwinError) && copy.some(isTwinError))
    })
  }

  it('is no problem if the address leads to this process', async () => {
    const earlier = await nodes.start({ privateKeySeed: seed(1) })
    const port = portOf(earlier)
    await earlier.mesh.stop()
    const lines: string[] = []
    const addresses = { listen: [`/ip4/127.0.0.1/tcp/${port}/ws`], join: [`/dns4/localhost/tcp/${port}/ws`] }
    const node = await nodes.start({ privateKeySeed: seed(1), log: logTo(lines), ...addresses })
    assert.equal(node.mesh.problems.length, 1)
    await until('it finds itself', () => node.mesh.problems.length === 0)
    assert.deepEqual(lines, [])
  })
})
