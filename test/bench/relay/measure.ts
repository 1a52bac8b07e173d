/** The measurements of the relay benchmark. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Agent, type IncomingMessage, request } from 'node:http'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { HeartbeatSession, pause, RollcallClient, systemClock } from '@rollcall/client'
import { nodeWebSocket } from '@rollcall/client/node'
import { blocks } from '../../../packages/calls/calls/test/nodes/relay/support/agent-server.ts'
import { newSigner } from '../../../packages/calls/calls/test/nodes/relay/support/exposed.ts'

export const MIB = 1024 * 1024

export const SMALL_CALL = JSON.stringify({
  jsonrpc: '2.0',
  id: 1,
  method: 'tools/call',
  params: { name: 'x'.repeat(200) },
})

export const quantile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))] ?? Number.NaN

export class Caller {
  readonly #options: { readonly agent: Agent; readonly headers: Record<string, string> }

  constructor(token: string) {
    this.#options = { agent: new Agent({ keepAlive: true }), headers: { authorization: `Bearer ${token}` } }
  }

  async send(url: string, body?: string | Readable): Promise<IncomingMessage> {
    const sent = request(url, { ...this.#options, method: body === undefined ? 'GET' : 'POST' })
    // A broken answer also fails its reader.
    sent.on('error', () => undefined)
    if (body instanceof Readable) body.pipe(sent)
    else sent.end(body)
    const [response] = await once(sent, 'response')
    assert.equal(response.statusCode, 200)
    return response
  }

  /** Returns the milliseconds of each call, by root. The roots take turns, so that noise hits all alike. */
  async latencies(roots: readonly string[], calls: number): Promise<number[][]> {
    const times = roots.map((): number[] => [])
    for (let call = 0; call < calls; call += 50) {
      for (const [at, root] of roots.entries()) {
        for (let turn = 0; turn < 50; turn++) {
          const startedMs = performance.now()
          await text(await this.send(`${root}/upload`, SMALL_CALL))
          times[at]?.push(performance.now() - startedMs)
        }
      }
    }
    return times
  }

  /** Returns MiB per second. */
  async transfer(root: string, direction: 'down' | 'up', bytes: number): Promise<number> {
    const startedMs = performance.now()
    let moved = 0
    if (direction === 'up')
      moved = Number.parseInt(await text(await this.send(`${root}/upload`, Readable.from(blocks(bytes)))), 10)
    else for await (const chunk of await this.send(`${root}/download?bytes=${bytes}`)) moved += chunk.length
    assert.equal(moved, bytes)
    return bytes / MIB / ((performance.now() - startedMs) / 1_000)
  }

  /** Returns the milliseconds from `kill`, after half of a download, to the error. */
  async errorAfter(root: string, kill: () => void): Promise<number> {
    let [bytes, killedMs] = [0, Number.NaN]
    const response = await this.send(`${root}/download?bytes=${100 * MIB}`)
    await assert.rejects(async () => {
      for await (const chunk of response) {
        bytes += chunk.length
        if (bytes < 50 * MIB || killedMs > 0) continue
        killedMs = performance.now()
        kill()
      }
    })
    assert.ok(killedMs > 0, `the download broke after ${bytes} bytes, before the agent was killed`)
    return performance.now() - killedMs
  }

  close(): void {
    this.#options.agent.destroy()
  }
}

export const residentMib = (pid: number): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

/** Returns the time for which the main thread has run. Unlike a latency, it hardly depends on other programs. */
export const cpuMs = (pid: number): number => Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1e6

/** Returns the highest resident memory of each process during `work`. */
export const peaksDuring = async (pids: readonly number[], work: () => Promise<unknown>): Promise<number[]> => {
  let peaks = pids.map(residentMib)
  const timer = setInterval(() => {
    peaks = pids.map((pid, at) => Math.max(peaks[at] ?? 0, residentMib(pid)))
  }, 20)
  await work().finally(() => clearInterval(timer))
  return peaks
}

/** Keeps agents active at the nodes. `ackMs` collects the time from each heartbeat to its acknowledgment. */
export const startBeating = async (urls: readonly string[], agents: number) => {
  const ackMs: number[] = []
  const sessions: HeartbeatSession[] = []
  class Timed extends nodeWebSocket {
    #sentMs = 0

    constructor(url: string) {
      super(url)
      this.addEventListener('message', ({ data }) => {
        if (String(data).includes('"ack"')) ackMs.push(performance.now() - this.#sentMs)
      })
    }

    override send(frame: string): void {
      this.#sentMs = performance.now()
      super.send(frame)
    }
  }
  for (let number = 0; number < agents; number++) {
    const [signer, registries] = [newSigner(), [urls[number % urls.length] ?? '']]
    await new RollcallClient({ registries, signer }).register({ name: `beating-${number}` })
    sessions.push(new HeartbeatSession({ registries, entities: [{ signer }], WebSocket: Timed }))
    sessions.at(-1)?.start()
    await pause(systemClock, 1_000 / agents)
  }
  return { ackMs, stop: () => Promise.all(sessions.map((session) => session.stop())) }
}
