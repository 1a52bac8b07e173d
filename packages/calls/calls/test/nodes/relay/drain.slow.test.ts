/** Relayed calls and calls of tools while their nodes drain and stop. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { KeptTunnel } from '@rollcall/client/node'
import { entityIdOf } from '@rollcall/protocol'
import { company, eventually } from '../support/company.ts'
import { startAgentServer } from './support/agent-server.ts'
import { expose, newSigner, RELAY, reachable, relayOf } from './support/exposed.ts'

const { cluster, a, b, payments, support, listed, server, editor, watch, atEnd } = await company([RELAY])
const admin = await cluster.mint('--scope admin')
const drain = ({ url }) => new RollcallClient({ registries: [url] }).drain(admin)

test('R3: a tunnel of a watcher that cannot move stays open at a drained node, and does not delay its stop', async (t) => {
  const node = await cluster.start('c', [])
  await cluster.agreed()
  const signer = newSigner()
  const { caller } = await new RollcallClient({ registries: [a.url], token: payments }).read('/v1/login')
  const events = []
  const tunnel = new KeptTunnel({
    ...{
      registries: [node.url],
      id: entityIdOf('agent', signer.publicKey),
      signer,
      token: payments,
      team: caller.teams[0],
    },
    onRequest: () => undefined,
    onProblem: (problem) => events.push(problem),
    onOpen: () => events.push('open'),
  })
  t.after(() => tunnel.stop())
  await eventually('a tunnel', () => events.includes('open'))
  await drain(node)
  await eventually('the request to move', () => /move/.test(events.at(-1)))
  const startedMs = performance.now()
  const stopped = cluster.stop(node)
  // The API closes right after the relay. The later steps depend on the disk.
  await eventually('a closed API', async () => !(await fetch(`${node.url}/v1/login`).catch(Response.error)).ok)
  assert.ok(performance.now() - startedMs < 3_000, 'the node waited for the tunnel')
  await stopped
  assert.equal(events.filter((event) => event === 'open').length, 1)
})

test('R5: running calls complete while the entry node and the node with the tunnel drain and stop', async () => {
  const [web, tools] = [await startAgentServer(), await server()]
  const agent = await expose([a.url], web.port, { allow: ['anyone'] })
  atEnd(() => agent.stop().then(web.close))
  const watcher = await watch([{ name: 'slow', url: tools.url, callable: true }])
  await listed('slow')
  const root = `${await relayOf(b)}/${agent.id}`
  await reachable(root)
  const model = await editor(support)
  const answers = Promise.all([
    fetch(`${root}/silent`).then((response) => response.text()),
    model.text('slow:wait', {}, { onprogress: () => undefined }),
  ])
  await eventually('running calls', () => web.seen.includes('/silent') && tools.waiting.size === 1)
  await drain(a)
  await eventually('the request to move', () => watcher.problems.some((problem) => problem.includes('move')))
  const stopped = Promise.all([a, b].map((node) => cluster.stop(node)))
  await eventually('no new calls', async () => (await model.text('slow:echo', { text: 'hi' }).catch(String)) !== 'hi')
  for (const response of web.open) response.end('late')
  tools.release()
  assert.deepEqual(await answers, ['late', 'done'])
  await stopped
})
