/** An agent on the official A2A SDK for JavaScript. Its slow answer begins before the pause. The argument is its port. */
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { AgentCard, Task, TaskArtifactUpdateEvent, TaskStatusUpdateEvent } from '@a2a-js/sdk'
import {
  AgentEvent,
  DefaultRequestHandler,
  InMemoryTaskStore,
  JsonRpcTransportHandler,
  ServerCallContext,
} from '@a2a-js/sdk/server'

const execute = async ({ taskId, contextId, task, userMessage }, bus) => {
  const asked = userMessage.parts[0].content.value
  const status = (state, words) => {
    const message = words && { messageId: crypto.randomUUID(), role: 'ROLE_AGENT', parts: [{ text: words }] }
    bus.publish(
      AgentEvent.statusUpdate(
        TaskStatusUpdateEvent.fromJSON({ taskId, contextId, status: { state: `TASK_STATE_${state}`, message } }),
      ),
    )
  }
  bus.publish(AgentEvent.task(task ?? Task.fromJSON({ id: taskId, contextId, status: { state: 1 } })))
  if (task) return status('COMPLETED', `Shipped: ${asked}`)
  if (asked === 'fail') throw new Error('The ledger is locked')
  if (asked === 'ask') return status('INPUT_REQUIRED', 'Ship it?')
  for (const [at, words] of (asked === 'stream' ? ['Do ', 'not ', 'ship ', 'today.'] : ['Hel', 'lo world']).entries()) {
    if (asked === 'slow' && at > 0) await pause(50_000)
    const artifact = { artifactId: 'answer', parts: [{ text: words }] }
    bus.publish(
      AgentEvent.artifactUpdate(TaskArtifactUpdateEvent.fromJSON({ taskId, contextId, artifact, append: at > 0 })),
    )
  }
  status('COMPLETED')
}

const [port] = process.argv.slice(2)
const supportedInterfaces = [{ url: `http://127.0.0.1:${port}/`, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }]
const card = { name: 'agent', capabilities: { streaming: true }, supportedInterfaces }
const rpc = new JsonRpcTransportHandler(
  new DefaultRequestHandler(AgentCard.fromJSON(card), new InMemoryTaskStore(), { execute }),
)
createServer(async (request, response) => {
  const answer =
    request.method === 'GET'
      ? card
      : await rpc.handle(await text(request), new ServerCallContext({ requestedVersion: '1.0' }))
  if (!(Symbol.asyncIterator in answer))
    return response.setHeader('content-type', 'application/json').end(JSON.stringify(answer))
  response.setHeader('content-type', 'text/event-stream')
  for await (const event of answer) response.write(`data: ${JSON.stringify(event)}\n\n`)
  response.end()
}).listen(Number(port), '127.0.0.1')
