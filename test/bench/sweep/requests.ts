/** Each tool of `/mcp`, both clients, and the routes that no command and no page uses. */
import assert from 'node:assert/strict'
import { DeveloperClient, RollcallClient } from '@rollcall/client'
import { developerProof } from '@rollcall/identity'
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import { slugOf } from '@rollcall/protocol'
import { editor } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { runPython } from '../../e2e/support/python-sources.ts'
import { ROUTES } from './meter.ts'

const ECHO = { id: 'bench/shop-0:echo', arguments: { text: 'hi' } }

const argumentsOf = ({ instance }) => ({
  find_tools: [{}, { query: 'echo a text' }],
  describe_tool: [{ id: ECHO.id }],
  read_tool: [ECHO],
  call_tool: [ECHO],
  search_agents: [{ query: 'forecast by city' }],
  get_agent: [{ id: instance }],
})

export const timeTools = async (stage, meter, note) => {
  const connect = async (path) => (await editor(meter.url + path, stage.token)).client
  const general = await connect('/mcp')
  for (const { name } of (await general.listTools()).tools)
    for (const values of argumentsOf(stage)[name] ?? assert.fail(`the tool ${name} has no arguments in the sweep`)) {
      const call = async () => {
        const { isError, content } = await general.callTool({ name, arguments: values })
        assert.ok(!isError, `${name}: ${content[0]?.text}`)
      }
      note(`/mcp ${name} ${Object.keys(values).join(', ')}`, await meter.during(call))
    }
  await general.close()
  for (const path of ['/mcp', '/mcp?tools=bench/shop-0,bench/shop-1', '/mcp/bench/shop-0']) {
    const list = async () => {
      const client = await connect(path)
      await client.listTools()
      await client.transport.terminateSession()
      await client.close()
    }
    note(`${path}: greeting and list`, await meter.during(list))
  }
}

const IN_PYTHON = `
import os, time
from rollcall import Client
client = Client(os.environ["NODE"], token=os.environ["TOKEN"])
client.find_tools("echo a text")
client.call("${ECHO.id}", {"text": "hi"})
client.start_task("bench/translator", "Hello").result()
print(1000 * time.process_time())`

export const timeClients = async ({ token }, meter, note) => {
  const client = new RollcallClient({ registries: [meter.url], token })
  const inTypeScript = async () => {
    await client.findTools('echo a text')
    await client.call(ECHO.id, ECHO.arguments)
    const asking = await client.startTask('bench/translator', 'Hello?')
    for await (const { type } of asking.events()) if (type === 'question') await asking.answer('Formal')
    await (await client.startTask('bench/translator', 'hold')).cancel()
  }
  note('TypeScript, at node and watcher: find, call, two tasks', await meter.during(inTypeScript))
  const inPython = async () => Number(await runPython(IN_PYTHON, { NODE: meter.url, TOKEN: token }))
  note('Python: start, find, call, a task', await meter.during(inPython))
}

const SOCKET = 'a socket has no single cost'
const OWN_ACCOUNT = 'it needs a server that wants the own login of each caller'

/** The routes that the sweep cannot time, each with the benchmark that times it, or the reason. */
export const ROUTES_ELSEWHERE = {
  'GET /v1/session': 'rivals',
  'GET /v1/heartbeat': SOCKET,
  'GET /v1/entities/{id}/ws': SOCKET,
  'GET /v1/ws/activity': SOCKET,
  'GET /v1/relay': 'rivals',
  'GET /v1/tunnel': 'rivals',
  'GET /v1/calls/tunnel': 'gateways',
  'POST /v1/links/search': 'it needs a linked registry',
  'POST /v1/connections': OWN_ACCOUNT,
  'DELETE /v1/connections': OWN_ACCOUNT,
  'POST /v1/connections/callback': OWN_ACCOUNT,
  'GET /v1/connections/client': 'it needs a node with TLS',
  'POST /v1/login/refusals': 'it needs an identity provider',
  'POST /v1/handles/{handle}/verify': 'it waits for DNS or GitHub',
  'DELETE /v1/cluster/nodes/{id}': 'see `node forget`',
  'GET /onboard': "it needs a node with Zynd's onboarding",
  'POST /v1/admin/developers/approve': "it needs a node with Zynd's onboarding",
}

/** Sends the signed operations that no command has, and asks for the cards of an agent. */
export const timeKeyFiles = async ({ admin, agentUrl }, meter, round) => {
  const options = { registries: [meter.url], token: admin, signer: nativeSigner(generateSeed()) }
  const developer = new DeveloperClient(options)
  const signed = (method, path, kind, body) =>
    new RollcallClient(options).developerOperation({ method, path, kind, body })
  const handle = `grace-${round}`
  await developer.register({ name: 'Grace', handle })
  const signer = nativeSigner(generateSeed())
  const agent = new RollcallClient({ ...options, signer })
  const { entity_id: id } = await agent.register(
    { name: 'cards', entity_url: agentUrl },
    { developerProof: developerProof(options.signer, signer.publicKey, 0) },
  )
  await developer.bindName({ entityId: id, name: 'cards' })
  await signed('PUT', `/v1/names/${handle}/cards`, 'bind_name', { entity_id: id, entity_name: 'cards', version: '2' })
  const card = '.well-known/agent-card.json'
  for (const path of [`/v1/entities/${id}/card`, `/v1/entities/${id}/${card}`, `/a2a/${handle}/cards/${card}`])
    await agent.read(path)
  await agent.deregister(id)
  const path = `/v1/developers/${developer.id}`
  await signed('PUT', path, 'update_developer', { developer_id: developer.id, name: 'Grace H.' })
  await signed('DELETE', path, 'deregister_developer', { developer_id: developer.id })
}

const BODIES = {
  'POST /v1/connections/ended': { callers: ['token:4f0c9a1e77b2'] },
  'POST /v1/approvals': { service: 'bench/shop-0', fingerprints: [] },
  'POST /v1/search': { query: 'forecast by city' },
  'POST /ard/search': { query: { text: 'forecast by city' } },
  'POST /ard/explore': { query: {}, resultType: { facets: [{ field: 'type' }] } },
}

/** Asks for every route that only reads. One that lacks something here answers with an error, which is not timed. */
export const askRoutes = async ({ admin, instance, seeded }, meter) => {
  const get = async (path) => (await fetch(meter.url + path, { headers })).json()
  const headers = { authorization: `Bearer ${admin}`, 'content-type': 'application/json' }
  const service = await get('/v1/services/bench/shop-0')
  const [{ server }] = (await get('/v0.1/servers?limit=1')).servers
  const [{ identifier }] = (await get('/ard/agents?pageSize=1')).items
  const filled = (path) => {
    const id = path.startsWith('/v1/developers')
      ? service.developer_id
      : path.startsWith('/v1/services')
        ? service.service_id
        : instance
    const name = path.startsWith('/v0.1') ? server.name : 'shop-0'
    const values = {
      id,
      name,
      identifier,
      handle: 'bench',
      team: 'bench',
      service: slugOf(seeded.name),
      state: 'any',
      version: 'latest',
    }
    return path.replace(/{(\w+)}/g, (_, parameter) => encodeURIComponent(values[parameter]))
  }
  const queries = { '/v1/search': '?q=forecast', '/v1/callable': '?services=bench/shop-0' }
  for (const { name, method, path } of ROUTES.filter((route) => route.method === 'GET' || route.name in BODIES))
    await meter.during(async () => {
      const init = { method, headers, body: JSON.stringify(BODIES[name]) }
      const answer = await fetch(meter.url + filled(path) + (queries[path] ?? ''), init)
      await (/event-stream|ndjson|jsonl/.test(answer.headers.get('content-type'))
        ? answer.body.cancel()
        : answer.bytes())
    })
}
