/** Nodes that are open by name, asked with the headers that browsers send. test/browser/foreign-page.slow.test.ts has a real one. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { ask, waysToAsk } from './ask.ts'
import { LocalCluster } from './local-cluster.ts'

const FOREIGN = [
  { origin: 'https://page.test' },
  { origin: 'http://127.0.0.1:1' },
  { origin: 'null' },
  { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors' },
  { host: 'rebound.test:8081' },
  { host: 'localhost.rebound.test', origin: 'http://localhost.rebound.test', 'sec-fetch-site': 'same-origin' },
]
const LIMITLESS = ['limits.reads_per_address_per_minute=0', 'limits.registrations_per_address_per_minute=0']

const cluster = new LocalCluster()
const agent = new ZyndAgent('weather')
after(() => cluster.clear())
const names = ['http.dashboard_url=https://rollcall.example.org']
const open = await cluster.start('open', [...LIMITLESS, ...names])
const edge = await cluster.start('edge', [...LIMITLESS, ...names, 'node.mode=edge'])
const networks = ['access.read=token', 'access.open_networks=127.0.0.1', 'access.open_views=api']
const network = await cluster.start('network', [...networks, 'security.cors_origins=*'])
const token = await cluster.mint('--scope search,register')
assert.equal((await agent.register(open.url)).status, 201)

test('P13: every route and socket that an open setting admits refuses a foreign page', async () => {
  for (const node of [open, edge])
    for (const { route, method, pattern, isSocket } of waysToAsk(node.routes)) {
      if (!['everyone', 'registrant'].includes(route.access) || route.disabled) continue
      const url = node.url + pattern.replace(/:\w+/g, agent.id)
      for (const headers of FOREIGN) {
        const { status, text } = await ask(url, {
          method,
          headers,
          isSocket,
          body: method === 'GET' ? undefined : '{}',
        })
        assert.equal(status, 403, `${route.endpoint} ${JSON.stringify(headers)}`)
        assert.match(text, /needs a token.*(?:security\.cors_origins|http\.public_url)/)
      }
    }
})

test('P13: own pages, editors, proxies with a name of the node, and any page with a token are served', async () => {
  for (const { url } of [open, edge]) {
    const { port } = new URL(url)
    for (const headers of [
      { origin: url },
      { host: `localhost:${port}`, origin: `http://localhost:${port}` },
      { host: `[::1]:${port}` },
      { host: 'Rollcall.example.org.', origin: 'https://rollcall.example.org' },
      { origin: 'https://renamed.example.org', 'sec-fetch-site': 'same-origin' },
      { origin: 'vscode-file://vscode-app' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' },
      ...FOREIGN.map((foreign) => ({ ...foreign, authorization: `Bearer ${token}` })),
    ])
      assert.equal((await ask(`${url}/v1/search`, { headers })).status, 200, JSON.stringify(headers))
  }
})

test('P13: heartbeats and probes do not depend on the page', async () => {
  for (const headers of FOREIGN) {
    assert.equal((await ask(`${open.url}/v1/entities/${agent.id}/ws`, { headers, isSocket: true })).status, 101)
    assert.equal((await ask(`${open.url}/ready`, { headers })).status, 200)
  }
})

test('P13: `*` lets every page use an open setting, but gives none the address of an open network', async () => {
  assert.equal((await ask(`${network.url}/v1/search`)).status, 200)
  for (const [at, headers] of FOREIGN.entries()) {
    assert.equal((await ask(`${network.url}/v1/search`, { headers })).status, 403)
    const body = new ZyndAgent(`page ${at}`).registration()
    assert.equal((await ask(`${network.url}/v1/entities`, { method: 'POST', headers, body })).status, 201)
  }
})
