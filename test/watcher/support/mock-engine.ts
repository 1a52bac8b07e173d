/** The part of Docker's API that a watcher reads, on a socket. test/compose/labels.ts runs the real engine. */
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'

export const mockEngine = async (path: string) => {
  let containers: object[] = []
  const streams = new Set<ServerResponse>()
  const server = createServer(({ url = '' }, response) => {
    if (url.includes('/events')) return void streams.add(response.writeHead(200)).forEach((one) => void one.write('\n'))
    const answer = url.includes('/containers/json') ? containers : { ApiVersion: '1.44', Name: 'engine' }
    response.end(JSON.stringify(answer))
  })
  await once(server.listen(path), 'listening')
  return {
    host: `unix://${path}`,
    /** Runs one container for each name, with these labels. */
    run: (labelsByName: Record<string, Record<string, string>>): void => {
      containers = Object.entries(labelsByName).map(([name, Labels]) => ({
        Id: name,
        Names: [`/${name}`],
        State: 'running',
        Status: 'Up 1 minute (healthy)',
        Labels,
      }))
      for (const stream of streams) stream.write('{}\n')
    },
    close: (): void => server.close().closeAllConnections(),
  }
}
