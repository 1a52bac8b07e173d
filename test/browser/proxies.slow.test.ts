/** Opens the pages of a node in Chromium behind real proxies that serve it at `/registry`, and calls it from another origin. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import type { Browser } from 'playwright-core'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { browserMissing, launchBrowser } from './page.ts'

const skip = browserMissing ?? false
const agent = new ZyndAgent('behind-a-proxy')
let cluster: Cluster
let browser: Browser

before(async () => {
  if (skip !== false) return
  cluster = await Cluster.start(1, ['security.cors_origins=*'])
  await agent.register(cluster.node(0).url)
  browser = await launchBrowser()
})

after(async () => {
  await browser?.close()
  await cluster?.stop()
})

/** nginx redirects `/registry` to `/registry/`. Caddy serves both. */
const PROXIES = {
  nginx: (port: number, node: string, folder: string) => ({
    args: ['-e', 'stderr', '-c', join(folder, 'config')],
    config: `daemon off; master_process off; pid ${folder}/pid; events {} http { access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${folder};`).join(' ')}
      server { listen 127.0.0.1:${port}; location /registry/ { proxy_pass ${node}/; } location / { return 404; } } }`,
  }),
  caddy: (port: number, node: string, folder: string) => ({
    args: ['run', '--adapter', 'caddyfile', '--config', join(folder, 'config')],
    config: `{\nadmin off\n}\n:${port} {\nbind 127.0.0.1\nhandle_path /registry* {\nreverse_proxy ${node}\n}\nhandle {\nrespond 404\n}\n}\n`,
  }),
}

const startProxy = async (t: TestContext, name: keyof typeof PROXIES): Promise<string> => {
  const [folder, port] = [await mkdtemp(join(tmpdir(), 'rollcall-proxy-')), await freePort()]
  const { args, config } = PROXIES[name](port, cluster.node(0).url, folder)
  await writeFile(join(folder, 'config'), config)
  const env = { ...process.env, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder }
  const proxy = spawn(name, args, { env, stdio: 'ignore' })
  const ended = once(proxy, 'exit')
  t.after(async () => {
    proxy.kill('SIGKILL')
    await ended
    await rm(folder, { recursive: true })
  })
  const base = `http://127.0.0.1:${port}/registry`
  await until(20_000, `${name} answers`, async () => (await fetch(`${base}/health`)).ok)
  return base
}

const PATHS = { nginx: ['/', '/docs'], caddy: ['', '/docs/'] }

for (const name of ['nginx', 'caddy'] as const) {
  test(`in Chromium, the pages work under a path prefix of ${name}`, { skip }, async (t) => {
    if (spawnSync(name, ['-h']).error !== undefined) return t.skip(`${name} is not installed`)
    const base = await startProxy(t, name)
    const page = await browser.newPage()
    t.after(() => page.close())
    const [start, docs] = PATHS[name]
    await page.goto(base + start)
    await page.click('nav >> text=Feed')
    assert.equal(page.url(), `${base}/feed`)
    const outside: string[] = []
    page.on('request', (request) => request.url().startsWith(`${base}/`) || outside.push(request.url()))
    await page.waitForSelector('footer .version')
    await new ZyndAgent(`streamed-by-${name}`).register(cluster.node(0).url)
    await page.click(`main a:has-text("streamed-by-${name}")`)
    await page.waitForSelector(`h1:has-text("streamed-by-${name}")`)
    await page.goto(`${base}/agents/${agent.id}${start === '' ? '/' : ''}`)
    await page.waitForSelector(`h1:has-text("${agent.name}")`)
    assert.ok((await page.textContent('main'))?.includes(`curl ${base}/v1/entities/${agent.id}`))
    assert.equal(await page.getAttribute('footer a', 'href'), '/registry/docs')
    await page.goto(base + docs)
    await page.waitForSelector('details[id]')
    assert.deepEqual(outside, [])
  })
}

test('in Chromium, a page of another origin can send the headers of MCP and A2A', { skip }, async (t) => {
  const { url } = cluster.node(0)
  const page = await browser.newPage()
  t.after(() => page.close())
  await page.goto(`${url.replace('127.0.0.1', 'localhost')}/health`)
  const names = ['MCP-Protocol-Version', 'Mcp-Method', 'Mcp-Name', 'Mcp-Param-Region', 'A2A-Version', 'A2A-Extensions']
  const headers = Object.fromEntries(names.map((name) => [name, '1']))
  const statuses = await page.evaluate(
    async ({ url, headers }) => [
      (await fetch(`${url}/v1/info`, { headers })).status,
      (await fetch(`${url}/mcp`, { method: 'POST', headers, body: '{' })).status >= 400,
    ],
    { url, headers },
  )
  assert.deepEqual(statuses, [200, true])
})
