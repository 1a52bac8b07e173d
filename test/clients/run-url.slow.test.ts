/** `rollcall run --url` and its probes, against real MCP servers and against servers that misbehave. */
import assert from 'node:assert/strict'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { EndpointCheck, type Entity, RollcallClient } from '@rollcall/client'
import { check } from '../../packages/calls/watcher/src/probes/check.ts'
import { detectStdio } from '../../packages/calls/watcher/src/probes/stdio.ts'
import { UrlProbe, type UrlProbeOptions } from '../../packages/calls/watcher/src/probes/url-probe.ts'
import { Desk } from '../../packages/command/cli/test/command.ts'
import { parseHeaders } from '../../packages/command/terminal/src/options/headers.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { flood, json, listingWith, newServer, olderServers, type Route, serve } from './support/mcp-servers.ts'
import { npmPackage } from './support/npm-package.ts'

const sdk = await npmPackage('@modelcontextprotocol/sdk@1.32.3')
const older = 'missing' in sdk ? undefined : await olderServers(sdk.load)
const tides = newServer('tides')
const tool = (name: string) => ({ name, inputSchema: { type: 'object' } })
const headers = { authorization: 'Bearer made-up-token' }
const elsewhere = await serve({
  '/': (request, response) => response.writeHead(request.headers.authorization ? 500 : 200).end(),
})
const routes: Record<string, Route> = {
  ...older?.routes,
  '/new': tides.route,
  '/login': (request, response) =>
    request.headers.authorization === headers.authorization
      ? tides.route(request, response)
      : response.writeHead(401).end(),
  '/page': (_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<p>Hello'),
  '/moved': (_, response) => response.writeHead(307, { location: elsewhere.url }).end(),
  '/.well-known/agent-card.json': (_, response) =>
    json(response, {
      name: 'pilot',
      url: `${server.url}/a2a`,
      skills: [{ id: 'berth', description: 'Finds a berth.' }],
    }),
  '/paged': listingWith((cursor) => {
    const page = cursor === undefined ? 0 : cursor.length + 1
    return { tools: [{ ...tool(`t${page}`), novel: 1 }], nextCursor: page === 69 ? null : 'x'.repeat(page) }
  }),
  '/many': listingWith(() => ({ tools: Array.from({ length: 1_001 }, (_, at) => tool(`t${at}`)) })),
  '/hangs': () => undefined,
  '/endless': (_, response) => response.writeHead(200, { 'content-type': 'text/event-stream' }).write(': more\n\n'),
  '/huge': (_, response) => flood(response, 'application/json'),
  '/huge-list': listingWith((_, response) => flood(response, 'text/event-stream')),
  '/forever': listingWith(() => ({ tools: [], nextCursor: String(Math.random()) })),
}
const server = await serve(routes)
const cluster = await Cluster.start(1)
const desk = new Desk(await mkdtemp(join(tmpdir(), 'rollcall-url-')), [])
after(() => Promise.all([desk.clear(), cluster.stop(), tides.close(), server.close(), elsewhere.close()]))

const PATIENT = { timeoutMs: 120_000 }
const detect = (url: string, options: UrlProbeOptions) => new UrlProbe(url, options).read()
const at = (path: string): string => server.url + path

for (const [path, transport] of [
  ['/new', 'streamable-http'],
  ['/old', 'streamable-http'],
  ['/sse', 'sse'],
] as const) {
  const skip = path !== '/new' && 'missing' in sdk && sdk.missing
  test(`the MCP server at ${path} is read and checked, and keeps no session`, { skip }, async () => {
    const probe = new UrlProbe(at(path), PATIENT)
    const found = await probe.read()
    assert.deepEqual(
      [found.cause, found.transport, found.version, found.instructions, found.tools?.map(({ name }) => name)],
      ['ok', transport, '1.2.3', 'Knows the tides.', ['high_water']],
    )
    assert.equal((await probe.check()).cause, 'ok')
    assert.equal(await firstCheck(at(path)), 'ok')
    await until(10_000, 'no session', async () => !older?.sessions.size)
  })
}

const firstCheck = (url: string): Promise<string> =>
  new Promise((resolve) => {
    const onChange = (_: boolean, detail: string): void => {
      endpoint.stop()
      resolve(detail)
    }
    const endpoint = new EndpointCheck({ url, kind: 'mcp', onChange })
    endpoint.start()
  })

test('a web page is no MCP server, and the card at the root describes only its own agent', async () => {
  assert.equal((await detect(at('/page'), PATIENT)).kind, 'http')
  assert.match(await firstCheck(at('/page')), /is not an MCP server/)
  const { kind, name, tools } = await detect(at('/a2a'), PATIENT)
  assert.deepEqual(
    [kind, name, tools],
    ['a2a', 'pilot', [{ id: 'berth', name: 'berth', description: 'Finds a berth.' }]],
  )
  assert.equal((await check({ kind: 'tcp', url: server.url.replace('http', 'tcp') }, PATIENT)).cause, 'ok')
})

test('a server that comes up in the middle of a reading is not taken for a web site', async () => {
  for (const status of [502, 404])
    for (let failures = 1; failures <= 6; failures++) {
      let left = failures
      routes['/starting'] = (request, response) =>
        left-- > 0 ? response.writeHead(status).end() : tides.route(request, response)
      assert.notEqual((await detect(at('/starting'), PATIENT)).kind, 'http', `after ${failures} times ${status}`)
    }
})

test('a login reaches only its origin, and its private tools need consent', async () => {
  const without = await detect(at('/login?key=made-up'), PATIENT)
  assert.deepEqual([without.cause, without.tools], [`${at('/login')} needs a login (HTTP 401)`, undefined])
  assert.deepEqual((await detect(at('/login'), { ...PATIENT, headers })).tools, [])
  assert.equal((await detect(at('/login'), { ...PATIENT, headers, publishesPrivateTools: true })).tools?.length, 1)
  routes['/s/made-up'] = tides.route
  assert.deepEqual((await detect(at('/s/made-up'), { ...PATIENT, isSecretUrl: true })).tools, [])
  const moved = await detect(at('/moved'), { ...PATIENT, headers, kind: 'mcp' })
  assert.deepEqual(
    [moved.status, moved.warning],
    [200, `${at('/moved')} redirects to ${elsewhere.url}, which does not get its headers`],
  )
  assert.deepEqual(parseHeaders(['Authorization: Bearer $TOKEN'], { TOKEN: 'made-up-token\n' }), {
    authorization: `Bearer \${TOKEN}`,
  })
  for (const line of ['made-up', 'a: made-up $UNSET'])
    assert.throws(
      () => parseHeaders([line], {}),
      ({ message }: Error) => /header/.test(message) && !message.includes('made-up'),
    )
})

test('all pages are read, and a list beyond the limit says so', async () => {
  const { tools } = await detect(at('/paged'), PATIENT)
  assert.deepEqual([tools?.length, tools?.[0]], [70, tool('t0')])
  assert.match((await detect(at('/many'), PATIENT)).problem ?? '', /^only 1000 of 1001 tools/)
})

test('a server that misbehaves is unreachable, with the cause', async () => {
  for (const [path, cause, timeoutMs] of [
    ['/hangs', 'did not finish its answer within 0.1 s', 100],
    ['/endless', 'did not finish its answer within 0.1 s', 100],
    ['/huge', 'sent more than 2 MiB', 120_000],
    ['/huge-list', 'sent more than 8 MiB', 120_000],
    ['/forever', 'lists its tools in pages without end', 120_000],
  ] as const) {
    const found = await detect(at(path), { timeoutMs })
    assert.deepEqual([found.outcome, found.cause], ['unreachable', `${at(path)} ${cause}`])
  }
})

test('a local server is read, and gets no secret of rollcall', async () => {
  const program = `
    import { McpServer } from '@modelcontextprotocol/server'
    import { serveStdio } from '@modelcontextprotocol/server/stdio'
    serveStdio(() => new McpServer({ name: process.env.ROLLCALL_SERVICE ?? process.env.NAME, version: '1' }))`
  const options = { cwd: repoRoot, env: { NAME: 'local', ROLLCALL_SERVICE: 'secret' }, inheritsEnv: true, ...PATIENT }
  const found = await detectStdio([process.execPath, '--input-type=module', '--eval', program], options)
  assert.deepEqual([found.cause, found.name, found.transport], ['ok', 'local', 'stdio'])
  assert.match((await detectStdio([desk.path('missing')])).cause, /^missing cannot be started/)
})

const client = new RollcallClient({ registries: [cluster.node(0).url] })

/** Starts `run`. The returned function waits for a state of its entity. */
const started = async (...args: string[]) => {
  const running = desk.start(['run', '--registry', cluster.node(0).url, ...args])
  await running.printed(/^registered .* as \S+$/m, 60_000)
  const id = /^registered .* as (\S+)$/m.exec(running.stdout)?.[1] ?? ''
  const shows = (what: string, holds: (entity: Entity) => boolean) =>
    until(60_000, what, async () => holds(await client.get(id)))
  return { running, shows }
}

test('a bare URL is listed with its tools, which follow the server and outlast a login', async () => {
  routes['/bare'] = tides.route
  const { running, shows } = await started('--url', at('/bare'), '--version', '9')
  await shows(
    'active',
    ({ status, name, version, tools_count }) => `${status} ${name} ${version} ${tools_count}` === 'active tides 9 1',
  )
  tides.edit('Next flood.')
  await shows('the edit', ({ tools }) => tools?.[0]?.description === 'Next flood.')
  routes['/bare'] = (_, response) => response.writeHead(401).end()
  tides.edit('Hidden.')
  await shows(
    'the login',
    ({ status, health, tools_count }) =>
      status === 'active' && /needs a login/.test(String(health?.check)) && tools_count === 1,
  )
  running.kill('SIGTERM')
  assert.equal((await running.ended).code, 0)
})

test('a server that is broken from the start shows why, until it is repaired', async () => {
  const { running, shows } = await started('--url', at('/forever'))
  await shows(
    'the cause',
    ({ inactive_reason, health }) =>
      inactive_reason === 'check_failed' && /pages without end/.test(String(health?.check)),
  )
  assert.doesNotMatch(running.stdout, /is running/)
  routes['/forever'] = tides.route
  await shows('active', ({ status, name }) => status === 'active' && name === 'tides')
})

test('a named entity is down until its server answers, and gets its tools later', async () => {
  const { shows } = await started('--name', 'named', '--url', at('/later'), '--summary', 'Mine.')
  await shows('down', ({ status, health }) => status === 'inactive' && /answered 404/.test(String(health?.check)))
  routes['/later'] = tides.route
  await shows('tools', ({ name, summary, tools_count }) => `${name} ${summary} ${tools_count}` === 'named Mine. 1')
})

test('a registered entity keeps the version that its owner gave it', async () => {
  routes['/owned'] = tides.route
  const own = ['--registry', cluster.node(0).url, '--key', desk.path('owned.json'), '--url', at('/owned')]
  const id = (await desk.call(['register', ...own, '--name', 'owned', '--version', '2.0.0', '-q'])).stdout.trim()
  desk.start(['run', ...own])
  await until(60_000, 'tools', async () => (await client.get(id)).tools_count === 1)
  assert.equal((await client.get(id)).version, '2.0.0')
})
