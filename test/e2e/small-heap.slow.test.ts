/** Nodes with a heap of 256 MiB under floods of the largest calls, at each entrance and in each shape that grows when it is parsed. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { test } from 'node:test'
import { Server } from '@modelcontextprotocol/server'
import { watch } from '@rollcall/watcher'
import { httpWorkshop, plainClient } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { freePort } from './support/free-port.ts'
import { Cluster } from './support/node-process.ts'
import { until } from './support/wait.ts'

const BYTES = 3_900_000
/** In each shape, `calls` bodies would take more than the whole heap. */
const SHAPES = {
  text: { calls: 100, value: `"${'x'.repeat(BYTES)}"` },
  'wide text': { calls: 50, value: `"€${'x'.repeat(BYTES)}"` },
  objects: { calls: 20, value: `[${'{},'.repeat(BYTES / 3)}0]` },
}
/** So many connections also test what a node keeps for each of them. All routes of a node share that code. */
const CROWD = 1_000
/** Their bodies are three times the heap. */
const RELAYED = 200
const rpc = (name, args) =>
  `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"${name}","arguments":${args}}}`

/** Sends the calls at once. `refused` counts those that the node has answered, which it does for none that runs. */
const flood = (url, headers, body, count) => {
  const statuses = []
  const sent = Array.from({ length: count }, () =>
    request(url, { method: 'POST', agent: false, headers: { ...headers, 'content-length': body.length } })
      .on('error', () => statuses.push('closed'))
      .on('response', function ({ statusCode }) {
        // A call that runs gets its headers early, to keep the connection open.
        if (statusCode === 200) return
        statuses.push(statusCode)
        this.removeAllListeners('error').on('error', () => undefined)
        this.destroy()
      })
      .end(body),
  )
  return { statuses, stop: () => sent.map((one) => one.destroy()) }
}

test('a node with a small heap refuses what it has no room for, and serves another caller meanwhile', (t) =>
  atBuiltDesk(async (desk) => {
    const limitless = ['limits.reads_per_address_per_minute=0', 'relay.caller_calls_per_minute=0']
    const cluster = await Cluster.start(0, limitless, { NODE_OPTIONS: '--max-old-space-size=256' })
    t.after(() => cluster.stop())
    const relay = `127.0.0.1:${await freePort()}`
    const full = await cluster.add({ settings: [`relay.listen=${relay}`] })
    const edge = await cluster.add({ settings: ['node.mode=edge'] })
    await edge.ready()
    Object.assign(desk.environment, {
      ROLLCALL_REGISTRY_URL: full.url,
      ROLLCALL_MESH_CLUSTER_KEY_FILE: cluster.keyFile,
    })
    await desk.call(['team', 'create', 'shop'])
    const mint = async () => (await desk.call(['team', 'token', 'shop', '-q'])).stdout.trim()
    const [ofWatcher, flooder, other] = [await mint(), await mint(), await mint()]

    let held = 0
    const makeServer = () => {
      const server = new Server({ name: 'store', version: '1' }, { capabilities: { tools: {} } })
      server.setRequestHandler('tools/list', () => ({
        tools: ['hold', 'ping'].map((name) => ({ name, inputSchema: { type: 'object' } })),
      }))
      server.setRequestHandler('tools/call', async ({ params }, { mcpReq }) => {
        if (params.name === 'hold') await Promise.all([held++, once(mcpReq.signal, 'abort')])
        return { content: [{ type: 'text', text: 'pong' }] }
      })
      return server
    }
    const server = await httpWorkshop({ makeServer })
    const services = [{ name: 'store', url: server.url, callable: true }]
    const watcher = await watch({ registries: [full.url], token: ofWatcher, key: desk.path('watcher.json'), services })
    t.after(() => watcher.stop().then(server.close))
    const isServed = async ({ url }) =>
      (await desk.call(['call', 'shop/store', 'ping', '--registry', url], { ROLLCALL_TOKEN: other })).code === 0
    await until(60_000, 'the service', () => isServed(edge))

    const headers = {
      authorization: `Bearer ${flooder}`,
      'content-type': 'application/json',
      accept: 'application/json, text/event-stream',
    }
    const begun = await plainClient(`${full.url}/mcp/shop/store`, flooder).begin()
    const session = { 'mcp-session-id': begun.headers.get('mcp-session-id'), 'mcp-protocol-version': '2025-11-25' }
    const byId = (args) => `{"id":"shop/store:hold","arguments":${args}}`
    const ENTRANCES = [
      [full, '/v1/calls', byId],
      [full, '/mcp', (args) => rpc('call_tool', byId(args))],
      [full, '/mcp/shop/store', (args) => rpc('hold', args), session],
      [edge, '/v1/calls', byId],
    ]
    for (const [node, path, bodyOf, more] of ENTRANCES)
      for (const [shape, { calls: enough, value }] of Object.entries(SHAPES)) {
        const calls = shape === 'text' && path === '/v1/calls' ? CROWD : enough
        const what = `${shape} at ${node.name}${path}`
        held = 0
        const { statuses, stop } = flood(
          node.url + path,
          { ...headers, ...more },
          Buffer.from(bodyOf(`{"data":${value}}`)),
          calls,
        )
        await until(90_000, `an answer to each call with ${what}`, async () => statuses.length + held >= calls)
        assert.ok(
          held > 0 && statuses.includes(503),
          `${what}: ${held} run, and the others got ${[...new Set(statuses)]}`,
        )
        assert.ok(await isServed(node), what)
        stop()
        await until(30_000, `room after ${what}`, async () => {
          const body = `{"id":"shop/store:ping","arguments":{"data":${SHAPES.text.value}}}`
          return (await fetch(`${node.url}/v1/calls`, { method: 'POST', headers, body })).ok
        })
      }

    // Without a length, a small call must not keep the room of a large one while it runs.
    held = 0
    const chunked = []
    while (chunked.length < 30) {
      const call = request(`${full.url}/v1/calls`, { method: 'POST', agent: false, headers }).on(
        'error',
        () => undefined,
      )
      call.write(byId('{}'))
      chunked.push(call.end())
      await until(30_000, `${chunked.length} small calls`, async () => held === chunked.length)
    }
    for (const call of chunked) call.destroy()

    // The relay passes bodies on as they arrive, here to a server that never reads them.
    let arrived = 0
    const site = createServer((asked, answer) => (asked.method === 'POST' ? arrived++ : answer.end('here'))).listen(
      0,
      '127.0.0.1',
    )
    t.after(() => site.close().closeAllConnections())
    await once(site, 'listening')
    desk.start(['run', '--name', 'site', '--expose', `${site.address().port}`, '--no-detect'], {
      ROLLCALL_TOKEN: ofWatcher,
    })
    const isRelayed = async () =>
      (await fetch(`http://${relay}/shop/site/`, { headers: { authorization: `Bearer ${other}` } })).status
    await until(60_000, 'the exposed server', async () => (await isRelayed()) === 200)
    const { statuses, stop } = flood(`http://${relay}/shop/site/`, headers, Buffer.from(SHAPES.text.value), RELAYED)
    await until(90_000, 'each relayed call', async () => statuses.length + arrived >= RELAYED)
    assert.ok(await isServed(full))
    stop()
    assert.deepEqual([...full.faults, ...edge.faults], [])
  }))
