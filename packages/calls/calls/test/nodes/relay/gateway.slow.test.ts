/** The relay between ordinary servers and clients: addresses, headers and the login. Calls cross two private nodes. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import { WebSocket, WebSocketServer } from 'ws'
import { LocalCluster } from '../../../../../../test/access/local-cluster.ts'
import { within } from '../../../../../../test/e2e/support/wait.ts'
import { atBuiltDesk } from '../../../../../command/cli/test/command.ts'
import { startAgentServer } from './support/agent-server.ts'
import { bearer, expose, RELAY, reachable, relayOf } from './support/exposed.ts'
import { exchangeRaw, head, openRaw, readAll } from './support/raw.ts'

const METADATA = '/.well-known/oauth-protected-resource'
const server = await startAgentServer('agent', {
  '/raw': ({ socket }, _, query) => socket.end(query.get('answer')),
  [METADATA]: (_, response) => response.end('of the agent'),
  '/': (_, response) =>
    response.end(JSON.stringify({ jsonrpc: '2.0', id: 1, error: { code: -32_001, message: 'no task' } })),
  '/card.json': ({ headers }, response) => {
    const built = `http://${headers['x-forwarded-host'] ?? headers.host}${headers['x-forwarded-prefix'] ?? ''}/built`
    const additionalInterfaces = [{ url: `http://0.0.0.0:${server.port}/rest` }, { url: built }]
    response.end(JSON.stringify({ name: 'card', url: `http://${local}`, additionalInterfaces, skills: [] }))
  },
})
const local = `localhost:${server.port}`
const cluster = new LocalCluster()
const { privateKey, publicKey } = await generateKeyPair('ES256')
const issuer = `http://127.0.0.1:${server.port}`
const keys = join(cluster.folder, 'keys.json')
writeFileSync(keys, JSON.stringify({ keys: [await exportJWK(publicKey)] }))
const audiences = ['https://registry.example', 'http://*.agents.test']
const settings = [
  RELAY,
  'access.read=token',
  `access.issuers=${JSON.stringify([{ issuer, audiences, keys_file: keys }])}`,
  `access.grants=${JSON.stringify([{ claims: { sub: 'ada' }, scopes: ['call'] }])}`,
]
const home = await cluster.start('a', settings)
const relay = await relayOf(await cluster.start('b', [...settings, 'relay.domain=agents.test']))
const token = await cluster.mint('--scope admin')
const open = await expose([home.url], server.port, { allow: ['anyone'], token })
const closed = await expose([home.url], server.port, { token })
after(async () => {
  await Promise.all([open.stop(), closed.stop()])
  server.close()
  await cluster.clear()
})
for (const { id } of [open, closed]) await reachable(`${relay}/${id}`, bearer(token))

const prefix = `/${open.id}`
const hostOf = ({ id }) => `${id.slice(-32)}.agents.test`
const ask = (line, ...headers) => exchangeRaw(relay, head(line, ...headers))
const askAt = (host, line, ...headers) =>
  exchangeRaw(relay, head(line, ...headers).replace('Host: relay', `Host: ${host}`))
const headerIn = (answer, name) => new RegExp(`^${name}: (.*)`, 'im').exec(answer)?.[1]
const jsonIn = (answer) => JSON.parse(Buffer.from(/\{.*\}/s.exec(answer)[0], 'latin1').toString())
/** Returns what a caller gets when the server answers with these lines. */
const relayed = (status, lines, body = '') => {
  const answer = [`HTTP/1.1 ${status} X`, 'Connection: close', ...lines, '', body].join('\r\n')
  return ask(`GET ${prefix}/raw?${new URLSearchParams({ answer })}`)
}
const assertMapped = async (rows) => {
  for (const [name, sent, expected = sent] of rows)
    assert.equal(headerIn(await relayed(302, [`${name}: ${sent}`]), name), expected)
}

test('R4: a server that follows X-Forwarded-Prefix has the prefix once in its redirects and cookies', () =>
  assertMapped([
    ['location', `${prefix}/login`],
    ['location', `${prefix}?next`],
    ['location', `${prefix.replace(':', '%3A')}/login`, `${prefix}/login`],
    ['location', `http://${local}${prefix}/login`, `${prefix}/login`],
    ['location', `${prefix}0`, `${prefix}${prefix}0`],
    ['set-cookie', `id=1; Path=${prefix}/app`],
    ['set-cookie', `id=1; Path=${prefix}`],
  ]))

test('R4: each spelling of the exposed port in an answer becomes the relayed address, and other addresses stay', () =>
  assertMapped([
    ['location', `http://${local}`, `${prefix}/`],
    ['location', `//${local}?a#b`, `${prefix}/?a#b`],
    ...['127.0.0.1', '[::1]', '0.0.0.0', 'LOCALHOST'].map((host) => [
      'location',
      `http://${host}:${server.port}/x`,
      `${prefix}/x`,
    ]),
    ['location', `http://${local}//other.test`, `${prefix}/.//other.test`],
    ['content-location', `http://${local}/x`, `${prefix}/x`],
    ['refresh', `0; url=http://${local}/x`, `0; url=${prefix}/x`],
    ['link', `<http://${local}/2>; title="</a>", </9>`, `<${prefix}/2>; title="</a>", <${prefix}/9>`],
    ['location', 'http://localhost:1/callback'],
    ['location', `http://other.test:${server.port}/`],
    ['location', `http://${local}@other.test/`],
  ]))

test('a header in UTF-8 keeps its bytes in both directions, with and without a length before it', async () => {
  const value = 'attachment; filename="日本.txt"'
  const bytes = Buffer.from(value).toString('latin1')
  for (const [framing, body] of [
    ['Content-Length: 2', 'hi'],
    ['Transfer-Encoding: chunked', '2\r\nhi\r\n0\r\n\r\n'],
  ]) {
    const lines = [framing, `Content-Disposition: ${value}`]
    assert.equal(headerIn(await relayed(200, lines, body), 'content-disposition'), bytes, framing)
    const echo = await exchangeRaw(relay, head(`POST ${prefix}/echo`, ...lines) + body)
    assert.equal(jsonIn(echo).headers['content-disposition'], bytes, framing)
  }
})

test('a Content-Length on an answer without a body breaks neither a WebSocket nor that answer', async (t) => {
  const sockets = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  sockets.on('headers', (lines) => lines.push('Content-Length: 0')).on('connection', (socket) => socket.close(4000))
  await once(sockets, 'listening')
  const agent = await expose([home.url], sockets.address().port, { allow: ['anyone'], token })
  t.after(() => agent.stop().then(() => sockets.close()))
  await reachable(`${relay}/${agent.id}`)
  assert.equal((await once(new WebSocket(`${relay}/${agent.id}`), 'close'))[0], 4000)
  for (const status of [204, 304])
    assert.match(await relayed(status, ['Content-Length: 5']), RegExp(`^HTTP/1.1 ${status}`))
})

test("R4: only the agent's own Origin is mapped like Host", async () => {
  const host = hostOf(open)
  const seen = async (origin) => jsonIn(await askAt(host, 'GET /echo', `Origin: ${origin}`)).headers.origin
  assert.equal(await seen(`http://${host}`), `http://${local}`)
  for (const origin of [`http://${hostOf(closed)}`, `https://${host}`, `http://${host}:1`, relay, 'null'])
    assert.equal(await seen(origin), origin)
  assert.equal(jsonIn(await ask(`GET ${prefix}/echo`, 'Origin: http://relay')).headers.origin, 'http://relay')
})

test('only a request that the relay admits gets 100 Continue', async () => {
  const upload = ({ id }, bytes) => head(`POST /${id}/upload`, 'Expect: 100-continue', `Content-Length: ${bytes}`)
  assert.match(await exchangeRaw(relay, upload(open, 2e9)), /^HTTP\/1.1 413 /)
  assert.match(await exchangeRaw(relay, upload(closed, 2)), /^HTTP\/1.1 401 /)
  const socket = await openRaw(relay, upload(open, 2))
  assert.match(String(await within(10_000, 'an answer', once(socket, 'data'))), /^HTTP\/1.1 100 /)
  socket.write('hi')
  assert.match(await readAll(socket), /^HTTP\/1.1 200 /)
})

test('R1: a target in absolute form replaces Host, and must name the relay', async () => {
  const { url, headers } = jsonIn(await ask(`GET ${relay}${prefix}/echo?a`))
  assert.deepEqual([url, headers?.['x-forwarded-host']], ['/echo?a', new URL(relay).host])
  assert.match(await ask(`GET HTTP://${hostOf(open)}/hello`), /agent$/)
  for (const target of [`http://${local}${prefix}/hello`, `${relay}${prefix}/a/../hello`, `http://a@${hostOf(open)}/`])
    assert.match(await askAt(local, `GET ${target}`), /^HTTP\/1.1 400 /, target)
})

test('R4: the relay adds itself to Via', async () => {
  const answer = await ask(`GET ${prefix}/echo`, 'Via: 1.0 front')
  assert.deepEqual([jsonIn(answer).headers.via, headerIn(answer, 'via')], ['1.0 front, 1.1 rollcall', '1.1 rollcall'])
})

const loginFor = async (aud) => {
  const jwt = new SignJWT({ iss: issuer, sub: 'ada', aud }).setExpirationTime('1h').setProtectedHeader({ alg: 'ES256' })
  return `Authorization: Bearer ${await jwt.sign(privateKey)}`
}

test('R2: a 401 names metadata, and a token for its resource admits the caller and reaches no agent', async () => {
  for (const [host, path] of [
    [new URL(relay).host, `/${closed.id}/echo`],
    [hostOf(closed), '/echo'],
  ]) {
    const challenge = headerIn(await askAt(host, `POST ${path}`), 'www-authenticate')
    assert.equal(challenge, `Bearer realm="rollcall", resource_metadata="http://${host}${METADATA}"`)
    const { resource, authorization_servers } = jsonIn(await askAt(host, `GET ${METADATA}`))
    assert.deepEqual([resource, authorization_servers], [`http://${host}`, [issuer]])
    const login = await loginFor(`${resource}/`)
    for (const answer of [await askAt(host, `POST ${path}`, login), await ask(`GET ${prefix}/echo`, login)]) {
      const { headers } = jsonIn(answer)
      assert.deepEqual([headers['rollcall-caller'], headers.authorization], [`${issuer}#ada`, undefined])
    }
  }
})

test('R2: metadata reveals no agent, Host chooses no audience, and an agent keeps a login of its own', async () => {
  const absent = hostOf({ id: '0'.repeat(32) })
  assert.equal(jsonIn(await askAt(absent, `GET ${METADATA}`)).resource, `http://${absent}`)
  const foreign = `Rollcall-${await loginFor('http://other.test')}`
  assert.match(await askAt('other.test', `GET /${closed.id}/echo`, foreign), /^HTTP\/1.1 401 .*invalid_token/s)
  assert.match(await askAt(hostOf(open), `GET ${METADATA}`), /of the agent$/)
  for (const audience of [`http://${hostOf(open)}/mcp`, relay + prefix])
    assert.ok(jsonIn(await ask(`GET ${prefix}/echo`, await loginFor(audience))).headers.authorization)
})

test('run warns of the local URLs in an exposed card, except those that follow X-Forwarded-Host', () =>
  atBuiltDesk(async (desk) => {
    const run = desk.start([
      'run',
      '--name',
      'card',
      '--expose',
      `${server.port}/card.json`,
      '--registry',
      home.url,
      '--token',
      token,
    ])
    await run.printed(/warning: .*ROLLCALL_RELAY_URL/, 15_000)
    assert.match(run.stderr, /card names "http:\/\/localhost:\d+", "http:\/\/0.0.0.0:\d+\/rest", which/)
  }))
