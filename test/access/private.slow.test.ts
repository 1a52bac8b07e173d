/** A private cluster of two full nodes and an edge node. Each test asks one full node and the edge node. */
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { DeveloperClient, developerProof, HeartbeatSession, RollcallClient } from '@rollcall/client'
import { nodeWebSocket, startInstance } from '@rollcall/client/node'
import type { Route } from '@rollcall/module'
import type { RunningNode } from '@rollcall/node'
import { KEY_PROOF_HEADER, signKeyProof } from '@rollcall/protocol'
import { streamDecode, streamEncode } from 'dns-packet'
import { WebSocket } from 'ws'
import { systemClock } from '../../packages/node/gateway/test/support/harness.ts'
import { statementWriter } from '../../packages/node/http/src/callers/forwarded-caller.ts'
import { documentedFrame } from '../e2e/support/dialects.ts'
import { FrameSocket, rejectedUpgrade } from '../e2e/support/frame-socket.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { NativeSession, nativeOperation } from '../e2e/support/native-agent.ts'
import { until, within } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { LocalCluster } from './local-cluster.ts'

const [ada, bob, covert, stranger] = ['ada', 'bob', 'covert', 'stranger'].map((name) => new ZyndAgent(name)) as [
  ZyndAgent,
  ZyndAgent,
  ZyndAgent,
  ZyndAgent,
]
/** Addresses of loopback: clients in the first may read DNS and Consul's view, and the nodes reach each other from the second. */
const [OFFICE, NODES, OUTSIDE] = ['127.0.0.2', '127.0.0.1', '127.0.0.3']
const PRIVATE = [
  'access.read=token',
  `access.open_networks=${OFFICE},${NODES}/32`,
  'access.open_views=dns,consul',
  'registration.policy=token',
]

const cluster = new LocalCluster()
const tokens = { admin: '', search: '', register: '', call: '', read: '' }
const stops: (() => unknown)[] = []
let [full, second, edge] = [] as unknown as [RunningNode, RunningNode, RunningNode]
let dnsPort: number
let owner: DeveloperClient
let serviceId: string
/** Matches the ids, names, tags, URLs and tools in the registry. */
let secret: RegExp

before(async () => {
  dnsPort = await freePort()
  full = await cluster.start('full', [...PRIVATE, `dns.listen=127.0.0.1:${dnsPort}`])
  second = await cluster.start('second', PRIVATE)
  edge = await cluster.start('edge', [...PRIVATE, 'node.mode=edge'])
  await until(30_000, 'known features', async () => full.registry.cluster.view().healthy)
  for (const scope of ['admin', 'search', 'register', 'call', 'read'] as const)
    tokens[scope] = await cluster.mint(`--scope ${scope}`)

  const options = { registries: [full.url], token: tokens.register }
  owner = new DeveloperClient({ ...options, signer: ada.signer })
  await owner.register({ name: 'Ada', handle: 'ada' })
  await new DeveloperClient({ ...options, signer: bob.signer }).register({ name: 'Bob', handle: 'bob' })
  const fields = {
    entity_url: 'http://127.0.0.9:5000/covert-url',
    tags: ['mcp', 'covert-tag'],
    tools: [{ name: 'covert_tool', description: 'Counts.' }],
  }
  await new RollcallClient({ ...options, signer: covert.signer }).register(
    { ...fields, name: 'covert-agent', entity_name: 'taken' },
    { developerProof: developerProof(ada.signer, covert.signer.publicKey, 0) },
  )
  const session = new HeartbeatSession({ registries: [edge.url], entities: [covert], WebSocket: nodeWebSocket })
  session.start()
  const service = await owner.createService('covert-service')
  serviceId = service.service.service_id
  const instance = await startInstance(fields, { ...options, secret: service.secret })
  stops.push(
    () => session.stop(),
    () => instance.stop(),
  )
  secret = new RegExp(
    ['covert', '127.0.0.9', ...[covert.id, serviceId, instance.id].map((id) => id.slice(-32))].join('|'),
  )
  for (const { registry } of [full, second])
    await until(30_000, 'active entities', async () => registry.cluster.self().counts.active === 2)
})

after(async () => {
  await Promise.all(stops.map((stop) => stop()))
  await cluster.clear()
})

interface Asking {
  readonly token?: string
  readonly from?: string
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | undefined
}

/** Returns the answer with its headers. Reads a stream only up to its headers. */
const ask = async (url: string, { token, from = OUTSIDE, method = 'GET', headers, body }: Asking = {}) => {
  const all = {
    accept: 'application/json, text/event-stream',
    ...headers,
    ...(token && { authorization: `Bearer ${token}` }),
  }
  const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) }
  const sent = request(url, { method, headers: { ...all, ...length }, localAddress: from, agent: false }).end(body)
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  const isStream = response.headers['content-type']?.includes('event-stream') && method === 'GET'
  const text = isStream ? '' : Buffer.concat(await response.toArray()).toString()
  response.destroy()
  return { status: response.statusCode ?? 0, headers: response.headers, text, whole: response.rawHeaders.join() + text }
}

/** Returns paths of a route that name the agent and the service, as someone would who has guessed them. */
const pathsOf = ({ endpoint }: Route): readonly string[] => {
  const pattern = endpoint.split(' ')[1] ?? ''
  const filled = (id: string, name: string): string =>
    pattern
      .replace('developers/:id', `developers/${owner.id}`)
      .replace(':identifier', `urn:air:rollcall.internal:${id.slice(-32)}:agent`)
      .replace('servers/:name', `servers/internal.rollcall.ada%2F${name}`)
      .replace(':handle', 'ada')
      .replace(':version', 'latest')
      .replace(/:name|:service/, name)
      .replace(/:\w+/, id)
  return [...new Set([filled(covert.id, 'taken'), filled(serviceId, 'covert-service')])]
}

const MCP_SEARCH = { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'search_agents', arguments: {} } }
const BODIES: Readonly<Record<string, object>> = {
  answerMcp: MCP_SEARCH,
  searchCatalog: { query: { text: 'mcp' } },
  exploreCatalog: { resultType: { facets: [{ field: 'tags' }] } },
}

/** Asks a route in each way. The text lacks what only repeats the path. */
const walk = async (node: RunningNode, route: Route, asking: Asking) => {
  const [method = ''] = route.endpoint.split(' ')
  const body = method === 'GET' ? undefined : JSON.stringify(BODIES[route.id] ?? {})
  const forged = route.cost === 'write' ? { authorization: `Bearer ed25519:${'A'.repeat(86)}==` } : {}
  const answers = []
  for (const path of pathsOf(route)) {
    const { status, whole } = await ask(node.url + path, {
      ...asking,
      method,
      body,
      headers: { ...forged, ...asking.headers },
    })
    const words = path.split('/').filter((word) => secret.test(word))
    answers.push({ status, text: words.reduce((text, word) => text.replaceAll(word, ''), whole) })
  }
  return answers
}

/** Ids of the routes without a token: pages, probes, logins, and the sockets of agents. */
const OPEN =
  /^(?:page |description |resource metadata |(?:getHealth|getReadiness|getLogin|getClientDocument|getRelay|showOnboarding|open\w*(?:Socket|Session|Tunnel))$)/

test('P1: no route shows an entity to a stranger, and the same requests show it to a reader', async () => {
  const forgery = statementWriter(stranger.signer, systemClock)
  const principal = { id: 'holder', subject: 'token:1', scopes: ['admin'], teams: [] } as const
  const strangers: readonly Asking[] = [
    {},
    { token: `rcc_${'a'.repeat(43)}` },
    { token: tokens.register },
    { headers: { [KEY_PROOF_HEADER]: signKeyProof(stranger.signer, Date.now()), 'x-forwarded-for': OFFICE } },
    { headers: { 'x-rollcall-caller': forgery({ principal, address: OFFICE, isDenied: false }) } },
  ]
  const open = full.routes.filter(({ access, id }) => access === 'public' && !OPEN.test(id)).map(({ id }) => id)
  assert.deepEqual(open, [])
  for (const node of [full, edge]) {
    const revealing = new Set<string>()
    for (const route of node.routes) {
      for (const asking of strangers)
        for (const { status, text } of await walk(node, route, asking)) {
          assert.doesNotMatch(text, secret, `${route.endpoint} ${JSON.stringify(asking)}`)
          const isAboutItself = route.id === 'getOwnToken' && asking.token === tokens.register
          assert.ok(route.access === 'public' || isAboutItself || status >= 400, `${route.endpoint} answered ${status}`)
        }
      if (route.access !== 'everyone' || route.cost === 'write' || /card/i.test(route.id)) continue
      const answers = await walk(node, route, {
        token: /^POST \/v1\/calls$| \/mcp\/| \/v1\/connections/.test(route.endpoint) ? tokens.admin : tokens.search,
      })
      assert.ok(
        answers.every(({ status }) => status !== 401 && status !== 403),
        route.endpoint,
      )
      if (answers.some(({ text }) => secret.test(text))) revealing.add(route.view ?? 'api')
    }
    const views = 'api ard audit consul events mcp mcp_registry prometheus traefik'.split(' ')
    assert.deepEqual([...revealing].sort(), views)
  }
})

test('P1: sockets tell a stranger nothing about an entity', async () => {
  for (const { url } of [full, edge]) {
    assert.equal((await rejectedUpgrade(`${url}/v1/ws/activity`)).status, 401)
    const documented = await FrameSocket.open(`${url}/v1/heartbeat`)
    documented.send(documentedFrame(stranger, { timeMs: Date.now() }).replace(stranger.id, covert.id))
    assert.equal(await documented.nextError(), 'signature_invalid')
    const zynd = await FrameSocket.open(`${url}/v1/entities/${covert.id}/ws?ack=1`)
    zynd.send(stranger.frame())
    assert.equal(await zynd.nextError(), 'signature_invalid')
    const native = await NativeSession.challenged(url)
    native.hello([covert.id])
    await until(10_000, 'a welcome', async () => JSON.stringify(native.socket.frames).includes('welcome'))
    const frames = JSON.stringify([documented.frames, zynd.frames, native.socket.frames])
    assert.doesNotMatch(frames.replaceAll(covert.id, ''), secret)
  }
})

test('P1: DNS, which only full nodes serve, answers only the open networks', async () => {
  const name = 'covert-agent.rollcall.internal'
  const byUdp = (from: string) => {
    const resolver = new Resolver()
    resolver.setServers([`127.0.0.1:${dnsPort}`])
    resolver.setLocalAddress(from)
    return resolver.resolve4(name)
  }
  const byTcp = async (localAddress: string) => {
    const socket = connect({ host: '127.0.0.1', port: dnsPort, localAddress })
    socket.write(streamEncode({ type: 'query', questions: [{ type: 'A', name }] }))
    const [bytes] = await once(socket, 'data')
    socket.destroy()
    return streamDecode(bytes).answers?.length
  }
  assert.deepEqual([await byUdp(OFFICE), await byTcp(OFFICE), await byTcp(OUTSIDE)], [['127.0.0.9'], 1, 0])
  await assert.rejects(byUdp(OUTSIDE), { code: 'EREFUSED' })
})

test('P3: an open network reads its views, and nobody inherits the address of a forwarder or a browser', async () => {
  for (const { url } of [full, edge]) {
    const catalog = `${url}/v1/catalog/services`
    assert.match((await ask(catalog, { from: OFFICE })).text, /covert-service/)
    assert.match((await ask(`${url}/v1/search`, { from: OFFICE })).text, /access.open_views does not open api/)
    // The edge node itself has an open address.
    assert.equal((await ask(catalog)).status, 401)
    for (const headers of [{ 'x-forwarded-for': OFFICE }, { via: '1.1 caddy' }])
      assert.equal((await ask(catalog, { from: OFFICE, headers })).status, 401, JSON.stringify(headers))
    assert.equal((await ask(catalog, { from: OFFICE, headers: { origin: 'https://page.test' } })).status, 403)
    assert.equal((await ask(catalog, { headers: { 'x-consul-token': tokens.search } })).status, 200)
  }
})

test('P4: each scope allows what it names and nothing more', async () => {
  for (const { url } of [full, edge]) {
    const allowed: Record<string, string[]> = {}
    for (const [scope, token] of Object.entries(tokens)) {
      const body = new ZyndAgent(`${url} ${scope}`).registration()
      const answers = {
        search: await ask(`${url}/v1/search`, { token }),
        register: await ask(`${url}/v1/entities`, { token, method: 'POST', body }),
        read: await ask(`${url}/metrics`, { token }),
        admin: await ask(`${url}/v1/cluster/tokens`, { token }),
      }
      for (const { status, text } of Object.values(answers)) assert.ok(status < 300 || status === 403, text)
      allowed[scope] = Object.entries(answers).flatMap(([name, { status }]) => (status < 300 ? name : []))
    }
    const admin = ['search', 'register', 'read', 'admin']
    assert.deepEqual(allowed, { admin, search: ['search'], register: ['register'], read: ['read'], call: [] })
  }
  const { headers } = await ask(`${full.url}/v1/search`, { token: tokens.call })
  assert.match(String(headers['www-authenticate']), /^Bearer .*error="insufficient_scope"/)
  const refused = await ask(`${edge.url}/v1/entities`, { method: 'POST', body: stranger.registration() })
  assert.deepEqual([refused.status, refused.headers['www-authenticate']], [401, 'Bearer realm="rollcall"'])
  const key = await ask(`${edge.url}/v1/entities/${covert.id}/jwks.json`, { token: tokens.search })
  assert.equal(key.headers['cache-control'], 'private, max-age=300')
})

test('P4: the token of a team registers only under that team', async () => {
  const token = await cluster.mint('--scope register --handle bob')
  for (const { url } of [full, edge]) {
    const { signer } = new ZyndAgent(`team ${url}`)
    const client = new RollcallClient({ registries: [url], token, signer })
    const under = (team?: ZyndAgent) =>
      client.register(
        { name: `member ${url.slice(-5)}`, entity_url: 'http://127.0.0.1:5000' },
        team && { developerProof: developerProof(team.signer, signer.publicKey, 1) },
      )
    for (const team of [undefined, ada])
      await assert.rejects(under(team), { code: 'forbidden', message: /only for the team/ })
    assert.equal((await under(bob)).developer_handle, 'bob')
    const as = ({ signer }: ZyndAgent) => new DeveloperClient({ registries: [url], token, signer })
    await assert.rejects(as(ada).createService('other'), { code: 'forbidden' })
    await assert.rejects(as(stranger).register({ name: 'Eve' }), { code: 'forbidden' })
  }
  assert.match((await cluster.command('token list --cluster')).stdout, /register +bob /)
  assert.match((await cluster.command('token mint --cluster --scope call --handle eve')).stderr, /no team has the name/)
})

test('P2: owners read and change their own entries without a token, and learn nothing of others', async () => {
  for (const { url } of [full, edge]) {
    const as = ({ signer }: ZyndAgent) => new RollcallClient({ registries: [url], signer })
    assert.equal((await ask(`${url}/v1/entities/${covert.id}`)).status, 404)
    const { outcome, entity } = await as(covert).ensure({
      name: 'covert-agent',
      tools: [{ name: `covert_${url.length}${url.slice(-5)}` }],
    })
    assert.deepEqual([outcome, entity.status], ['updated', 'active'])
    assert.equal((await as(ada).get(covert.id)).name, 'covert-agent')
    assert.equal((await as(ada).service('ada/covert-service')).counts.healthy, 1)
    await assert.rejects(as(bob).get(covert.id), { code: 'entity_not_found' })
    await assert.rejects(as(bob).service(serviceId), { code: 'service_not_found' })
    const replayed = { [KEY_PROOF_HEADER]: signKeyProof(covert.signer, Date.now() - 600_000) }
    assert.match((await ask(`${url}/v1/entities/${covert.id}`, { headers: replayed })).text, /clock_skew/)
    const [key, time] = signKeyProof(covert.signer, Date.now()).split(' ')
    const forged = { [KEY_PROOF_HEADER]: `${key} ${time} ${signKeyProof(stranger.signer, Number(time)).split(' ')[2]}` }
    assert.match((await ask(`${url}/v1/entities/${covert.id}`, { headers: forged })).text, /signature_invalid/)
  }
  await new DeveloperClient({ registries: [edge.url], signer: ada.signer }).setServiceExpiry('covert-service', 900_000)
  const rival = new DeveloperClient({ registries: [full.url], token: tokens.register, signer: bob.signer })
  const { service } = await rival.createService('covert-service')
  assert.deepEqual([service.holds_name, service.name_rival], [false, undefined])
  const body = nativeOperation(bob, 'claim_handle', { body: { developer_id: rival.id, handle: 'ada' } })
  const taken = await ask(`${full.url}/v1/handles`, { method: 'POST', body })
  assert.ok(taken.status >= 400 && !taken.text.includes(owner.id), taken.text)
})

test('P4: a revocation at one node ends the token and its streams on all, and no node stores a token', async () => {
  const token = await cluster.mint('--scope search,call')
  const headers = { authorization: `Bearer ${token}` }
  const ends: Promise<unknown>[] = []
  for (const { url } of [second, edge]) {
    const [stream] = (await once(get(`${url}/v1/events`, { headers }), 'response')) as [IncomingMessage]
    assert.equal(stream.statusCode, 200)
    ends.push(new Promise((resolve) => stream.resume().once('error', resolve)))
    const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws/activity`, { headers })
    await once(socket, 'open')
    ends.push(once(socket, 'close').then(([code]) => assert.equal(code, 4412)))
  }
  assert.equal((await cluster.command(`token revoke --cluster ${token}`)).code, 0)
  await within(10_000, 'the end of the streams', Promise.all(ends))
  assert.equal((await cluster.command(`token revoke --cluster ${token}`)).code, 0, 'a repetition')

  await cluster.stop(second)
  const stored = readdirSync(cluster.folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  for (const { parentPath, name } of stored)
    assert.ok(!readFileSync(join(parentPath, name)).includes(token.slice(4)), name)
  second = await cluster.start('second', PRIVATE)
  for (const { url } of [full, second, edge]) {
    const { status, text } = await ask(`${url}/v1/cluster`, { token })
    assert.deepEqual([status, /was revoked/.test(text)], [401, true])
    assert.equal((await ask(`${url}/v1/cluster`, { token: tokens.search })).status, 200)
  }
})

test('commands read the token from a file, and tokens expire', async () => {
  const file = join(cluster.folder, 'token')
  writeFileSync(file, `${tokens.search}\r\n`)
  assert.match((await cluster.command('search counts', { ROLLCALL_TOKEN_FILE: file })).stdout, /covert-/)
  // It may be meant for another registry.
  const { code, stderr } = await cluster.command('search', { ROLLCALL_ADMIN_TOKEN: tokens.admin })
  assert.deepEqual([code, /this registry is private.*ROLLCALL_TOKEN/.test(stderr)], [4, true])
  const token = await cluster.mint('--scope search --expires 1s')
  await until(10_000, 'the expiry', async () =>
    /expired at/.test((await cluster.command(`search --token ${token}`)).stderr),
  )
})

test('P5: nodes report a member with a weaker policy, and an open edge node shows nothing of a private cluster', async () => {
  const lax = await cluster.start('lax', ['node.mode=edge'])
  // An edge node that has just joined may get a 503, for example from a full node that does not know it yet.
  const statusOf = async (path, options = {}) => {
    const { value } = await until(30_000, `an answer to ${path} other than 503`, async () => {
      const { status } = await ask(lax.url + path, options)
      return status !== 503 && status
    })
    return value
  }
  assert.equal(await statusOf('/v1/catalog/services'), 401)
  assert.equal(await statusOf('/v1/search', { token: tokens.search }), 200)
  const warnings = (node: RunningNode) =>
    node.registry.cluster.view().warnings.filter(({ kind }) => kind === 'weaker_access')
  for (const node of [full, lax]) {
    await until(30_000, 'the warning', async () => warnings(node).length > 0)
    assert.match(
      warnings(node)
        .map(({ text }) => text)
        .join(),
      /^lax lets anyone read and register, unlike .+; give it the access.read and registration.policy of the other nodes/,
    )
  }
})

test('P2: commands find the entity of their key by its name without a token', async () => {
  assert.equal((await cluster.command('keys new')).code, 0)
  const register = await cluster.command('register --name mine --url http://127.0.0.1:5000', {
    ROLLCALL_TOKEN: tokens.register,
  })
  assert.equal(register.code, 0, register.stderr)
  assert.equal((await cluster.command('update mine --summary changed')).code, 0)
  for (const line of ['info', 'info mine']) assert.match((await cluster.command(line)).stdout, /changed/)
  assert.match((await cluster.command('info covert-agent')).stderr, /this registry is private/)
})
