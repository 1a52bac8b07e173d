/** Each tool of `/mcp`, both clients, and the routes that no command and no page uses. */
import assert from 'node:assert/strict'
import { RollcallClient } from '@rollcall/client'
import { slugOf } from '@rollcall/protocol'
import { editor } from '../../../packages/calls/test/nodes/support/servers.ts'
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

const BODIES = {
  'POST /v1/search': { query: 'forecast by city' },
  'POST /ard/search': { query: { text: 'forecast by city' } },
  'POST /ard/explore': { query: {}, resultType: { facets: [{ field: 'type' }] } },
}

/** Asks for every route that only reads. One that lacks something here answers with an error, and shows up as not timed. */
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
