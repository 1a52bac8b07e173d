/** An edge node passes requests to full nodes (F3). */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get, type RequestListener } from 'node:http'
import { test } from 'node:test'
import { answer, edgeStarter, hang } from '../../gateway/test/support/edge.ts'
import { EventStream } from '../../gateway/test/support/event-stream.ts'
import { postJson, SIGNATURE, startGateway } from '../../gateway/test/support/harness.ts'
import { within } from '../../gateway/test/support/within.ts'

const startEdge = edgeStarter(startGateway)
/** Ends the connection after the request arrived. */
const reset: RequestListener = (request) => request.socket.destroy()

test('F3a: path, query, body and response are passed on unchanged', async (t) => {
  const { url, received } = await startEdge(t, async (request, response) => {
    const body = (await request.toArray()).join('')
    response.writeHead(418, { etag: '"1"', location: '/x', 'set-cookie': 'a=1', 'access-control-allow-origin': 'evil' })
    response.end(`${request.method} ${request.url} ${body}`)
  })
  const response = await postJson(`${url}/v1/search?a=%2F&a=b`, { query: 'wëather' })
  assert.equal(await response.text(), 'POST /v1/search?a=%2F&a=b {"query":"wëather"}')
  assert.equal(response.status, 418)
  const headers = ['etag', 'location', 'set-cookie', 'access-control-allow-origin', 'x-request-id']
  assert.deepEqual(
    headers.map((name) => response.headers.get(name)),
    ['"1"', '/x', null, '*', received[0]?.headers['x-request-id']],
  )
})

test('a response of a full node cannot run scripts in the pages of the edge node', async (t) => {
  const { url } = await startEdge(t, (_request, response) => {
    const headers = {
      'content-security-policy': 'default-src *',
      'x-content-type-options': 'none',
      'alt-svc': 'h2="evil"',
    }
    response.writeHead(200, { ...headers, 'content-type': 'text/html' }).end('<script>alert(1)</script>')
  })
  const { headers } = await fetch(`${url}/v1/search`)
  assert.equal(headers.get('content-security-policy'), "default-src 'none'; sandbox")
  assert.deepEqual([headers.get('x-content-type-options'), headers.get('alt-svc')], ['nosniff', null])
})

test('the body of a DELETE request is passed on as its body', async (t) => {
  const { url, received } = await startEdge(t, async (request, response) => {
    response.end((await request.toArray()).join(''))
  })
  const body = 'GET /v1/info HTTP/1.1\r\nhost: localhost\r\n\r\n'
  const response = await fetch(`${url}/v1/entities/zns:1`, { method: 'DELETE', body })
  assert.equal(await response.text(), body)
  assert.equal(received.length, 1)
})

test('the host of a full URL is not passed on', async (t) => {
  const { port, received } = await startEdge(t)
  const request = get({ port, path: 'http://internal.example/v1/search?query=a' })
  const [response] = await once(request, 'response')
  response.resume()
  assert.deepEqual(
    received.map(({ url }) => url),
    ['/v1/search?query=a'],
  )
})

test('signatures are passed on; tokens, cookies and forged addresses are not', async (t) => {
  const { url, received } = await startEdge(t)
  const forged = { cookie: 'a=1', 'x-forwarded-for': '10.0.0.1', 'x-consul-token': 'secret' }
  for (const authorization of [`Bearer ${SIGNATURE}`, `bearer-dev ${SIGNATURE}`, 'Bearer let-me-in', 'Basic eDp5'])
    await fetch(`${url}/v1/entities/zns:1`, { method: 'DELETE', headers: { ...forged, authorization } })
  assert.deepEqual(
    received.map(({ headers }) => headers.authorization),
    [`Bearer ${SIGNATURE}`, `bearer-dev ${SIGNATURE}`, undefined, undefined],
  )
  for (const { headers } of received) {
    assert.deepEqual([headers.cookie, headers['x-consul-token']], [undefined, undefined])
    assert.equal(headers['x-forwarded-for'], '127.0.0.1')
  }
})

test('routes that describe or control the node are answered by itself', async (t) => {
  const { url, received } = await startEdge(t)
  for (const path of ['/health', '/ready', '/v1/info', '/v1/cluster', '/v1/audit', '/onboard', '/nowhere'])
    await fetch(url + path)
  // Operators enter their token in the dashboard.
  const page = await (await fetch(`${url}/nodes`)).text()
  const script = /src="([^"]+)"/.exec(page)?.[1]
  assert.equal((await fetch(new URL(script ?? assert.fail(page), url))).status, 200)
  for (const path of ['/v1/admin/drain', '/v1/admin/developers/approve'])
    await fetch(url + path, { method: 'POST', headers: { authorization: 'Bearer let-me-in' } })
  assert.deepEqual(received, [])
})

test('an edge node offers no backup, which would lack most entities', async (t) => {
  const backup = async function* () {
    yield new Uint8Array(1)
  }
  const { url } = await startGateway(t, {}, { fullNodeUrls: () => [], backup })
  const response = await fetch(`${url}/v1/admin/backup`, { headers: { authorization: 'Bearer let-me-in' } })
  assert.equal(response.status, 404)
  assert.match(await response.text(), /back up a full node/)
})

test('a slow read is sent to a second node', async (t) => {
  const { url, received } = await startEdge(t, hang, answer('"second"'))
  assert.equal(await (await fetch(`${url}/v1/search`)).json(), 'second')
  // The node that answered is asked first from now on.
  assert.equal(await (await fetch(`${url}/v1/search`)).json(), 'second')
  assert.equal(received.length, 3)
})

test('an invalid status is not passed on, and a broken response is followed by requests to another node', async (t) => {
  const invalid = await startEdge(t, answer('{}', 999), answer('"second"'))
  assert.equal(await (await fetch(`${invalid.url}/v1/search`)).json(), 'second')

  const { url, received } = await startEdge(
    t,
    ({ socket }) => socket.end('HTTP/1.1 201 Created\r\ncontent-length: 9\r\n\r\n'),
    answer('"second"', 201),
  )
  assert.equal((await postJson(`${url}/v1/entities`, {})).ok, false)
  assert.equal((await postJson(`${url}/v1/entities`, {})).status, 201)
  const [first, second] = received.map(({ headers }) => headers.host)
  assert.notEqual(first, second)
})

test('a client that leaves during a response does not move others to another node', async (t) => {
  let ended: Promise<unknown> | undefined
  const unfinished: RequestListener = (_request, response) => {
    ended = once(response, 'close')
    response.writeHead(201).write('[')
  }
  const { url, received } = await startEdge(t, unfinished, answer('"second"', 201))
  const first = await postJson(`${url}/v1/entities`, {})
  await first.body?.cancel()
  await within('the end of the request', ended ?? assert.fail('no request'), 15_000)
  assert.equal((await postJson(`${url}/v1/entities`, {})).status, 201)
  assert.equal(new Set(received.map(({ headers }) => headers.host)).size, 1)
})

test('a read that failed is sent to another node', async (t) => {
  const { url } = await startEdge(t, reset, answer('"second"'))
  assert.equal(await (await fetch(`${url}/v1/search`)).json(), 'second')
})

test('F3a: the error of a proxy whose node is down is not passed on', async (t) => {
  const { url, received } = await startEdge(t, answer('<h1>502 Bad Gateway</h1>', 502), answer('"second"'))
  assert.equal(await (await fetch(`${url}/v1/search`)).json(), 'second')
  assert.equal(received.length, 2)

  const down = await startEdge(t, answer('<h1>502 Bad Gateway</h1>', 502))
  assert.equal((await fetch(`${down.url}/v1/search`)).status, 503)
  // The node may have executed the write before the proxy lost the connection.
  assert.equal((await postJson(`${down.url}/v1/entities`, {})).status, 504)
  assert.equal(down.received.length, 3)
})

test('a write without an answer is followed by writes to another node', async (t) => {
  const { url, received } = await startEdge(t, reset, answer('"second"', 201))
  assert.equal((await postJson(`${url}/v1/entities`, {})).status, 504)
  assert.equal((await postJson(`${url}/v1/entities`, {})).status, 201)
  const [first, second] = received.map(({ headers }) => headers.host)
  assert.notEqual(first, second)
})

test('F3a: a write is sent to another node only if the first one did not execute it', async (t) => {
  const busy = await startEdge(t, answer('{"error":"node_not_ready"}', 503), answer('"second"', 201))
  assert.equal((await postJson(`${busy.url}/v1/entities`, {})).status, 201)

  const lost = await startEdge(t, reset, answer('"second"', 201))
  const response = await postJson(`${lost.url}/v1/entities`, {})
  assert.deepEqual([response.status, lost.received.length], [504, 1])

  const switched = await startEdge(t, ({ socket }) => {
    socket.end('HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: a\r\n\r\n')
  })
  assert.equal((await postJson(`${switched.url}/v1/entities`, {})).status, 504)

  const gone = await startEdge(t, answer('"second"', 201))
  await gone.nodes[1].stop()
  assert.equal((await postJson(`${gone.url}/v1/entities`, {})).status, 201)
})

test('if no full node serves the request, the response says so', async (t) => {
  const busy = await startEdge(t, answer('{"error":"overloaded"}', 503))
  const rejected = await fetch(`${busy.url}/v1/search`)
  assert.deepEqual([rejected.status, await rejected.json()], [503, { error: 'overloaded' }])
  for (const node of busy.nodes) await node.stop()
  const { error } = await (await postJson(`${busy.url}/v1/entities`, {})).json()
  assert.equal(error, 'node_not_ready')
})

test('a request is passed on only once', async (t) => {
  const edge = await startEdge(t)
  const other = await startGateway(t, {}, { fullNodeUrls: () => [edge.url] })
  const response = await fetch(`${other.url}/v1/search`)
  assert.equal(response.status, 503)
  assert.match(await response.text(), /http\.public_url/)
  assert.deepEqual(edge.received, [])
})

test('events are streamed, and the request ends with the client', async (t) => {
  let ended: Promise<unknown> | undefined
  const { url, received } = await startEdge(t, (_request, response) => {
    ended = once(response, 'close')
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write('id: 1\nevent: active\ndata: {}\n\n')
  })
  const stream = new EventStream(`${url}/v1/events`, { 'last-event-id': '0' })
  await stream.until('an event', () => stream.events.length === 1)
  assert.equal(received[0]?.headers['last-event-id'], '0')
  stream.close()
  await within('the end of the request', ended ?? assert.fail('no request'), 15_000)
})

test('a stop ends the streams', async (t) => {
  const { url, gateway, log } = await startEdge(t, (_request, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write(': open\n\n')
  })
  const stream = new EventStream(`${url}/v1/events`)
  await stream.until('the stream', () => stream.comments.length === 1)
  await gateway.stop()
  await stream.until('its end', () => stream.hasEnded)
  const problems = log.lines.filter(({ level }) => level === 'warn' || level === 'error')
  assert.deepEqual(problems, [])
})

test('HEAD requests and responses without a body are passed on', async (t) => {
  const { url } = await startEdge(t, (request, response) => {
    response.writeHead(request.headers['if-none-match'] === '"1"' ? 304 : 200, { etag: '"1"' })
    response.end(request.method === 'HEAD' ? undefined : 'text')
  })
  const head = await fetch(`${url}/v1/search`, { method: 'HEAD' })
  assert.deepEqual([head.status, head.headers.get('etag'), await head.text()], [200, '"1"', ''])
  const unchanged = await fetch(`${url}/v1/search`, { headers: { 'if-none-match': '"1"' } })
  assert.deepEqual([unchanged.status, await unchanged.text()], [304, ''])
})

test('R10: a call goes to another node only after the refusal of a node, and not of its proxy', async (t) => {
  const ofNode = (error, status) => (request, response) =>
    answer(JSON.stringify({ error }), status)(
      request,
      response.setHeader('x-request-id', request.headers['x-request-id']),
    )
  const call = async (first) => {
    const { url, received } = await startEdge(t, first, answer('{}'))
    const { error } = await (await postJson(`${url}/v1/calls`, { id: 'a:b' })).json()
    return [error, received.length]
  }
  assert.deepEqual(await call(answer('{}', 503)), ['call_interrupted', 1])
  assert.deepEqual(await call(ofNode('overloaded', 503)), [undefined, 2])
  assert.deepEqual(await call(ofNode('its own', 502)), ['its own', 1])
})

/** Calls until a call has taken the connection of the one before. On a busy machine, that can have been idle for too long. */
const callUntilReused = async (url, received) => {
  for (let calls = 0; calls < 20; calls++) {
    const body = await (await postJson(`${url}/v1/calls`, { id: 'a:b' })).json()
    if (received.at(-1).socket === received.at(-2)?.socket) return body
  }
  assert.fail('each call had a connection of its own')
}

test('R10: calls share a connection, and one that breaks on it may have run and is not sent again', async (t) => {
  const used = new Set()
  const { url, received } = await startEdge(t, (request, response) => {
    if (used.has(request.socket)) return reset(request, response)
    used.add(request.socket)
    answer('{}')(request, response)
  })
  const { error, ran } = await callUntilReused(url, received)
  assert.deepEqual([error, ran], ['call_interrupted', 'maybe'])
})

test('R10: a call goes to another node if the first one has closed the shared connection', async (t) => {
  const { url, nodes, received } = await startEdge(t)
  await callUntilReused(url, received)
  const calls = received.length
  await nodes.find(({ asked }) => asked.length > 0).stop()
  assert.equal((await postJson(`${url}/v1/calls`, { id: 'a:b' })).status, 200)
  assert.equal(received.length, calls + 1)
})
