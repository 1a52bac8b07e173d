/** The part of Docker's API that a watcher reads. test/compose/labels.ts runs the real engine. */
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { createServer as createSecureServer, type ServerOptions } from 'node:https'
import type { AddressInfo } from 'node:net'

/** @param at the path of a socket, or else the path and the TLS options of a port on loopback. */
export const mockEngine = async (at: string | { readonly basePath?: string; readonly tls?: ServerOptions }) => {
  const { basePath = '', tls } = typeof at === 'string' ? {} : at
  let containers: Record<string, unknown>[] = []
  let inspect = (_name: string): object | number => 404
  const info = { Name: 'engine', ID: 'first' }
  const streams = new Set<ServerResponse>()
  const server = tls === undefined ? createServer() : createSecureServer(tls)
  server.on('request', ({ url = '' }, response) => {
    if (!url.startsWith(`${basePath}/v`)) return void response.writeHead(404).end()
    if (url.includes('/events')) return void streams.add(response.writeHead(200)).forEach((one) => void one.write('\n'))
    const name = /\/containers\/([^/]+)\/json/.exec(url)?.[1]
    const listed = url.includes('/containers/json') ? containers : { ApiVersion: '1.44', ...info }
    const answer = name === undefined ? listed : inspect(name)
    response.writeHead(typeof answer === 'number' ? answer : 200).end(JSON.stringify(answer))
  })
  await once(typeof at === 'string' ? server.listen(at) : server.listen(0, '127.0.0.1'), 'listening')
  const port = (): number => (server.address() as AddressInfo).port
  return {
    info,
    host: typeof at === 'string' ? `unix://${at}` : `tcp://127.0.0.1:${port()}${basePath}`,
    /**
     * Runs one container for each name, with these labels.
     * @param details makes the engine answer as Podman does: the list has no health. Returns a body or a status.
     */
    run: (labelsByName: Record<string, Record<string, string>>, details?: typeof inspect): void => {
      inspect = details ?? inspect
      containers = Object.entries(labelsByName).map(([name, Labels]) => ({
        Id: name,
        Names: [`/${name}`],
        State: 'running',
        Status: details === undefined ? 'Up 1 minute (healthy)' : 'Up 5 minutes',
        Labels,
      }))
      for (const stream of streams) stream.write('{}\n')
    },
    /** Announces the end of a container, which stays in the list as running until the returned function is called. */
    kill: (name: string): (() => void) => {
      const event = { Action: 'die', Actor: { ID: name, Attributes: { exitCode: '137' } } }
      for (const stream of streams) stream.write(`${JSON.stringify(event)}\n`)
      return () => {
        containers = containers.map((one) => (one.Id === name ? { ...one, State: 'exited' } : one))
      }
    },
    close: (): void => server.close().closeAllConnections(),
  }
}
