/** The A2A agent of the demo. It arranges a return, and asks back if the message names no product. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import { AgentCard, type Message, Task, TaskStatusUpdateEvent } from '@a2a-js/sdk'
import {
  AgentEvent,
  type AgentExecutor,
  DefaultRequestHandler,
  type ExecutionEventBus,
  InMemoryTaskStore,
  JsonRpcTransportHandler,
  ServerCallContext,
} from '@a2a-js/sdk/server'
import { PRODUCTS } from './shop.ts'

const BODY_CHARS_MAX = 65_536

const cardAt = (url: string): object => ({
  name: 'returns',
  description: 'Arranges the return of a product',
  version: '1.0.0',
  capabilities: { streaming: true },
  supportedInterfaces: [{ url, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }],
  defaultInputModes: ['text/plain'],
  defaultOutputModes: ['text/plain'],
  skills: [
    {
      id: 'arrange_return',
      name: 'arrange_return',
      description: 'Arranges the return of a product, and tells the refund.',
      tags: ['refund'],
      examples: ['I want my money back'],
    },
  ],
})

const tell = (bus: ExecutionEventBus, taskId: string, contextId: string, state: string, text: string): void => {
  const message = { messageId: randomUUID(), role: 'ROLE_AGENT', parts: [{ text }] }
  const status = { state: `TASK_STATE_${state}`, message }
  bus.publish(AgentEvent.statusUpdate(TaskStatusUpdateEvent.fromJSON({ taskId, contextId, status })))
}

const productIn = ({ parts }: Message): (typeof PRODUCTS)[number] | undefined =>
  PRODUCTS.find(({ sku }) =>
    parts.some(({ content }) => content?.$case === 'text' && content.value.toLowerCase().includes(sku)),
  )

const EXECUTOR: AgentExecutor = {
  execute: async ({ taskId, contextId, task, userMessage }, bus) => {
    bus.publish(
      AgentEvent.task(task ?? Task.fromJSON({ id: taskId, contextId, status: { state: 'TASK_STATE_SUBMITTED' } })),
    )
    const product = productIn(userMessage)
    const choices = PRODUCTS.map(({ sku }) => sku).join(', ')
    if (product === undefined)
      return tell(bus, taskId, contextId, 'INPUT_REQUIRED', `Which product do you want to return: ${choices}?`)
    tell(bus, taskId, contextId, 'WORKING', `Looking up the price of the ${product.sku}`)
    tell(
      bus,
      taskId,
      contextId,
      'COMPLETED',
      `Send the ${product.sku} back within 30 days, and we refund ${product.price_eur} EUR.`,
    )
  },
  cancelTask: async (taskId, bus) => tell(bus, taskId, '', 'CANCELED', 'You keep the product.'),
}

const bodyOf = async (request: IncomingMessage): Promise<string> => {
  let body = ''
  for await (const piece of request.setEncoding('utf8')) {
    body += piece
    if (body.length > BODY_CHARS_MAX) throw new RangeError('the request is too large')
  }
  return body
}

/** @throws Error if it cannot listen. */
export const serveShopAgent = async (host: string, port: number): Promise<Server> => {
  const handler = new DefaultRequestHandler(AgentCard.fromJSON(cardAt('/')), new InMemoryTaskStore(), EXECUTOR)
  const rpc = new JsonRpcTransportHandler(handler)
  const server = createServer(async (request, response) => {
    const json = (value: unknown): void =>
      void response.setHeader('content-type', 'application/json').end(JSON.stringify(value))
    if (request.url === '/.well-known/agent-card.json')
      return json(cardAt(`http://${host}:${request.socket.localPort}/`))
    if (request.url !== '/' || request.method !== 'POST') return void response.writeHead(404).end()
    try {
      const answer = await rpc.handle(await bodyOf(request), new ServerCallContext({ requestedVersion: '1.0' }))
      if (!(Symbol.asyncIterator in answer)) return json(answer)
      response.setHeader('content-type', 'text/event-stream')
      for await (const event of answer) response.write(`data: ${JSON.stringify(event)}\n\n`)
      response.end()
    } catch {
      // The caller has left, or has asked for a stream of a task that is over.
      response.destroy()
    }
  })
  await once(server.listen(port, host), 'listening')
  return server
}
