/** Malformed requests, connections and frames. Each gets one response, and the node keeps serving. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startGateway } from '../../gateway/test/support/harness.ts'
import { rawExchange } from '../../gateway/test/support/raw-http.ts'
import { SocketClient } from '../../gateway/test/support/socket-client.ts'
import { within } from '../../gateway/test/support/within.ts'

const HOST = 'Host: localhost\r\nConnection: close\r\n'
const get = (path: string, headers = HOST): string => `GET ${path} HTTP/1.1\r\n${headers}\r\n`
const search = (headers: string, body: string): string => `POST /v1/search HTTP/1.1\r\n${HOST}${headers}\r\n${body}`
/** Second request for servers that interpret the body length differently (request smuggling). */
const SMUGGLED = get('/health')

const REQUESTS: Readonly<Record<string, readonly [status: string, bytes: string]>> = {
  'both lengths': ['400', search('Content-Length: 6\r\nTransfer-Encoding: chunked\r\n', `0\r\n\r\n${SMUGGLED}`)],
  'both lengths, behind an ignored upgrade': [
    '400',
    `POST /v1/search HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n${SMUGGLED}`,
  ],
  'an unknown transfer encoding': ['400', search('Transfer-Encoding: xchunked\r\n', `0\r\n\r\n${SMUGGLED}`)],
  'two different lengths': ['400', search('Content-Length: 2\r\nContent-Length: 5\r\n', '{}   ')],
  'a space before the colon': ['400', get('/health', 'Host : a\r\n')],
  'no host': ['400', get('/health', 'Connection: close\r\n')],
  'bare line feeds': ['400', 'GET /health HTTP/1.1\nHost: a\n\n'],
  'a carriage return in a header': ['400', get('/health', `${HOST}X-Request-Id: a\rSet-Cookie: b\r\n`)],
  'the preface of HTTP/2': ['400', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'],
  'an ignored upgrade over HTTP/1.0': ['200', 'GET /health HTTP/1.0\r\nUpgrade: h2c\r\nConnection: Upgrade\r\n\r\n'],
  CONNECT: ['', `CONNECT b.example:80 HTTP/1.1\r\n${HOST}\r\n`],
  TRACE: ['405', `TRACE / HTTP/1.1\r\n${HOST}Cookie: a=b\r\n\r\n`],
  'a path upwards': ['404', get('/pages/../../../../etc/passwd')],
  'an encoded path upwards': ['404', get('/pages/%2e%2e%2f%2e%2e%2fetc%2fpasswd')],
  'a broken escape': ['400', get('/v1/entities/%zz')],
  'an id that every object has': ['404', get('/v1/entities/__proto__')],
  'a status that every object has': ['422', get('/v1/search?__proto__[a]=b&status=constructor')],
  'a port with another host': ['422', get('/onboard?callback_port=80@b.example&state=x')],
  'a line break in a redirect': ['422', get('/onboard?callback_port=8000&state=x%0d%0aSet-Cookie:a')],
  'deep JSON': ['400', search('Content-Length: 60000\r\n', '['.repeat(30_000) + ']'.repeat(30_000))],
}

test('malformed requests get one response each, without injected headers', async (t) => {
  const { port } = await startGateway(t)
  for (const [what, [status, bytes]] of Object.entries(REQUESTS)) {
    const answer = await rawExchange(port, bytes)
    const statuses = [...answer.matchAll(/HTTP\/1\.1 (\d{3})/g)].map(([, code]) => code)
    assert.deepEqual(statuses, status === '' ? [] : [status], what)
    assert.doesNotMatch(answer, /^set-cookie/im, what)
  }
})

test('hundreds of silent and slow connections do not delay others, and time out', async (t) => {
  const { url, port } = await startGateway(t, { 'limits.request_timeout_ms': 1_000 })
  const starts = ['', 'POST /v1/search HTTP/1.1\r\nX-Pad: ', search('Content-Length: 60000\r\n', '{')]
  const held = Array.from({ length: 300 }, (_, at) => rawExchange(port, starts[at % starts.length] ?? ''))
  assert.equal((await within('the answer', fetch(`${url}/health`))).status, 200)
  for (const answer of await Promise.all(held)) assert.match(answer, /^HTTP\/1.1 408 /)
})

test('a flood of fragments or pings closes only its own socket', async (t) => {
  const { url, ws } = await startGateway(t)
  const fragments = await SocketClient.open(`${ws}/v1/heartbeat`)
  for (let at = 0; at < 10_000; at++) fragments.ws.send('a', { fin: false })
  assert.deepEqual(await within('the close', fragments.closed), { code: 4413, reason: 'frame_too_large' })
  const pings = await SocketClient.open(`${ws}/v1/heartbeat`)
  const ended = new Promise((resolve) => pings.ws.once('close', resolve))
  for (let at = 0; at < 10_000; at++) pings.ws.ping()
  await within('the end', ended)
  assert.equal((await fetch(`${url}/health`)).status, 200)
})
