import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after } from 'node:test'

/** Returns the URL of a server that answers 404 at once, for commands that only warn of that. */
export const noNode = async (): Promise<string> => {
  const server = createServer((_, response) => response.writeHead(404, { connection: 'close' }).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  after(() => server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
