/** The HTTP server of an exposed agent, for tests and benchmarks. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { pipeline, Readable } from 'node:stream'
import { WebSocketServer } from 'ws'

const BLOCK = Buffer.alloc(64 * 1024, 'rollcall')

/** Yields this many bytes; without end for Infinity. */
export function* blocks(bytes: number): Generator<Buffer> {
  for (let left = bytes; left > 0; left -= BLOCK.length) yield BLOCK.subarray(0, Math.min(left, BLOCK.length))
}

export const digestOf = async (chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<string> => {
  const hash = createHash('sha1')
  let bytes = 0
  for await (const chunk of chunks) {
    hash.update(chunk)
    bytes += chunk.length
  }
  return `${bytes} ${hash.digest('hex')}`
}

type Route = (request: IncomingMessage, response: ServerResponse, query: URLSearchParams) => unknown

export const startAgentServer = async (name = 'agent', more: Readonly<Record<string, Route>> = {}) => {
  /** Targets of all requests, and answers that are still open. */
  const seen: string[] = []
  const open = new Set<ServerResponse>()
  const routes: Readonly<Record<string, Route>> = {
    '/hello': (_, response) => response.end(name),
    '/echo': ({ method, url, headers }, response) => response.end(JSON.stringify({ name, method, url, headers })),
    '/download': (_, response, query) =>
      pipeline(Readable.from(blocks(Number(query.get('bytes') ?? Infinity))), response, () => undefined),
    '/upload': (request, response) =>
      digestOf(request).then(
        (digest) => response.end(digest),
        () => seen.push('upload broken'),
      ),
    '/events': (_, response) => response.writeHead(200, { 'content-type': 'text/event-stream' }).write(': open\n\n'),
    '/silent': () => undefined,
    '/seen': (_, response) => response.end(JSON.stringify(seen)),
    ...more,
  }
  const server = createServer({ requestTimeout: 0 }, (request, response) => {
    const [path = '', query] = (request.url ?? '').split('?')
    seen.push(request.url ?? '')
    open.add(response)
    response.once('close', () => open.delete(response))
    const route = routes[path]
    if (route === undefined) response.writeHead(404).end()
    else route(request, response, new URLSearchParams(query))
  })
  const sockets = new WebSocketServer({ server, path: '/socket' }).on('connection', (socket, { headers }) => {
    socket.on('error', () => undefined).on('message', (data, binary) => socket.send(data, { binary }))
    socket.send(`hello ${headers['rollcall-caller']}`)
  })
  await once(server.listen({ port: 0, host: '127.0.0.1', backlog: 4_096 }), 'listening')
  const close = (): void => {
    for (const socket of sockets.clients) socket.terminate()
    server.close().closeAllConnections()
  }
  return { port: (server.address() as AddressInfo).port, seen, open, close }
}

export type AgentServer = Awaited<ReturnType<typeof startAgentServer>>
