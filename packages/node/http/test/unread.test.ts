import assert from 'node:assert/strict'
import { connect, Socket } from 'node:net'
import { test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { addEntity, type Harness, startGateway } from '../../gateway/test/support/harness.ts'
import { SocketClient } from '../../gateway/test/support/socket-client.ts'
import { until } from '../../gateway/test/support/within.ts'
import { UnreadBytes } from '../src/server/unread-bytes.ts'

/** Makes each list about 7 MiB long, which exceeds the socket buffers of the operating system. Counts the lists. */
const lengthen = ({ registry }: Harness): { readonly lists: number } => {
  const url = `http://a.example/${'x'.repeat(2_000)}`
  const tags = Array.from({ length: 20 }, () => '\u{1F980}'.repeat(64))
  const id = addEntity(registry, 1, { entity_url: url, service_endpoint: url, openapi_url: url, tags })
  const view = registry.known.get(id)
  assert.ok(view !== undefined)
  const asked = { lists: 0 }
  registry.entities.list = () => {
    asked.lists++
    return { entities: Array.from({ length: 500 }, () => view), total: 500 }
  }
  return asked
}

const closedConnections = ({ metrics }: Harness): number =>
  metrics.counted('dropped_total', { queue: 'answers', reason: 'slow_reader' })

/** Requests the list on `count` separate connections and never reads the responses. */
const requestWithoutReading = (port: number, count: number): readonly Socket[] =>
  Array.from({ length: count }, () => {
    const socket = connect(port, '127.0.0.1')
    socket.on('error', () => socket.destroy())
    socket.pause()
    socket.write('GET /v1/entities?limit=500 HTTP/1.1\r\nHost: localhost\r\n\r\n')
    return socket
  })

test('unread responses are bounded per address, and clients that read are still served', async (t) => {
  const gateway = await startGateway(t, { unreadBytesPerAddressMax: 10_000_000 })
  lengthen(gateway)
  const silent = requestWithoutReading(gateway.port, 8)
  await until('most connections to be closed', () => closedConnections(gateway) >= 4, 15_000)
  const list = await (await fetch(`${gateway.url}/v1/entities?limit=500`)).json()
  assert.equal(list.count, 500)
  for (const socket of silent) socket.destroy()
})

test('a client that does not read its response is disconnected after a timeout, an idle one is not', async (t) => {
  const clock = new ManualClock()
  const gateway = await startGateway(t, {}, { clock })
  const asked = lengthen(gateway)
  const idle = await SocketClient.open(`${gateway.ws}/v1/heartbeat`)
  const [silent] = requestWithoutReading(gateway.port, 1)
  await until('the answer', () => asked.lists >= 1)
  clock.advance(29_000)
  assert.equal(closedConnections(gateway), 0)
  clock.advance(3_000)
  assert.equal(closedConnections(gateway), 1)
  assert.equal(idle.ws.readyState, idle.ws.OPEN)
  silent?.destroy()
})

test('the connection of a client that has left before its answer is not kept', () => {
  const unread = new UnreadBytes({ settings: { unreadBytesMax: 100, unreadBytesPerAddressMax: 100 } })
  const sockets = [new Socket(), new Socket().destroy()]
  for (const socket of sockets) unread.add(socket, '127.0.0.1', 1)
  assert.deepEqual(
    sockets.map((socket) => socket.listenerCount('close')),
    [1, 0],
  )
})
