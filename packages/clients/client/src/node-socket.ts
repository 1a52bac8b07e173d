import type { IncomingMessage } from 'node:http'
import { parseJsonObject, withoutTeamKey } from '@rollcall/protocol'
import { WebSocket } from 'ws'
import { proxyOptions } from './tunnel.ts'

/** Compression would cost 256 KiB of memory per connection, and heartbeats are small. */
const options = { perMessageDeflate: false, handshakeTimeout: 10_000, maxPayload: 64 * 1024, followRedirects: false }

export class NodeSocket extends WebSocket {
  constructor(url: string, maxPayload: number = options.maxPayload, token?: string) {
    const headers = token === undefined ? {} : { authorization: `Bearer ${withoutTeamKey(token)}` }
    super(url, { ...options, maxPayload, headers, ...proxyOptions(url) })
    // By itself, `ws` reports only the status of a rejected upgrade.
    this.once('unexpected-response', async (_request, response) => {
      const reason = (await reasonIn(response)) ?? 'the server rejected the WebSocket'
      if (this.readyState !== WebSocket.CONNECTING) return
      this.emit('error', new Error(`${reason} (HTTP ${response.statusCode})`))
      this.terminate()
    })
  }
}

const REJECTION_CHARS_MAX = 2_048

/** Returns the message in the error response of a node; undefined for other or incomplete responses. */
const reasonIn = (response: IncomingMessage): Promise<string | undefined> =>
  new Promise((resolve) => {
    let body = ''
    const timer = setTimeout(() => response.destroy(), options.handshakeTimeout)
    response.setEncoding('utf8').on('data', (chunk: string) => {
      body += chunk
      if (body.length > REJECTION_CHARS_MAX) response.destroy()
    })
    response.once('close', () => {
      clearTimeout(timer)
      const message = parseJsonObject(body.slice(0, REJECTION_CHARS_MAX))?.message
      // Control characters would reach logs and terminals.
      resolve(typeof message === 'string' && !/\p{C}/u.test(message) ? message : undefined)
    })
  })
