/** A caller of an exposed server. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'

export const MIB = 1024 * 1024

export const SMALL_CALL = JSON.stringify({
  jsonrpc: '2.0',
  id: 1,
  method: 'tools/call',
  params: { name: 'x'.repeat(200) },
})

export class Caller {
  readonly #options: { readonly agent: Agent; readonly headers: Record<string, string> }

  constructor(token: string) {
    this.#options = { agent: new Agent({ keepAlive: true }), headers: { authorization: `Bearer ${token}` } }
  }

  async #get(url: string): Promise<IncomingMessage> {
    const sent = request(url, this.#options)
    // A broken answer also fails its reader.
    sent.on('error', () => undefined)
    sent.end()
    const [response] = await once(sent, 'response')
    assert.equal(response.statusCode, 200)
    return response
  }

  /** Returns MiB per second. */
  async download(root: string, bytes: number): Promise<number> {
    const startedMs = performance.now()
    let moved = 0
    for await (const chunk of await this.#get(`${root}/download?bytes=${bytes}`)) moved += chunk.length
    assert.equal(moved, bytes)
    return bytes / MIB / ((performance.now() - startedMs) / 1_000)
  }

  close(): void {
    this.#options.agent.destroy()
  }
}
