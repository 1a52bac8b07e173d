import { once } from 'node:events'
import { request } from 'node:http'

const HANDSHAKE = {
  connection: 'Upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': Buffer.alloc(16).toString('base64'),
}

/** Sends any headers, unlike `fetch`. Reads a stream or a socket only up to its headers. */
export const ask = async (url, { method = 'GET', headers = {}, body = undefined, isSocket = false } = {}) => {
  const all = {
    accept: 'application/json, text/event-stream',
    ...(isSocket && HANDSHAKE),
    ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
    ...headers,
  }
  const sent = request(url, { method, headers: all, agent: false }).end(body)
  const [response, socket] = await Promise.race([once(sent, 'response'), once(sent, 'upgrade')])
  const isEndless =
    socket !== undefined || (method === 'GET' && response.headers['content-type']?.includes('event-stream'))
  const text = isEndless ? '' : Buffer.concat(await response.toArray()).toString()
  socket?.destroy()
  response.destroy()
  return { status: response.statusCode, headers: response.headers, text }
}

/** Returns each way to ask the routes of a node: with their methods, and a GET also as a socket. */
export const waysToAsk = (routes) =>
  routes.flatMap((route) => {
    const [method, pattern] = route.endpoint.split(' ')
    const isSocket = method === 'GET' && /WebSocket/.test(route.docs.description ?? '')
    return [{ route, method, pattern, isSocket: false }, ...(isSocket ? [{ route, method, pattern, isSocket }] : [])]
  })
