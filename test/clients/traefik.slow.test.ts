/** Traefik forwards requests to an active agent that it finds through a node. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import type { EntityId, EntityRecord } from '@rollcall/protocol'
import { change, startViews } from '../../packages/node/discovery/test/harness.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { until } from '../e2e/support/wait.ts'
import { documented } from './support/documented.ts'

/** Sends a request for a host name to a port of this machine. Returns the status and the body. */
const request = async (port: number, host: string): Promise<string> => {
  const [response] = await once(get({ port, host: '127.0.0.1', headers: { host }, agent: false }), 'response')
  return `${response.statusCode} ${await text(response)}`
}

/** Both ways in which Traefik can find agents. */
const PROVIDERS = {
  http: (url: string) => documented('docs/proxies.md', 'pollInterval', { 'http://127.0.0.1:8081': url }),
  consulCatalog: (url: string) =>
    documented('docs/proxies.md', 'consulCatalog', { '127.0.0.1:8081': new URL(url).host }),
}

test('Traefik forwards requests to the healthy instances of a name, and never to those of a similar name', async (t) => {
  if (spawnSync('traefik', ['version']).status !== 0) return t.skip('traefik is not installed')
  const { url, add, registry } = await startViews(t)
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-traefik-'))
  t.after(() => rm(folder, { recursive: true }))
  const serve = async (seed: number, name: string, more: Partial<EntityRecord> = {}): Promise<EntityId> => {
    const server = createServer((_, response) => response.end(`${seed}`)).listen(0, '127.0.0.1')
    t.after(() => server.close())
    await once(server, 'listening')
    return add(seed, { name, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }, more)
  }
  const [first, second] = [await serve(1, 'Weather'), await serve(2, 'Weather')]
  await serve(3, 'Checkout Shop')
  const bound = await serve(4, 'Till', {
    bindings: [{ name: 'checkout', claimMs: 0, version: '', capabilityTags: [], versions: [] }],
  })
  registry.knownNames.set('shop/checkout', registry.known.get(bound) ?? assert.fail())
  change(registry, bound, { developerHandle: 'shop' })
  await serve(5, 'C++ helper')
  await serve(6, 'C# helper')

  const ports: number[] = []
  for (const [provider, settings] of Object.entries(PROVIDERS)) {
    const port = await freePort()
    const config = join(folder, `${provider}.yml`)
    await writeFile(
      config,
      `entryPoints:
  web:
    address: 127.0.0.1:${port}
${await settings(url)}global:
  checkNewVersion: false
`,
    )
    const proxy = spawn('traefik', [`--configFile=${config}`], { stdio: 'ignore' })
    t.after(async () => {
      if (proxy.kill('SIGKILL')) await once(proxy, 'exit')
    })
    ports.push(port)
  }
  const answers = async (name: string, ...expected: readonly string[]): Promise<void> => {
    for (const port of ports)
      await until(20_000, `${expected} for ${name}`, async () => {
        const seen = new Set<string>()
        for (let i = 0; i < 4; i++)
          seen.add((await request(port, `${name}.rollcall.internal`)).replace(/^404 .*/s, '404'))
        return String([...seen].sort()) === String(expected)
      })
  }
  await answers('weather', '200 1', '200 2')
  await answers('checkout-shop', '200 3')
  await answers('checkout.shop', '200 4')
  await answers('c-helper', '200 5')
  await answers('c-helper--dd2b3ad66c4a', '200 6')
  change(registry, first, { suspect: true })
  await answers('weather', '200 2')
  for (const id of [first, second]) change(registry, id, { status: 'inactive' })
  await answers('weather', '404')
})
