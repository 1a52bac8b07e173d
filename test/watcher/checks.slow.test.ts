/** A check judges the service, and a reading lists what it says. One watcher serves all cases. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { after, describe, test } from 'node:test'
import { json, serve } from '../clients/support/mcp-servers.ts'
import { until } from '../e2e/support/wait.ts'
import { hasFailed, isActive, startRegistry } from './support/registry.ts'
import { sdkServer, tool, withoutSdk } from './support/sdk-server.ts'

describe('checks and readings', { concurrency: true, skip: withoutSdk }, async () => {
  const { newDesk, shown } = await startRegistry()
  const ok = (_, response) => response.writeHead(200).end()
  const redirect = (path) => (_, response) => response.writeHead(302, { location: elsewhere.url + path }).end()
  const elsewhere = await serve({ '/status': ok, '/login': ok })
  const api = await serve({ '/health': ok })
  const nothing = await serve({})
  const seen = []
  const counts = {}
  const count = (what) => (counts[what] = (counts[what] ?? 0) + 1)
  /** A server with sessions. `onOther` answers an unknown session, and `listStatus` is that of its tools. */
  const odd =
    (name, { onOther, listStatus = 200 }) =>
    async (request, response) => {
      const { id, method } = JSON.parse((await text(request)) || '{}')
      count(`${name} ${method ?? request.method}`)
      const answer = (result) => json(response.setHeader('mcp-session-id', 'known'), { jsonrpc: '2.0', id, result })
      const capabilities = { tools: { listChanged: name === 'brief' } }
      if (method === 'initialize')
        return answer({ protocolVersion: '2025-06-18', capabilities, serverInfo: { name, version: '1' } })
      if (method === 'server/discover') return response.writeHead(400).end()
      if (request.headers['mcp-session-id'] !== 'known') return onOther(response)
      if (request.method === 'GET') return response.writeHead(200, { 'content-type': 'text/event-stream' }).end()
      if (method !== 'tools/list') return response.writeHead(202).end()
      return listStatus === 200 ? answer({ tools: [tool('one')] }) : response.writeHead(listStatus).end()
    }
  const notFound = (response) => response.writeHead(404).end('Not Found')
  const web = await serve({
    '/guarded': odd('guarded', { onOther: notFound, listStatus: 401 }),
    '/abrupt': odd('abrupt', { onOther: (response) => response.destroy() }),
    '/brief': odd('brief', { onOther: notFound }),
    '/hangs': () => count('hangs'),
    '/beside': (request, response) => count('beside') && ok(request, response),
    '/to-status': redirect('/status'),
    '/to-login': redirect('/login?rd=back'),
    '/cookie': ({ headers }, response) =>
      response.writeHead(headers.cookie ? 200 : 302, { location: '/cookie', 'set-cookie': 'seen=1' }).end(),
    '/large': (_, response) => response.writeHead(200, { 'content-security-policy': 'x'.repeat(20_000) }).end(),
    '/exact': (request, response) => seen.push(request) && ok(request, response),
  })
  const [bare, slow, deep, gateway] = await Promise.all([1, 2, 3, 4].map(() => sdkServer({ announces: false })))
  after(() => [elsewhere, api, nothing, web, bare, slow, deep, gateway].map((server) => server.close()))

  const desk = await newDesk()
  const services = {
    status: { url: web.url, check: '/to-status', protocol: 'http' },
    login: { url: web.url, check: '/to-login', protocol: 'http' },
    cookie: { url: `${web.url}/cookie` },
    large: { url: `${web.url}/large` },
    exact: {
      url: web.url,
      check: '/exact?deep=1',
      protocol: 'http',
      headers: { Host: 'shop.example', Accept: 'text/x' },
    },
    guarded: { url: `${web.url}/guarded` },
    abrupt: { url: `${web.url}/abrupt` },
    brief: { url: `${web.url}/brief` },
    beside: { url: `${web.url}/hangs`, check: '/beside', timeout: '10m' },
    api: { url: api.url },
    nothing: { url: nothing.url },
    bare: { url: bare.origin },
    slow: { url: slow.url, interval: '100ms' },
    deep: { url: deep.url, refresh: '1s' },
    gateway: { url: gateway.url },
  }
  writeFileSync(desk.path('services.yaml'), JSON.stringify({ defaults: { interval: '500ms' }, services }))
  const watcher = desk.start(['run', '--file', desk.path('services.yaml')])

  test('a redirect to another site is named, and passes only if it leads to a login', async () => {
    assert.match((await shown('status', hasFailed)).health.check, /redirects to another site, \S+\/status$/)
    assert.match((await shown('login', isActive)).health.check, /redirects to the login at \S+\/login$/)
  })

  test('an application that redirects until it gets its cookie back is up', () => shown('cookie', isActive))

  test('20 KB of response headers are an answer', () => shown('large', isActive))

  test('a check sends the request that its owner configured', async () => {
    await shown('exact', isActive)
    const [{ url, headers }] = seen
    assert.deepEqual([url, headers.host, headers.accept], ['/exact?deep=1', 'shop.example', 'text/x'])
  })

  test('below a root that answers 404, /mcp and /health are tried, and the option is named', async () => {
    const { entity_url: url, tools_count: tools } = await shown('bare', isActive)
    assert.deepEqual([url, tools], [bare.url, 1])
    assert.equal((await shown('api', isActive)).entity_url, api.url)
    await shown('nothing', isActive)
    await watcher.printed(/bare: .* registered with the path \/mcp; for another path, set url/)
    await watcher.printed(/api: .* \/health is checked; to check something else, set check/)
    await watcher.printed(/nothing: .* only that a server listens; for a better check, set check/)
  })

  test('a server that takes 5.5 s for each answer stays up', async () => {
    await shown('slow', isActive)
    slow.delayMs = 5_500
    const before = slow.requests
    await until(60_000, 'four checks have begun', async () => slow.requests >= before + 4)
    assert.doesNotMatch(watcher.stdout, /slow is down/)
  })

  test('a server whose tools need a login gets no session from a check', async () => {
    await until(60_000, 'five checks', async () => counts['guarded ping'] >= 5)
    await shown('guarded', isActive)
    assert.equal(counts['guarded initialize'], 1)
  })

  test('a server that hangs up on an unknown session is checked by its port, with a warning', async () => {
    assert.equal((await shown('abrupt', isActive)).tools_count, 1)
    await watcher.printed(/abrupt: .* only its port is checked/)
  })

  test('a stream that ends at once again and again is given up', async () => {
    await until(60_000, 'the end of the session', async () => counts['brief DELETE'] === 1)
    assert.ok(counts['brief tools/list'] <= 4, JSON.stringify(counts))
    await shown('brief', isActive)
  })

  test('a reading that hangs delays no check of another URL', async () => {
    await until(60_000, 'five checks', async () => counts.beside >= 5)
    assert.equal(counts.hangs, 1)
  })

  test('a schema that is too deep is left out with a note, and the other changes are listed', async () => {
    await shown('deep', isActive)
    const nested = (levels) => ({ type: 'object', properties: levels === 0 ? {} : { child: nested(levels - 1) } })
    deep.tools = [tool('high_water', { description: 'New.' }), tool('tree', { inputSchema: nested(40) })]
    const { tools, health } = await shown('deep', (entity) => entity.tools_count === 2 && entity.health.problem)
    assert.deepEqual([tools[0].description, JSON.stringify(tools[1]).includes('child')], ['New.', false])
    assert.match(health.problem, /schema.*tree|tree.*schema/)
  })

  test('a gateway that restarts without tools keeps them, and is read again soon', async () => {
    await shown('gateway', isActive)
    await gateway.refuse(502)
    await shown('gateway', hasFailed)
    gateway.tools = []
    const before = gateway.listings
    await gateway.refuse(0)
    await until(60_000, 'the empty list was read', async () => gateway.listings > before)
    const { tools_count: kept } = await shown('gateway', isActive)
    gateway.tools = [tool('high_water'), tool('low_water')]
    await shown('gateway', ({ tools_count: tools }) => tools === 2)
    assert.equal(kept, 1)
  })
})
