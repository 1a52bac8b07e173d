/** Each way in which the first of two nodes can fail, for each caller of the loop over nodes, on real sockets. */
import assert from 'node:assert/strict'
import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { proxiedFetch, RollcallClient } from '@rollcall/client'
import { mcpMessage } from '@rollcall/protocol'
import { Nodes } from '../src/bridge/nodes.ts'

const QUOTE = 'connect ECONNREFUSED 127.0.0.1:5432'
const RESULT = { jsonrpc: '2.0', id: 1, result: { content: [] } }
const answer = (response, status, body) => response.writeHead(status).end(`${JSON.stringify(body)}\n`)
const refusal = (error, ran) => ({ error, message: QUOTE, ran, request_id: 'r-1' })

/** Two nodes that count what they have run, a clock for the client, and neither DNS nor the proxy of this machine. */
const setUp = (t) => {
  const { env } = process
  process.env = Object.fromEntries(Object.entries(env).filter(([name]) => !/_proxy$/i.test(name)))
  t.after(() => Object.assign(process, { env }))
  const addresses = new Map([['127.0.0.1', [{ address: '127.0.0.1', family: 4 }]]])
  t.mock.method(dns, 'lookup', (name, _, done) => {
    if (addresses.has(name)) return process.nextTick(done, null, addresses.get(name))
    process.nextTick(done, Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' }))
  })
  const timers = new Set()
  const schedule = (_, run) => {
    timers.add(run)
    return () => timers.delete(run)
  }
  const listen = async (server) => {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    return `http://127.0.0.1:${server.address().port}`
  }
  const runs = { first: 0, second: 0 }
  const node = (name, respond) =>
    listen(
      createServer((request, response) => {
        // The bridge asks a silent node whether it still works.
        if (request.method === 'HEAD') return request.socket.destroy()
        request.resume().on('end', () => {
          runs[name]++
          respond(response)
        })
      }),
    )
  const closed = async () => {
    const server = createServer()
    const url = await listen(server)
    await once(server.close(), 'close')
    return url
  }
  return {
    t,
    addresses,
    timers,
    clock: { schedule, monotonicMs: () => 0, wallMs: Date.now },
    runs,
    listen,
    node,
    closed,
  }
}

/** `isUnsent`: the caller has proof that the request has not run. `runs`: how often the first node has run it. */
const FAULTS = {
  'refuses the connection': { isUnsent: true, start: ({ closed }) => closed() },
  'has an unknown name': { isUnsent: true, start: () => 'http://node.invalid' },
  'refuses at each of its addresses': {
    isUnsent: true,
    start: async ({ closed, addresses }) => {
      addresses.set('node.invalid', [
        { address: '127.0.0.1', family: 4 },
        { address: '::ffff:127.0.0.1', family: 6 },
      ])
      return (await closed()).replace('127.0.0.1', 'node.invalid')
    },
  },
  'fails the TLS handshake': {
    isUnsent: true,
    start: async ({ listen }) => (await listen(createServer())).replace('http:', 'https:'),
  },
  'is behind a proxy that is down': {
    isUnsent: true,
    hasProxy: true,
    start: async ({ closed }) => {
      process.env.HTTP_PROXY = await closed()
      return 'http://node.invalid'
    },
  },
  'is behind a proxy that refuses a tunnel': {
    isUnsent: true,
    hasProxy: true,
    start: async ({ listen }) => {
      const proxy = createServer().on('connect', (_, socket) => socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n'))
      process.env.HTTPS_PROXY = await listen(proxy)
      return 'https://node.invalid'
    },
  },
  'is overloaded': {
    isUnsent: true,
    start: ({ listen }) => listen(createServer((_, response) => answer(response, 503, refusal('overloaded', 'no')))),
  },
  'resets the connection before it reads the request': {
    start: ({ listen }) => {
      const server = createServer().removeAllListeners('connection')
      return listen(server.on('connection', (socket) => socket.once('readable', () => socket.resetAndDestroy())))
    },
  },
  'resets the connection after it has read the request': {
    runs: 1,
    start: ({ node }) => node('first', (response) => response.socket.resetAndDestroy()),
  },
  'is silent': {
    runs: 1,
    start: ({ t, node, timers }) => {
      t.mock.timers.enable({ apis: ['setInterval'] })
      return node('first', () => {
        for (const run of timers) run()
        t.mock.timers.tick(12_000)
      })
    },
  },
  'fails with an error that quotes ECONNREFUSED': {
    runs: 1,
    start: ({ node }) => node('first', (response) => answer(response, 500, refusal('internal_error', 'maybe'))),
  },
  'is behind a gateway whose 502 quotes ECONNREFUSED': {
    runs: 1,
    start: ({ node }) => node('first', (response) => answer(response, 502, { message: QUOTE })),
  },
}

/** A call first asks which node is ready. Here the first node fails just after that. */
const clientOf = (registries, { clock }, send = proxiedFetch) => {
  const fetch = async (url, init) => (url.endsWith('/ready') ? Response.json({}) : send(url, init))
  return new RollcallClient({ registries, clock, fetch })
}
const told = (promise, field) =>
  promise.then(
    () => 'answered',
    (error) => error[field],
  )
const bridged = async (urls) => {
  const message = mcpMessage(JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call' }))
  const { signal } = new AbortController()
  const nodes = new Nodes(urls, { token: async () => undefined })
  const sent = await nodes.send({
    verb: 'POST',
    message,
    headers: {},
    isRepeatable: false,
    signal,
    onPart: () => undefined,
  })
  return sent.ok ? 'answered' : sent.ran
}

const atMostOnce = (isUnsent) => (isUnsent ? { second: 1, told: 'answered' } : { second: 0, told: 'maybe' })
const CALLERS = {
  'a read': {
    send: (urls, world) => told(clientOf(urls, world).read('/v1/info'), 'code'),
    expected: () => ({ second: 1, told: 'answered' }),
  },
  // The second node rejects it, so that the error shows what is known about the first.
  'a write': {
    second: (response) => answer(response, 403, refusal('forbidden')),
    send: (urls, world) => told(clientOf(urls, world).testAlerts(undefined, 'token'), 'mayHaveWritten'),
    expected: (isUnsent) => ({ second: 1, told: !isUnsent }),
  },
  'a call': { send: (urls, world) => told(clientOf(urls, world).call('shop:pay'), 'ran'), expected: atMostOnce },
  'a call of the bridge': { isBridge: true, send: bridged, expected: atMostOnce },
}

for (const [fault, { start, isUnsent = false, runs = 0, hasProxy }] of Object.entries(FAULTS))
  for (const [caller, { send, expected, second, isBridge }] of Object.entries(CALLERS)) {
    // Before it uses a proxy, the bridge looks the name up in a way that this test does not replace.
    if (isBridge && hasProxy) continue
    test(`${caller} ${isUnsent ? 'has not' : 'may have'} run at a node that ${fault}`, async (t) => {
      const world = setUp(t)
      const working = await world.node('second', second ?? ((response) => answer(response, 200, RESULT)))
      const told = await send([await start(world), working], world)
      assert.deepEqual({ ...world.runs, told }, { first: runs, ...expected(isUnsent) })
    })
  }

for (const [name, send] of Object.entries({ fetch, proxiedFetch }))
  test(`a call stays at its node if a wrapper repeats ${name}, and only the repetition is refused`, async (t) => {
    const world = setUp(t)
    const working = await world.node('second', (response) => answer(response, 200, RESULT))
    const dying = await FAULTS['resets the connection after it has read the request'].start(world)
    const dead = await world.closed()
    const repeating = (url, init) => send(url, init).catch(() => send(dead, init))
    const ran = await told(clientOf([dying, working], world, repeating).call('shop:pay'), 'ran')
    assert.deepEqual({ ...world.runs, ran }, { first: 1, second: 0, ran: 'maybe' })
  })
