/** Tasks that outlast their call, by each entrance and with each end, and what the log of calls says about them. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { OUTCOME_OF_TASK, parseHandle, taskIn } from '@rollcall/protocol'
import { STREAM, scriptedAgent, sse } from '../../../serving/test/support/scripted-agent.ts'
import { startLedger, withTasks } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'
import { pass } from './support/time.ts'

const SETTINGS = ['access.read=token']
const { cluster, a, b, payments, support, watch, callable, plainOf, atEnd } = await company(SETTINGS)
const WORK_MS = 40_000

const ask = async (path, body, node = b, token = support) => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const init = body === undefined ? { headers } : { method: 'POST', headers, body: JSON.stringify(body) }
  return (await fetch(node.url + path, init)).json()
}
const linesOf = async (name, more = '') => (await ask(`/v1/audit/calls?service=payments/${name}${more}`)).calls
const countsOf = async (name) => {
  const { services } = await ask(`/v1/audit/calls/summary?service=payments/${name}`)
  return services.map(({ calls, failed }) => ({ calls, failed }))
}
const endOf = (name) =>
  eventually(`the end of ${name}`, async () => (await linesOf(name)).find(({ task }) => task && task !== 'open'))

/** An agent whose only task works until `end` is called. */
const startAgent = async (streaming) => {
  const task = { id: crypto.randomUUID(), contextId: 'talk', status: { state: 'TASK_STATE_WORKING' } }
  const streams = []
  let isLost = false
  const { address } = await scriptedAgent({ after: atEnd }, ({ method }, response) => {
    const supportedInterfaces = [{ url: address, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }]
    const card = { name: 'worker', skills: [], supportedInterfaces, capabilities: { streaming } }
    if (method === undefined) return response.setHeader('content-type', 'application/json').end(JSON.stringify(card))
    if (method === 'GetTask') return isLost ? { error: { code: -32001, message: 'Task not found' } } : task
    if (method === 'SendMessage') return { task }
    response.writeHead(200, STREAM).write(sse({ task }))
    streams.push(response)
  })
  const end = (state) => {
    isLost = state === 'lost'
    task.status = { state: `TASK_STATE_${state.toUpperCase()}` }
    const statusUpdate = { taskId: task.id, contextId: task.contextId, status: task.status }
    for (const stream of streams) stream.end(isLost ? '' : sse({ statusUpdate }))
  }
  return { url: address, tool: 'ask', values: { message: 'Work' }, end }
}

const startServer = async () => {
  const server = await startLedger()
  atEnd(server.close)
  withTasks(server)
  const end = (state) => {
    server.tasks[0].status = state === 'canceled' ? 'cancelled' : state
  }
  return { url: server.url, tool: 'research', values: { topic: 'tea' }, end }
}

const offer = async (name, start) => {
  const server = await start()
  const startWatcher = () => watch([{ name, url: server.url, callable: true }], { name })
  const watcher = await startWatcher()
  await callable(`${name}:${server.tool}`)
  return { ...server, name, id: `payments/${name}:${server.tool}`, watcher, startWatcher }
}

const ENTRANCES = {
  program: ({ id, values }, node) => ask('/v1/tasks', { id, arguments: values }, node),
  model: async ({ id, values }, node) => taskIn((await ask('/v1/calls', { id, arguments: values }, node)).result),
  editor: async ({ name, tool, values }) => {
    const session = plainOf(name)
    await session.begin()
    await session.send({
      id: 1,
      method: 'tools/call',
      params: { name: tool, arguments: values, task: { ttl: 600_000 } },
    })
  },
}
const AGENT_ENDS = Object.keys(OUTCOME_OF_TASK)
const KINDS = {
  streaming: [() => startAgent(true), Object.keys(ENTRANCES), AGENT_ENDS],
  polled: [() => startAgent(false), Object.keys(ENTRANCES), AGENT_ENDS],
  // A model waits for such a tool within its call.
  mcp: [startServer, ['program', 'editor'], ['completed', 'failed', 'canceled']],
}

describe('R11a: the log has the end of a task about which nobody asks again', { concurrency: true }, () => {
  for (const [kind, [start, entrances, ends]] of Object.entries(KINDS))
    for (const [at, end] of ends.entries())
      for (const entrance of end === 'failed' ? entrances : [entrances[at % entrances.length]])
        test(`${kind} server, called by ${entrance}, task ${end}`, async () => {
          const server = await offer(`${kind}-${entrance}-${end}`, start)
          const worked = pass(WORK_MS)
          const startedMs = performance.now()
          await ENTRANCES[entrance](server)
          assert.ok(performance.now() - startedMs < 30_000, 'the id comes before a load balancer ends the request')
          const [open] = await linesOf(server.name)
          assert.deepEqual([open.outcome, open.task, open.duration_ms], ['unfinished', 'open', undefined])
          const collect = (cursor) => ask(`/v1/audit/calls?service=payments/${server.name}&cursor=${cursor}`)
          await worked
          const before = await eventually('all nodes', async () => {
            const page = await collect('start')
            return page.unanswered.length === 0 && page
          })
          server.end(end)
          const line = await endOf(server.name)
          assert.deepEqual([line.id, line.outcome, line.task], [open.id, OUTCOME_OF_TASK[end], end])
          assert.ok(Math.abs(line.duration_ms - WORK_MS) < 5_000, `${line.duration_ms} ms`)
          assert.deepEqual(await linesOf(server.name), [line])
          assert.deepEqual(await countsOf(server.name), [{ calls: 1, failed: Number(end !== 'completed') }])
          const collected = [...before.calls, ...(await collect(before.next_cursor)).calls]
          assert.deepEqual(
            collected.map(({ id, outcome }) => `${id} ${outcome}`),
            [`${open.id} unfinished`, `${open.id} ${line.outcome}`],
          )
        })
})

test('R11a: a later call about a task that goes on does not read ok', async () => {
  const server = await offer('waited', () => startAgent(true))
  const { task } = await ENTRANCES.model(server)
  await ask('/v1/calls', { id: server.id, arguments: { task } })
  const outcomes = (await linesOf(server.name)).map(({ outcome }) => outcome)
  assert.deepEqual(outcomes, ['continued', 'unfinished'])
})

test('R11a: the end is logged while the node of the start is away, and that node gets it when it is back', async () => {
  const server = await offer('orphaned', () => startAgent(true))
  const c = await cluster.start('c', SETTINGS)
  await callable(server.id, c)
  await ENTRANCES.program(server, c)
  await cluster.stop(c)
  await pass(WORK_MS)
  server.end('failed')
  const alone = await endOf(server.name)
  assert.deepEqual([alone.outcome, alone.from_watcher, alone.actor.note], ['tool_error', true, 'desk-2'])
  assert.deepEqual(await countsOf(server.name), [{ calls: 1, failed: 1 }])
  const { stdout } = await cluster.command('audit log --calls --service payments/orphaned', { ROLLCALL_TOKEN: support })
  assert.match(stdout, /as its watcher has told a: tool_error after 4\d{4} ms; task: failed/)
  await cluster.start('c', SETTINGS)
  await eventually('the first line', async () => (await linesOf(server.name, '&outcome=failed'))[0].node.name === 'c')
  await eventually('one call', async () => (await countsOf(server.name))[0].calls === 1)
  const [joined, ...more] = await linesOf(server.name)
  assert.deepEqual(
    [joined.id, joined.duration_ms, joined.from_watcher, more],
    [alone.id, alone.duration_ms, undefined, []],
  )
})

test('R11a: a watcher that has restarted reports the end of a task that it takes up', async () => {
  const server = await offer('resumed', () => startAgent(false))
  const { task } = await ENTRANCES.program(server)
  await server.watcher.stop()
  server.end('failed')
  await server.startWatcher()
  await callable(server.id)
  await assert.rejects(new RollcallClient({ registries: [b.url], token: support }).task(server.id, task).result())
  assert.equal((await endOf(server.name)).outcome, 'tool_error')
})

test('R11a: a report that the instance has not signed ends no task', async () => {
  const server = await offer('guarded', () => startAgent(true))
  const { task } = await ENTRANCES.program(server)
  const [{ instance }] = await linesOf(server.name)
  const ends = [{ key: parseHandle(task).own, state: 'completed', ago_ms: 0 }]
  const signer = nativeSigner(new Uint8Array(32).fill(7))
  const client = new RollcallClient({ registries: [a.url], token: payments, signer })
  await assert.rejects(client.reportTaskEnds(instance.id, ends), { code: 'signature_invalid' })
  assert.equal((await linesOf(server.name))[0].task, 'open')
})
