/** The server over real sockets. */
import assert from 'node:assert/strict'
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { startDns } from '../../src/dns/server.ts'
import { queriesIn } from '../../src/dns/tcp.ts'
import { networkOf } from '../../src/dns/udp.ts'
import { DOMAIN, FakeRegistry, queryFor, read, serverParts, startServer } from './kit.ts'

const resolverFor = (port: number): Resolver => {
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${port}`])
  return resolver
}

const udpClient = async (t: TestContext): Promise<UdpSocket> => {
  const socket = createSocket('udp4')
  t.after(() => socket.close())
  socket.bind(0, '127.0.0.1')
  await once(socket, 'listening')
  return socket
}

const tcpClient = async (t: TestContext, port: number): Promise<Socket> => {
  const socket = connect(port, '127.0.0.1')
  t.after(() => socket.destroy())
  await once(socket, 'connect')
  return socket
}

/** Resolves when the server closes the connection, in order or by a reset. */
const closeOf = (socket: Socket): Promise<void> =>
  new Promise((resolve) => {
    socket.on('error', () => undefined)
    socket.resume().once('close', () => resolve())
  })

const framed = (message: Buffer): Buffer => Buffer.concat([Buffer.from([0, message.length]), message])

test('a resolver finds an entity, and repeats truncated queries over TCP', async (t) => {
  const registry = new FakeRegistry()
  const { port } = await startServer(t, registry)
  registry.set(1, { name: 'Invoices' })
  const resolver = resolverFor(port)
  assert.deepEqual(await resolver.resolve4(`invoices.${DOMAIN}`), ['10.0.0.1'])
  for (let seed = 0; seed < 16; seed++) registry.set(seed)
  assert.equal((await resolver.resolveSrv(`_weather._tcp.${DOMAIN}`)).length, 16)
  await assert.rejects(resolver.resolve4(`nobody.${DOMAIN}`), { code: 'ENOTFOUND' })
  await assert.rejects(resolver.resolveMx(`weather.${DOMAIN}`), { code: 'ENODATA' })
  await assert.rejects(resolver.resolve4('example.org'), { code: 'EREFUSED' })
})

test('a flood from one network gets truncated responses, then none', async (t) => {
  const { port, metrics, clock } = await startServer(t)
  const socket = await udpClient(t)
  const query = queryFor(`nobody.${DOMAIN}`)
  const sizes: number[] = []
  while (sizes.length < 400) {
    const response = once(socket, 'message')
    socket.send(query, port, '127.0.0.1')
    const [packet] = await response
    sizes.push(packet.length)
  }
  assert.ok(sizes.slice(0, 200).every((size) => size > query.length))
  assert.ok(sizes.slice(200).every((size) => size === query.length))
  const next = once(socket, 'message')
  const limited = (): number => metrics.counted('dropped_total', { queue: 'dns', reason: 'rate_limited' })
  for (let i = 0; i < 10; i++) socket.send(query, port, '127.0.0.1')
  while (limited() < 210) await new Promise((resolve) => setImmediate(resolve))
  clock.advance(1_000)
  socket.send(queryFor(DOMAIN, 'SOA', { id: 8 }), port, '127.0.0.1')
  const [packet] = await next
  assert.equal(read(packet).id, 8)
})

test('addresses are limited by network', () => {
  assert.equal(networkOf('203.0.113.9'), networkOf('::ffff:203.0.113.200'))
  assert.notEqual(networkOf('203.0.113.9'), networkOf('203.0.114.9'))
  assert.equal(networkOf('2001:db8:1:2::3'), networkOf('2001:db8:1:4::5'))
})

test('several queries in one TCP connection are answered in order, in any pieces', async (t) => {
  const { port } = await startServer(t)
  const socket = await tcpClient(t, port)
  const names = ['a', 'b', 'c'].map((label) => `${label}.${DOMAIN}`)
  const bytes = Buffer.concat(names.map((name) => framed(queryFor(name))))
  socket.write(bytes.subarray(0, 1))
  socket.write(bytes.subarray(1, 60))
  socket.write(bytes.subarray(60))
  const answered: unknown[] = []
  for await (const response of queriesIn(socket)) {
    answered.push(read(response).questions?.[0]?.name)
    if (answered.length === names.length) break
  }
  assert.deepEqual(answered, names)
})

test('a TCP connection is closed after garbage, and after a time without a complete query', async (t) => {
  const { port, clock } = await startServer(t)
  const garbage = await tcpClient(t, port)
  garbage.end('GET / HTTP/1.1\r\n\r\n')
  await closeOf(garbage)
  const slow = await tcpClient(t, port)
  slow.write(framed(queryFor(DOMAIN)))
  await once(slow, 'data')
  slow.write('\0')
  clock.advance(10_000)
  await closeOf(slow)
})

test('reset TCP connections do not affect others', async (t) => {
  const { port } = await startServer(t)
  const queries = framed(queryFor(DOMAIN, 'SOA'))
  for (let length = 0; length <= queries.length; length++) {
    const socket = await tcpClient(t, port)
    socket.write(Buffer.concat([...Array<Buffer>(100).fill(queries), queries.subarray(0, length)]))
    await once(socket, 'data')
    socket.resetAndDestroy()
  }
  const last = await tcpClient(t, port)
  last.write(queries)
  await once(last, 'data')
})

test('new TCP connections replace the one that has been idle longest', async (t) => {
  const { port } = await startServer(t)
  const first = await tcpClient(t, port)
  const closed = closeOf(first)
  for (let i = 0; i < 256; i++) await tcpClient(t, port)
  await closed
})

test('a failed start leaves nothing open', async (t) => {
  const other = createServer().listen(0, '127.0.0.1')
  t.after(() => other.close())
  await once(other, 'listening')
  const address = other.address()
  assert.ok(typeof address === 'object' && address !== null)
  const registry = new FakeRegistry()
  await assert.rejects(startDns({ ...serverParts(registry), port: address.port }), { code: 'EADDRINUSE' })
  assert.equal(registry.listeners, 0)
})

for (const [type, count, host] of [
  ['A', 40, '10.0.0.N'],
  ['AAAA', 20, '[2001:db8::N]'],
  ['SRV', 20, '10.0.0.N'],
] as const)
  test(`${type} answers over UDP name each instance equally often`, async (t) => {
    const registry = new FakeRegistry()
    for (let seed = 1; seed <= count; seed++) registry.set(seed, { url: `http://${host.replace('N', `${seed}`)}:80` })
    const { port } = await startServer(t, registry)
    const socket = await udpClient(t)
    const counts = new Map<string, number>()
    for (let i = 0; i < 2 * count; i++) {
      socket.send(queryFor(`weather.${DOMAIN}`, type), port, '127.0.0.1')
      const [packet] = await once(socket, 'message')
      const { answers = [], additionals = [], flag_tc } = read(packet)
      assert.ok(packet.length <= 512 && answers.length > 0 && answers.length < count)
      assert.equal(flag_tc, type === 'SRV')
      const targets = answers.flatMap((record) => (record.type === 'SRV' ? record.data.target : []))
      assert.deepEqual(
        additionals.map(({ name }) => name),
        targets,
      )
      for (const key of answers.map((record) => JSON.stringify(record))) counts.set(key, (counts.get(key) ?? 0) + 1)
    }
    assert.deepEqual([counts.size, new Set(counts.values()).size], [count, 1])
  })
