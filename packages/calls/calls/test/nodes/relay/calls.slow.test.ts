/** Calls through two full nodes and an edge node. The agents connect to the first node unless a test says otherwise. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Readable } from 'node:stream'
import { after, before, test } from 'node:test'
import {
  type EntityId,
  entityIdOf,
  formatKey,
  formatSignature,
  type Signer,
  tunnelProofBytes,
} from '@rollcall/protocol'
import { WebSocket } from 'ws'
import { metricsText } from '../../../../../../test/e2e/support/metrics.ts'
import { Cluster, FAST } from '../../../../../../test/e2e/support/node-process.ts'
import { until } from '../../../../../../test/e2e/support/wait.ts'
import { type AgentServer, blocks, digestOf, startAgentServer } from './support/agent-server.ts'
import { errorOf, expose, newSigner, RELAY, reachable, relayOf } from './support/exposed.ts'

let cluster: Cluster
let server: AgentServer
let agent: Awaited<ReturnType<typeof expose>>
/** Relays of the node with the tunnel, the other full node and the edge node. */
let relays: string[]
/** The agent at the other full node. */
let root: string

before(async () => {
  cluster = await Cluster.start(1, [...FAST, RELAY])
  const join = [cluster.node(0).mesh]
  await Promise.all([cluster.add({ join }), cluster.add({ join, settings: ['node.mode=edge'] })])
  await cluster.connected()
  relays = await Promise.all(cluster.nodes.map(relayOf))
  server = await startAgentServer()
  agent = await expose([cluster.node(0).url], server.port, { allow: ['anyone'] })
  root = `${relays[1]}/${agent.id}`
  for (const relay of relays) await reachable(`${relay}/${agent.id}`)
})

after(async () => {
  await agent?.stop()
  server?.close()
  const faults = cluster.nodes.flatMap((node) => node.faults)
  await cluster.stop()
  assert.deepEqual(faults, [])
})

test('R1, R6: a request reaches the agent through every node, with its path and query unchanged', async () => {
  for (const relay of relays) {
    const echo = await (await fetch(`${relay}/${agent.id}/echo?a=%2F..&b`, { method: 'PUT', body: 'x' })).json()
    assert.deepEqual([echo.method, echo.url], ['PUT', '/echo?a=%2F..&b'])
    assert.equal(echo.headers['x-forwarded-prefix'], `/${agent.id}`)
  }
})

test('large bodies arrive unchanged in both directions', async () => {
  const bytes = 8_000_003
  const expected = await digestOf(blocks(bytes))
  const download = await fetch(`${root}/download?bytes=${bytes}`)
  assert.equal(await digestOf(download.body as unknown as AsyncIterable<Uint8Array>), expected)
  const body = Readable.toWeb(Readable.from(blocks(bytes))) as ReadableStream
  const upload = await fetch(`${root}/upload`, { method: 'POST', body, duplex: 'half' } as RequestInit)
  assert.equal(await upload.text(), expected)
})

test('R5: events arrive while the stream is open, and a caller that leaves cancels its request', async () => {
  const reader = (await fetch(`${root}/events`)).body?.getReader()
  assert.equal(Buffer.from((await reader?.read())?.value ?? []).toString(), ': open\n\n')
  assert.equal(server.open.size, 1)
  await reader?.cancel()
  await until(5_000, 'the request canceled', async () => server.open.size === 0)
})

test('a WebSocket passes through every node', async () => {
  for (const relay of relays) {
    const socket = new WebSocket(`${relay.replace('http', 'ws')}/${agent.id}/socket`)
    assert.equal(String((await once(socket, 'message'))[0]), 'hello anonymous')
    const sent = Buffer.concat([...blocks(1_000_000)])
    socket.send(sent)
    assert.ok(sent.equals((await once(socket, 'message'))[0]))
    socket.close(4001)
    assert.equal((await once(socket, 'close'))[0], 4001)
  }
  const refused = new WebSocket(`${root.replace('http', 'ws')}/elsewhere`)
  assert.match(String((await once(refused, 'error'))[0]), /400/)
})

test('R7: without a tunnel the answer is agent_offline with the last heartbeat, and the request never runs', async (t) => {
  const gone = await expose([cluster.node(2).url], server.port, { allow: ['anyone'] })
  t.after(gone.stop)
  for (const relay of relays) await reachable(`${relay}/${gone.id}`)
  await until(
    5_000,
    'a heartbeat',
    async () => (await (await fetch(`${cluster.node(1).url}/v1/entities/${gone.id}`)).json()).status === 'active',
  )
  await gone.tunnel.stop()
  const { value: error } = await until(5_000, 'offline', async () => {
    const answer = await errorOf(fetch(`${relays[1]}/${gone.id}/hello?late`))
    return answer.summary === '503 agent_offline' && answer
  })
  assert.ok(Date.now() - Date.parse(error.details.last_heartbeat) < 60_000)
  assert.ok(!server.seen.includes('/hello?late'))
})

test('R2: by default, a caller without a token is refused', async (t) => {
  const closed = await expose([cluster.node(0).url], server.port)
  t.after(closed.stop)
  assert.equal((await errorOf(fetch(`${relays[0]}/${closed.id}/hello?stranger`))).summary, '401 unauthenticated')
  assert.ok(!server.seen.includes('/hello?stranger'))
})

test('R3: only the key of a registered entity opens its tunnel, and only for one challenge', async () => {
  const answerTo = async (signer: Signer, id: EntityId, otherNonce?: string): Promise<string> => {
    const socket = new WebSocket(`${cluster.node(1).url.replace('http', 'ws')}/v1/tunnel`)
    const { node_id, nonce } = JSON.parse(String((await once(socket, 'message'))[0]))
    const signature = formatSignature(signer.sign(tunnelProofBytes(id, node_id, otherNonce ?? nonce)))
    socket.send(JSON.stringify({ type: 'hello', entity_id: id, public_key: formatKey(signer.publicKey), signature }))
    const { type, error } = JSON.parse(String((await once(socket, 'message'))[0]))
    socket.terminate()
    return error ?? type
  }
  const [id, stranger] = [agent.id as EntityId, newSigner()]
  assert.equal(await answerTo(stranger, id), 'signature_invalid')
  assert.equal(await answerTo(agent.signer, id, 'an earlier nonce'), 'signature_invalid')
  assert.equal(await answerTo(stranger, entityIdOf('agent', stranger.publicKey)), 'entity_not_found')
})

test('R4: a caller can forge neither its name nor its address, and the credentials for the agent pass', async () => {
  const forged = [
    'rollcall-caller',
    'Rollcall_Caller',
    'rollcall-teams',
    'x-forwarded-for',
    'x_forwarded_for',
    'forwarded',
  ]
  const sent = {
    authorization: 'Bearer of-the-agent',
    cookie: 'rollcall_session=1; theme=dark',
    'mcp-param-city': 'Oslo',
  }
  const response = await fetch(`${root}/echo`, {
    headers: { ...Object.fromEntries(forged.map((name) => [name, 'forged'])), ...sent, 'x-consul-token': 'rcc_forged' },
  })
  const { headers } = await response.json()
  assert.doesNotMatch(JSON.stringify(headers), /forged/)
  assert.deepEqual(
    ['rollcall-caller', 'x-forwarded-for', 'host', ...Object.keys(sent)].map((name) => headers[name]),
    ['anonymous', '127.0.0.1', `localhost:${server.port}`, 'Bearer of-the-agent', 'theme=dark', 'Oslo'],
  )
})

test('every call is logged and counted with its caller, agent and outcome, and without its content', async () => {
  const node = cluster.node(1)
  for (let call = 0; call < 15; call++)
    await (
      await fetch(`${root}/hello?secret`, { method: 'POST', body: 'secret', headers: { 'x-request-id': 'logged' } })
    ).text()
  const { value: lines } = await until(5_000, '15 lines', async () => {
    const found = node.log.filter((line) => line.includes('"logged"'))
    return found.length === 15 && found
  })
  const { actor, service, tool, outcome } = JSON.parse(lines[0] ?? '').call
  assert.deepEqual([actor.subject, service, tool, outcome], ['anonymous', 'exposed-0', 'relay/POST', 'ok'])
  const metrics = await metricsText(node.url)
  assert.match(metrics, /relay_calls_total\{team="anonymous",agent="exposed-0",outcome="answered"\} \d\d/)
  assert.doesNotMatch(metrics + node.log.join(), /secret/)
})
