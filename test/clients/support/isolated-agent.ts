/**
 * MCP servers and an A2A agent of the official SDKs on one port, as the command of `rollcall run --expose 5000`. Its
 * arguments name the packages of the older MCP SDK and of the A2A SDK.
 */
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { newServer, olderServers, type Route } from './mcp-servers.ts'
import { npmPackage } from './npm-package.ts'

const load = async (spec: string) => {
  const sdk = await npmPackage(spec)
  if ('missing' in sdk) throw new Error(sdk.missing)
  return sdk.load
}

interface A2aCore {
  readonly AgentCard: { fromJSON(json: unknown): unknown; toJSON(card: unknown): unknown }
  readonly Message: { fromJSON(json: unknown): unknown }
}
type Make<T> = new (...args: unknown[]) => T
interface A2aServer {
  readonly AgentEvent: { message(message: unknown): unknown }
  readonly DefaultRequestHandler: Make<unknown>
  readonly InMemoryTaskStore: Make<unknown>
  readonly ServerCallContext: Make<unknown>
  readonly JsonRpcTransportHandler: Make<{ handle(body: string, context: unknown): Promise<object> }>
}

const a2aRoutes = async (from: (module: string) => Promise<unknown>): Promise<Record<string, Route>> => {
  const { AgentCard, Message } = (await from('@a2a-js/sdk')) as A2aCore
  const sdk = (await from('@a2a-js/sdk/server')) as A2aServer
  const cardAt = (root: string) =>
    AgentCard.fromJSON({
      name: 'greeter',
      description: 'Greets its caller.',
      version: '1.0.0',
      capabilities: { streaming: true },
      skills: [{ id: 'greet', name: 'Greet', description: 'Says hello.', tags: [] }],
      defaultInputModes: ['text/plain'],
      defaultOutputModes: ['text/plain'],
      supportedInterfaces: [{ url: `${root}/a2a`, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }],
    })
  const a2a: Route = async (request, response) => {
    const execute = async (_: unknown, bus: { publish(event: unknown): void; finished(): void }): Promise<void> => {
      const parts = [{ text: `hello ${request.headers['rollcall-caller']}` }]
      bus.publish(sdk.AgentEvent.message(Message.fromJSON({ messageId: 'answer', role: 'ROLE_AGENT', parts })))
      bus.finished()
    }
    const handler = new sdk.DefaultRequestHandler(
      cardAt(String(process.env.ROLLCALL_RELAY_URL)),
      new sdk.InMemoryTaskStore(),
      { execute },
    )
    const context = new sdk.ServerCallContext({ requestedVersion: request.headers['a2a-version'] })
    const answer = await new sdk.JsonRpcTransportHandler(handler).handle(await text(request), context)
    if (!(Symbol.asyncIterator in answer))
      return response.setHeader('content-type', 'application/json').end(JSON.stringify(answer))
    response.setHeader('content-type', 'text/event-stream')
    for await (const event of answer as AsyncIterable<unknown>) response.write(`data: ${JSON.stringify(event)}\n\n`)
    return response.end()
  }
  // The card names the relay through which it was read.
  const card: Route = ({ headers }, response) => {
    const root = `${headers['x-forwarded-proto']}://${headers['x-forwarded-host']}${headers['x-forwarded-prefix']}`
    response.end(JSON.stringify(AgentCard.toJSON(cardAt(root))))
  }
  return { '/a2a': a2a, '/.well-known/agent-card.json': card }
}

const [mcpSpec = '', a2aSpec = ''] = process.argv.slice(2)
const routes: Record<string, Route> = {
  '/mcp': newServer('tides').route,
  ...(await olderServers(await load(mcpSpec))).routes,
  ...(await a2aRoutes(await load(a2aSpec))),
  '/events': (_, response) => response.write(String(process.env.ROLLCALL_RELAY_URL)),
}
createServer((request, response) => {
  const route = routes[request.url ?? '']
  if (route === undefined) response.writeHead(404).end()
  else route(request, response)
}).listen(5000, '127.0.0.1')
