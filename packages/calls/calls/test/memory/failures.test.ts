/** Each way in which a call can fail, at each entrance: `ran` in the error must be what the server has seen (R10a). */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { startAgentServer } from '../nodes/relay/support/agent-server.ts'
import { bearer, errorOf, expose, RELAY, reachable } from '../nodes/relay/support/exposed.ts'
import { byHand } from '../nodes/support/by-hand.mjs'
import { plainClient } from '../nodes/support/servers.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, b, mint, payments, support, callable, watch, atEnd } = await company([RELAY, 'access.read=token'])
const edge = await cluster.start('edge', ['node.mode=edge', 'access.read=token'])
const onlyCalls = await cluster.mint('--scope call')
const onlyReads = await cluster.mint('--scope search')

/** An MCP server without sessions, which leaves each call to `onCall`. */
const startServer = async (onCall) => {
  const answer = byHand({}, () => undefined)
  const server = { calls: 0 }
  const http = createServer(async (request, response) => {
    const body = await text(request)
    if (request.method !== 'POST') return response.writeHead(405).end()
    response.setHeader('content-type', 'application/json')
    if (!body.includes('"tools/call"')) return response.end(await answer(body))
    server.calls++
    return onCall(response, JSON.parse(body).id)
  })
  await once(http.listen(0, '127.0.0.1'), 'listening')
  const close = () => http.close().closeAllConnections()
  atEnd(close)
  return Object.assign(server, { close, url: `http://127.0.0.1:${http.address().port}/mcp` })
}

const post = async (node, { name, tool, token = support, values }, stream) => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const body = JSON.stringify({ id: `${name}:${tool}`, arguments: values, stream })
  const answer = await fetch(`${node.url}/v1/calls`, { method: 'POST', headers, body })
  return JSON.parse((await answer.text()).trim().split('\n').at(-1))
}

const atOwnAddress = async ({ name, tool, token = support, values }) => {
  const client = plainClient(`${b.url}/mcp/payments/${name}`, token)
  const answer = await client.ask('tools/call', { name: tool, arguments: values })
  return answer.error?.data ?? answer
}

/** Each returns the error of a call, with the members `error` and `ran`. */
const ENTRANCES = {
  'POST /v1/calls': (call) => post(b, call, false),
  'its stream': (call) => post(b, call, true),
  'an edge node': (call) => post(edge, call, false),
  'the own address': atOwnAddress,
  'the own address, without the scope search': (call) => atOwnAddress({ token: onlyCalls, ...call }),
}

const command = async (line) => {
  const { code, stderr } = await cluster.command(line, { ROLLCALL_TOKEN: payments })
  assert.equal(code, 0, stderr)
}
const respond = (members) => (response, id) => response.end(JSON.stringify({ jsonrpc: '2.0', id, ...members }))

/**
 * `onCall` is what the server does with the call, and `before` what happens before the call. The other members change the call.
 * With `isOfWindow`, a client at the own address gets the answer of the server, so that nothing fails in rollcall.
 */
const WAYS = {
  'an unknown token': { token: 'unknown' },
  'a token without the scope': { token: onlyReads },
  'an unknown service': { name: 'nowhere' },
  'an unknown tool': { tool: 'nothing', isOfWindow: true },
  'a missing argument': { tool: 'typed', isOfWindow: true },
  'too large arguments': { values: { text: 'x'.repeat(4.1 * 2 ** 20) } },
  'a rule': { before: ({ name }) => command(`service disable payments/${name}`) },
  'a server that is down': { before: ({ server }) => server.close() },
  'a watcher that has stopped': { before: ({ watcher }) => watcher.stop() },
  'a connection that breaks': { onCall: (response) => response.destroy() },
  'an answer without a result': { onCall: (response) => response.writeHead(202).end(), isOfWindow: true },
  'the status 401': { onCall: (response) => response.writeHead(401).end() },
  'the status 503': { onCall: (response) => response.writeHead(503).end(), isOfWindow: true },
  'an error of the server': { onCall: respond({ error: { code: -32602, message: 'invalid' } }), isOfWindow: true },
  'a question of the server': { onCall: respond({ result: { resultType: 'input_required' } }), isOfWindow: true },
  'too large a result': { onCall: respond({ result: { content: [], text: 'x'.repeat(8.1 * 2 ** 20) } }) },
}

let services = 0
const offer = async (onCall) => {
  const name = `service-${++services}`
  const server = await startServer(onCall)
  const watcher = await watch([{ name, url: server.url, callable: true }])
  await callable(`${name}:about`)
  return { name, server, watcher }
}

for (const [way, { before, onCall, isOfWindow, ...call }] of Object.entries(WAYS))
  test(`R10a: after ${way}, each entrance says whether the server has seen the call`, async () => {
    const offered = await offer(onCall)
    const { name, server, watcher } = offered
    await before?.(offered)
    for (const [entrance, send] of Object.entries(ENTRANCES)) {
      if (isOfWindow && entrance.startsWith('the own address')) continue
      server.calls = 0
      const failure = await send({ name, tool: 'about', ...call })
      const expected = onCall === undefined ? ['no', 0] : ['maybe', 1]
      assert.deepEqual([failure.ran, server.calls], expected, `${entrance}: ${JSON.stringify(failure).slice(0, 300)}`)
    }
    await watcher.stop()
  })

test('R10a: a running call that loses its token or its watcher may have run, at each entrance', async () => {
  // An edge node closes the connection when the token ends.
  const { 'an edge node': _, ...entrances } = ENTRANCES
  for (const [entrance, send] of Object.entries(entrances))
    for (const loses of ['token', 'watcher']) {
      const { name, server, watcher } = await offer(() => undefined)
      const token = await mint.support()
      const failure = send({ name, tool: 'about', token })
      await eventually('the call', () => server.calls === 1)
      await (loses === 'token' ? cluster.command(`token revoke ${token}`) : watcher.stop())
      assert.deepEqual([(await failure).ran, server.calls], ['maybe', 1], `${entrance} without its ${loses}`)
      await watcher.stop()
    }
})

test('R10a: a call that a rule hides from its caller while it runs still counts as maybe', async () => {
  const held = Promise.withResolvers()
  const { name } = await offer(held.resolve)
  const failure = atOwnAddress({ name, tool: 'about', token: onlyCalls })
  const response = await held.promise
  await command(`service disable payments/${name}`)
  response.destroy()
  const { error, ran } = await failure
  assert.deepEqual([error, ran], ['tool_not_found', 'maybe'])
})

test('R10a: an error of the relay says whether the agent has seen the request, at the node of its tunnel and at another', async () => {
  const server = await startAgentServer('agent', { '/break': (_, response) => response.destroy() })
  const agent = await expose([a.url], server.port, { token: await cluster.mint('--scope register,search') })
  atEnd(agent.stop)
  const rootAt = async ({ url }) => {
    const relay = await fetch(`${url}/v1/relay`, { headers: { authorization: `Bearer ${support}` } })
    return `${(await relay.json()).url}/${agent.id}`
  }
  const roots = await Promise.all([a, b].map(rootAt))
  const assertRan = async (path, headers, expected) => {
    for (const root of roots) {
      server.seen.length = 0
      const { error, ran } = await errorOf(fetch(root + path, { headers }))
      assert.deepEqual([error, ran, server.seen.length], expected)
    }
  }
  for (const root of roots) await reachable(root, bearer(support))
  await assertRan('/hello', {}, ['unauthenticated', 'no', 0])
  await assertRan('/break', bearer(support), ['call_interrupted', 'maybe', 1])
  server.close()
  await assertRan('/hello', bearer(support), ['agent_offline', 'no', 0])
  await agent.tunnel.stop()
  await assertRan('/hello', bearer(support), ['agent_offline', 'no', 0])
})
