import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { TestContext } from 'node:test'
import { startAgent } from './agent.ts'
import type { startGateway } from './harness.ts'

/** Starts an edge gateway between two full nodes. `listeners` handle the requests in the order of arrival at either. */
export const edgeStarter =
  (start: typeof startGateway) =>
  async (t: TestContext, ...listeners: readonly RequestListener[]) => {
    const received: IncomingMessage[] = []
    const nodes = await Promise.all([startAgent(t), startAgent(t)])
    for (const node of nodes) {
      node.serve((request, response) => {
        const listener = listeners[received.length] ?? listeners.at(-1) ?? answer('{}')
        received.push(request)
        listener(request, response)
      })
    }
    // A member can announce an invalid URL.
    const urls = ['nowhere', ...nodes.map(({ url }) => url)]
    const edge = await start(t, {}, { fullNodeUrls: () => urls })
    return { ...edge, nodes, received }
  }

export const answer =
  (text: string, status = 200) =>
  (_request: IncomingMessage, response: ServerResponse): void => {
    response.writeHead(status, { 'content-type': 'application/json' }).end(text)
  }
export const hang: RequestListener = () => undefined
