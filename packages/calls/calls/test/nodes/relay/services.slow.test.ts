/** Services, host names, views and cards of exposed agents. The second node has `relay.domain`, the third is an edge node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { get } from 'node:http'
import { get as getOverTls } from 'node:https'
import { text } from 'node:stream/consumers'
import { after, before, type TestContext, test } from 'node:test'
import { DeveloperClient, RollcallClient } from '@rollcall/client'
import { instanceKey, startInstance, Tunnel } from '@rollcall/client/node'
import type { RunningNode } from '@rollcall/node'
import { freePort } from '../../../../../../test/e2e/support/free-port.ts'
import { selfSigned } from '../../../../../../test/e2e/support/self-signed.ts'
import { until } from '../../../../../../test/e2e/support/wait.ts'
import { newFolder, removeFolders } from '../../../../../node/node/test/node-kit.ts'
import { startAgentServer } from './support/agent-server.ts'
import { errorOf, expose, newSigner, RELAY, reachable, relayOf } from './support/exposed.ts'
import { addNode } from './support/nodes.ts'

const nodes: RunningNode[] = []
let urls: [string, string, string]
let relays: string[]
let owner: DeveloperClient

before(async () => {
  const start = async (...settings: string[]) => (await addNode(nodes, [RELAY, ...settings])).url
  urls = [await start(), await start('relay.domain=agents.test'), await start('node.mode=edge')]
  relays = await Promise.all(nodes.map(relayOf))
  owner = new DeveloperClient({ registries: [urls[0]], signer: newSigner() })
  await owner.register({ name: 'Acme', handle: 'acme' })
})

after(async () => {
  await Promise.all(nodes.map((node) => node.stop()))
  removeFolders()
})

const json = async (url: string) => (await fetch(url)).json()

/** Starts a service with the instances `a` and `b`, at the first node and at the edge node. */
const startService = async (t: TestContext, service: string) => {
  const { secret } = await owner.createService(service)
  const start = async (name: string, registry: string) => {
    const server = await startAgentServer(name, {
      '/mcp/hello': (_, response) => response.end(name),
      '/mcp/echo': ({ url, headers }, response) => response.end(JSON.stringify({ name, url, headers })),
      '/mcp': ({ headers }, response) =>
        response.setHeader('mcp-session-id', `of.${name}`).end(`${name} ${headers['mcp-session-id']}`),
    })
    const instance = await startInstance(
      {},
      { secret, registries: [registry], expose: `${server.port}/mcp`, allow: ['anyone'] },
    )
    t.after(() => instance.stop().then(server.close))
    return instance
  }
  const instances = { a: await start('a', urls[0]), b: await start('b', urls[2]) }
  for (const relay of relays)
    await until(20_000, 'both', async () => (await answering(`${relay}/acme/${service}/mcp`)) === 'a b')
  return instances
}

const answering = async (root: string): Promise<string> => {
  const names = await Promise.all(Array.from({ length: 30 }, async () => (await fetch(`${root}/hello`)).text()))
  return [...new Set(names)].sort().join(' ')
}

test('R7: an MCP session stays with its instance at every node, and ends with it', async (t) => {
  const instances = await startService(t, 'tides')
  const first = await fetch(`${relays[0]}/acme/tides/mcp`)
  const name = (await first.text()).charAt(0) as 'a' | 'b'
  const headers = { 'mcp-session-id': first.headers.get('mcp-session-id') ?? '' }
  for (const relay of Array(6).fill(relays).flat())
    assert.equal(await (await fetch(`${relay}/acme/tides/mcp`, { headers })).text(), `${name} of.${name}`)
  await instances[name].stop()
  await until(10_000, 'a 404', async () => (await fetch(`${relays[1]}/acme/tides/mcp`, { headers })).status === 404)
  await instances[name === 'a' ? 'b' : 'a'].stop()
  const { value: error } = await until(10_000, 'an error', () => errorOf(fetch(`${relays[2]}/acme/tides/hello`)))
  assert.deepEqual([error.summary, typeof error.details.last_heartbeat], ['503 agent_offline', 'string'])
})

for (const [kind, fields] of Object.entries({
  agent: { capability_summary: { protocols: ['a2a'] } },
  sse: { transport: 'sse' },
}))
  test(`R7: at every node, a caller stays with one instance that keeps state outside a session: ${kind}`, async (t) => {
    const { secret } = await owner.createService(kind)
    for (const name of ['a', 'b', 'c']) {
      const server = await startAgentServer(name)
      const instance = await startInstance(fields, {
        secret,
        registries: [urls[0]],
        expose: server.port,
        allow: ['anyone'],
      })
      t.after(() => instance.stop().then(server.close))
      for (const relay of relays) await reachable(`${relay}/${instance.id}`)
    }
    const names = await Promise.all(relays.map((relay) => answering(`${relay}/acme/${kind}`)))
    assert.match(names.join(), /^([abc]),\1,\1$/)
  })

test('R7: a service sends no calls to an instance that is connected but not active', async (t) => {
  const { secret } = await owner.createService('mixed')
  const [healthy, idle] = [await startAgentServer('healthy'), await startAgentServer('idle')]
  const instance = await startInstance({}, { secret, registries: [urls[0]], expose: healthy.port, allow: ['anyone'] })
  const { signer, name, serviceProof } = instanceKey(secret)
  const tunnel = await Tunnel.prepare({ registries: [urls[0]], signer, expose: idle.port, allow: ['anyone'] })
  t.after(() => Promise.all([instance.stop().then(healthy.close), tunnel.stop().then(idle.close)]))
  await new RollcallClient({ registries: [urls[0]], signer }).register({ name, ...tunnel.fields }, { serviceProof })
  tunnel.start()
  await reachable(tunnel.url)
  await reachable(`${relays[0]}/acme/mixed`)
  assert.equal(await answering(`${relays[0]}/acme/mixed`), 'healthy')
})

test('R1: look-ups, search and services show the address at the relay of the answering node', async (t) => {
  const { a } = await startService(t, 'forecast')
  const byPath = `${relays[0]}/${a.id}/mcp`
  const host = `${a.id.slice(-32)}.agents.test:${new URL(relays[1] ?? '').port}`
  const entity = await json(`${urls[1]}/v1/entities/${a.id}`)
  assert.deepEqual([entity.entity_url, entity.relay_url], [byPath, `http://${host}/mcp`])
  const { results } = await json(`${urls[0]}/v1/search?q=${a.id}`)
  assert.equal(results[0].relay_url, byPath)
  for (const path of ['/v1/services/acme/forecast', '/v1/resolve/acme/forecast'])
    assert.equal((await json(urls[0] + path)).relay_url, `${relays[0]}/acme/forecast/mcp`, path)
  const byHost = (host: string): Promise<string> =>
    new Promise((resolve) => get(`${relays[1]}/mcp/echo`, { headers: { host } }, (answer) => resolve(text(answer))))
  const echo = JSON.parse(await byHost(host))
  assert.deepEqual([echo.name, echo.url, echo.headers['x-forwarded-prefix']], ['a', '/mcp/echo', undefined])
  const service = await json(`${urls[1]}/v1/services/acme/forecast`)
  assert.match(JSON.parse(await byHost(new URL(service.relay_url).host)).name, /^[ab]$/)
})

test('a node reads the card of an exposed agent through its tunnel, although callers need a token', async (t) => {
  const server = await startAgentServer('agent', {
    '/.well-known/agent-card.json': ({ headers }, response) => {
      const url = `${headers['x-forwarded-proto']}://${headers['x-forwarded-host']}${headers['x-forwarded-prefix']}/`
      response.end(JSON.stringify({ name: 'carded', url, skills: [] }))
    },
  })
  const agent = await expose([urls[2]], server.port)
  t.after(() => agent.stop().then(server.close))
  const token = { headers: { 'rollcall-authorization': 'Bearer none' } }
  assert.equal((await fetch(`${relays[0]}/${agent.id}/.well-known/agent-card.json`, token)).status, 401)
  const { value: card } = await until(30_000, 'the card', async () => {
    const response = await fetch(`${urls[0]}/v1/entities/${agent.id}/card`)
    return response.ok && response.json()
  })
  assert.equal(card.url, `${relays[0]}/${agent.id}/`)
})

test('R1: an ordinary URL ends the exposure, and a deregistration ends open calls', async (t) => {
  const server = await startAgentServer()
  const agent = await expose([urls[0]], server.port, { allow: ['anyone'] })
  t.after(() => agent.stop().then(server.close))
  await reachable(agent.tunnel.url)
  const broken = assert.rejects((await fetch(`${agent.tunnel.url}/events`)).text())
  const updated = await agent.client.update(agent.id, { entity_url: 'https://agent.example/' })
  assert.equal(updated.relay_url, undefined)
  assert.match((await errorOf(fetch(`${agent.tunnel.url}/hello`))).message, /is not exposed/)
  await agent.client.deregister(agent.id)
  await broken
})

test('a port on which nothing listens gives agent_offline', async (t) => {
  const server = await startAgentServer()
  server.close()
  const agent = await expose([urls[0]], server.port, { allow: ['anyone'] })
  t.after(agent.stop)
  await until(10_000, 'the answer of the agent', async () => {
    const { summary, message } = await errorOf(fetch(`${relays[1]}/${agent.id}/`))
    return summary === '503 agent_offline' && message.includes(`nothing listens on port ${server.port}`)
  })
})

test('the relay uses the certificate of the API', async (t) => {
  const folder = newFolder()
  mkdirSync(folder)
  const tls = selfSigned(folder)
  if (tls === undefined) return t.skip('openssl is not installed')
  const server = await startAgentServer()
  const agent = await expose([urls[0]], server.port, { allow: ['anyone'] })
  t.after(() => agent.stop().then(server.close))
  const port = await freePort()
  const files = [`http.tls_certificate_file=${tls.certFile}`, `http.tls_key_file=${tls.keyFile}`]
  await addNode(nodes, [`relay.listen=127.0.0.1:${port}`, ...files])
  await until(10_000, 'an answer over TLS', async () => {
    const [answer] = await once(getOverTls(`https://127.0.0.1:${port}/${agent.id}/echo`, { ca: tls.cert }), 'response')
    return JSON.parse(await text(answer)).headers['x-forwarded-proto'] === 'https'
  })
})
