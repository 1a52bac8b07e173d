/** An HTTP server that answers as a test tells it to, and a caller who reaches it as a watcher does. */

import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { taskIn } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { agentOf } from '../../src/agents/agent.ts'
import { CalledAgent } from '../../src/agents/called-agent.ts'
import { resultOf } from '../../src/agents/report.ts'
import { AgentTasks } from '../../src/agents/tasks.ts'
import { TaskEnds } from '../../src/tasks/task-ends.ts'
import { TaskIds } from '../../src/tasks/task-ids.ts'

const IDS = { taskId: 'one', contextId: 'talk' }
const partsOf = (parts) => parts.map((one) => (typeof one === 'string' ? { text: one } : one))
export const said = (...parts) => ({ messageId: crypto.randomUUID(), role: 'ROLE_AGENT', parts: partsOf(parts) })
const statusOf = (state, parts) => ({
  state: `TASK_STATE_${state}`,
  message: parts.length > 0 ? said(...parts) : undefined,
})
export const stored = (state, more, ...parts) => ({
  id: 'one',
  contextId: 'talk',
  status: statusOf(state, parts),
  ...more,
})
export const status = (state, ...parts) => ({ statusUpdate: { ...IDS, status: statusOf(state, parts) } })
export const artifact = (artifactId, ...parts) => ({ artifactId, parts: partsOf(parts) })
export const made = (...how) => ({ artifactUpdate: { ...IDS, artifact: artifact(...how) } })
export const appended = (...how) => ({ artifactUpdate: { ...made(...how).artifactUpdate, append: true } })
export const BEGUN = { task: stored('SUBMITTED') }
export const DONE = status('COMPLETED')

export const rpc = (result) => JSON.stringify({ jsonrpc: '2.0', id: 1, ...(result.error ? result : { result }) })
/** A text is sent as it is. */
export const sse = (...events) =>
  events.map((one) => (typeof one === 'string' ? one : `data: ${rpc(one)}\n\n`)).join('')
export const STREAM = { 'content-type': 'text/event-stream' }

/** @param answer gets the body and the response. It may return a list of events, or one result. */
export const scriptedAgent = async (
  t,
  answer,
  { version = '1.0', binding = 'JSONRPC', streaming = true, card, lasts = false } = {},
) => {
  const server = createServer(async (request, response) => {
    const given = await answer(request.method === 'POST' ? await json(request) : {}, response)
    if (Array.isArray(given)) response.writeHead(200, STREAM).end(sse(...given))
    else if (given?.constructor === Object) response.setHeader('content-type', 'application/json').end(rpc(given))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const [address, clock] = [`http://127.0.0.1:${server.address().port}`, new ManualClock()]
  const supportedInterfaces = [{ url: '/', protocolBinding: binding, protocolVersion: version }]
  const ids = Object.assign(new TaskIds(`zns:${'a'.repeat(32)}`, new Uint8Array(32), () => address), {
    areLasting: lasts,
  })
  const tasks = new AgentTasks(ids, clock, new TaskEnds(new ManualClock(), () => undefined))
  const description = { agent: agentOf(card ?? { supportedInterfaces, capabilities: { streaming } }) }
  const agent = new CalledAgent({ description: () => description, target: () => ({ address, fields: {} }) }, tasks)
  t.after(() => {
    tasks.stop()
    server.close().closeAllConnections()
  })
  const call = async (values, onProgress = () => undefined, step = undefined, isRepeat = false) => {
    const signal = AbortSignal.timeout(60_000)
    const { report, id, wantsCancel } = await agent.call({
      caller: 'ann',
      values,
      signal,
      onProgress,
      step,
      isRepeat,
      onId: () => undefined,
    })
    const result = resultOf(report, id, wantsCancel)
    const texts = result.content.map((block) => block.text ?? block.name ?? block.resource.uri)
    return { ...taskIn(result), isError: result.isError === true, note: texts.pop(), texts }
  }
  return { address, call, restart: () => tasks.stop(), endWaits: () => clock.advance(25_000) }
}
