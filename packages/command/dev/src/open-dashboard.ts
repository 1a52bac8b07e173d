import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

const OPENERS: Readonly<Record<string, string>> = { darwin: 'open', win32: 'explorer' }

/**
 * Opens a link with a token in the browser. Every user of the machine can read the arguments of a program, so the browser
 * gets an address that leads to the link only once. Rejects if there is no browser to start.
 */
export const openPrivately = async (link: string, signal: AbortSignal): Promise<void> => {
  const path = `/${crypto.randomUUID()}`
  let isUsed = false
  const server = createServer((request, response) => {
    if (isUsed || request.url !== path) return void response.writeHead(404).end()
    isUsed = true
    response.writeHead(302, { location: link, 'cache-control': 'no-store', connection: 'close' }).end()
    server.close()
  })
  await once(server.listen({ host: '127.0.0.1', port: 0, signal }).unref(), 'listening')
  const { port } = server.address() as AddressInfo
  const opener = OPENERS[process.platform] ?? 'xdg-open'
  const browser = spawn(opener, [`http://127.0.0.1:${port}${path}`], { detached: true, stdio: 'ignore' })
  browser.unref()
  await once(browser, 'spawn').catch((error: unknown) => {
    server.close()
    throw error
  })
}
