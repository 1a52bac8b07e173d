/** `TEAM/NAME` of a service that its owner has neither declared nor bound, at every surface of a real node. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { DeveloperClient } from '@rollcall/client'
import { freePort } from '../../../../../../test/e2e/support/free-port.ts'
import { until } from '../../../../../../test/e2e/support/wait.ts'
import { atDesk } from '../../../../../command/cli/test/command.ts'
import { readersOf } from '../../../../../node/discovery/test/harness.ts'
import { removeFolders } from '../../../../../node/node/test/node-kit.ts'
import { startAgentServer } from './support/agent-server.ts'
import { developerProofJson, errorOf, expose, newSigner, RELAY, reachable, relayOf } from './support/exposed.ts'
import { addNode } from './support/nodes.ts'

const nodes = []
const owner = newSigner()
let url: string
let relay: string
let views: ReturnType<typeof readersOf>

before(async () => {
  const dnsPort = await freePort()
  const node = await addNode(nodes, [RELAY, `dns.listen=127.0.0.1:${dnsPort}`])
  url = node.url
  relay = await relayOf(node)
  views = readersOf(url, dnsPort)
  await new DeveloperClient({ registries: [url], signer: owner }).register({ name: 'Acme', handle: 'acme' })
})

after(async () => {
  await Promise.all(nodes.map((node) => node.stop()))
  removeFolders()
})

/** Exposes a server that answers with `text`. */
const start = async (t, name, text, isOwned) => {
  const card = (_, response) =>
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ name, description: text, skills: [] }))
  const [server, signer] = [await startAgentServer(text, { '/.well-known/agent-card.json': card }), newSigner()]
  const fields = {
    name,
    tools: [{ name: `tool_of_${text}` }],
    ...(isOwned && { developer_proof: developerProofJson(owner, signer.publicKey) }),
  }
  const agent = await expose([url], server.port, { allow: ['anyone'], signer, fields })
  t.after(() => agent.stop().then(server.close))
  await reachable(`${relay}/${agent.id}`)
  await until(20_000, 'an active agent', async () => (await agent.client.get(agent.id)).status === 'active')
  return agent
}

test('H7: the name reaches the same instance in the relay, DNS, the command, the MCP tools and the API', (t) =>
  atDesk(async (desk) => {
    await start(t, 'flight-search', 'stranger', false)
    await start(t, 'acme/flight-search', 'impostor', false)
    const { id } = await start(t, 'Flight Search', 'own', true)
    const name = 'acme/flight-search'
    const command = async (...words) => (await desk.call([...words, '--registry', url])).stdout
    const { content } = await views.tool('find_tools', { service: name })
    assert.deepEqual(
      {
        relay: await (await fetch(`${relay}/${name}/hello`)).text(),
        spelled: await (await fetch(`${relay}/acme/Flight%20Search/hello`)).text(),
        dns: (await views.resolver.resolveTxt('flight-search.acme.rollcall.internal')).map(([text]) => text),
        info: JSON.parse(await command('info', name, '--json')).entity_id,
        call: (await command('call', name, '/hello')).trim(),
        get_agent: (await views.tool('get_agent', { id: name })).structuredContent.id,
        find_tools: JSON.parse(content[0].text).tools.map((tool) => tool.id.split(':').at(-1)),
        resolve: (await views.json(`/v1/resolve/${name}`)).entity_id,
        card: (await views.json(`/a2a/${name}/.well-known/agent-card.json`)).description,
      },
      {
        relay: 'own',
        spelled: 'own',
        dns: [`id=${id}`],
        info: id,
        call: 'own',
        get_agent: id,
        find_tools: ['tool_of_own'],
        resolve: id,
        card: 'own',
      },
    )
  }))

test('the relay reaches no service that anybody can join, by a name with a slash or by its id', async (t) => {
  await start(t, 'nobody/weather', 'stranger', false)
  const { service_id: id } = await views.json('/v1/services/nobody/weather')
  assert.match(id, /^zns:service:/)
  for (const path of ['nobody/weather', id])
    assert.equal((await errorOf(fetch(`${relay}/${path}/hello`))).summary, '404 entity_not_found')
})
