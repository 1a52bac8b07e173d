import { once } from 'node:events'
import { createServer, request as httpRequest } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { type Duplex, pipeline } from 'node:stream'
import { streamTo } from './stream-to.ts'

/**
 * Starts a forward proxy that reaches only the given ports on loopback, by `HOST:PORT`, and answers 502 for all else.
 * @param accepted its answer to CONNECT, after the version.
 */
export const startMappingProxy = async (ports: Readonly<Record<string, number>>, accepted = '200 OK') => {
  const asked: string[] = []
  const tunnels = new Set<Duplex>()
  const server = createServer((request, response) => {
    const { method, headers, url = '' } = request
    const { hostname, port, pathname, search } = new URL(url)
    asked.push(`${method} ${url}`)
    const mapped = ports[`${hostname}:${port || 80}`]
    if (mapped === undefined) return void response.writeHead(502).end()
    const options = { host: '127.0.0.1', port: mapped, path: pathname + search, method, headers, agent: false }
    const onward = httpRequest(options, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders()
      streamTo(response, answer)
    })
    request.pipe(onward.on('error', () => response.destroy()))
  })
  server.on('connect', ({ url = '' }, socket) => {
    asked.push(`CONNECT ${url}`)
    tunnels.add(socket.on('error', () => undefined))
    const mapped = ports[url]
    if (mapped === undefined) return void socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n')
    socket.write(`HTTP/1.1 ${accepted}\r\n\r\n`)
    pipeline(socket, connect(mapped, '127.0.0.1'), socket, () => undefined)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const stop = (): void => {
    for (const socket of tunnels) socket.destroy()
    server.close().closeAllConnections()
  }
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, asked, stop }
}
