/** `POST /mcp`: tools with which language models find agents (Model Context Protocol over HTTP). */

import { type Input, type Route, route } from '@rollcall/gateway'
import { bodyText } from '@rollcall/http'
import { fail, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'

/** The library needs an absolute URL and does not use its host. */
const ENDPOINT = 'http://localhost/mcp'

const message = Type.Object({}, { additionalProperties: true, description: 'A JSON-RPC message.' })
const JsonRpcError = Type.Object({
  jsonrpc: Type.String(),
  error: Type.Object({ code: Type.Integer(), message: Type.String() }),
})
const oneMessage: Input<string> = {
  schema: () => message,
  read: (request) => {
    const body = bodyText(request)
    // The library never completes some batches. Current clients do not send them.
    return body.trimStart().startsWith('[')
      ? fail('malformed', 'invalid body: expected one JSON-RPC message')
      : ok(body)
  },
}

export const mcpRoutes = (): readonly Route[] => {
  let serve: ((request: Request) => Promise<Response>) | undefined
  return [
    route({
      id: 'answerMcp',
      endpoint: 'POST /mcp',
      access: 'everyone',
      cost: 'read',
      served: 'forwarded',
      needsReady: true,
      checksOrigin: true,
      body: oneMessage,
      docs: {
        summary: 'Find agents with the Model Context Protocol',
        description: 'Tools: search_agents and get_agent. Without sessions, so any node can answer any request.',
        tag: 'search',
        responses: { 200: message },
        error: JsonRpcError,
      },
      handler: async ({ context, request, reply, body }) => {
        // Most nodes never get such a request, and the library needs several MB.
        const mcp = await import('./server.ts')
        serve ??= mcp.createMcp(context)
        const headers = new Headers({ 'content-type': 'application/json', [mcp.CALLER_HEADER]: request.callerAddress })
        headers.set(mcp.LINKS_HEADER, context.links.callerOf(request).links.join(' '))
        for (const [name, value] of Object.entries(request.headers))
          if (typeof value === 'string' && (name === 'accept' || name.startsWith('mcp-'))) headers.set(name, value)
        const response = await serve(new Request(ENDPOINT, { method: 'POST', headers, body }))
        const type = response.headers.get('content-type')
        if (type !== null) reply.type(type)
        reply.code(response.status)
        return ok(await response.text())
      },
    }),
  ]
}
