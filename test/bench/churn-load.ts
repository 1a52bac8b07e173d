/** Registers and deregisters agents at a limited rate. The rate is fixed, so that a node that purges too late becomes full. */
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { nativeOperation, nativeProfile } from '../e2e/support/native-agent.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'

const LANES = 48
const ATTEMPTS = 60
const RETRY_MS = 500
/** Errors of a busy machine. The request is signed and sent again. */
const PASSING = ['clock_skew', 'overloaded', 'rate_limited', 'node_not_ready']

export interface Resident {
  readonly agent: ZyndAgent
  /** Node at which the agent registered. */
  readonly url: string
}

export class ChurnLoad {
  /** Answers with an error, by code. */
  readonly errors = new Map<string, number>()
  /** Agents that have registered and deregistered. */
  gone = 0
  readonly #urls: readonly string[]
  readonly #gapMs: number
  readonly #sockets = new Agent({ keepAlive: true })
  #nextMs = 0
  #created = 0

  constructor(urls: readonly string[], perSecond: number) {
    this.#urls = urls
    this.#gapMs = 1_000 / perSecond
  }

  /** Registers `count` new agents and returns those that were accepted. */
  async arrive(count: number): Promise<Resident[]> {
    const residents: Resident[] = []
    await this.#paced(count, () => this.#register(residents))
    return residents
  }

  /** Replaces the oldest resident by a new agent, `count` times. */
  replace(residents: Resident[], count: number): Promise<void> {
    return this.#paced(count, async () => {
      await this.#register(residents)
      await this.#deregister(residents.shift())
    })
  }

  /** Deregisters the oldest residents until `left` remain. */
  leave(residents: Resident[], left: number): Promise<void> {
    return this.#paced(residents.length - left, () => this.#deregister(residents.shift()))
  }

  close(): void {
    this.#sockets.destroy()
  }

  /** Time that a slow node costs is not made up later, because a burst would exceed the rate. */
  async #paced(count: number, step: () => Promise<void>): Promise<void> {
    let left = count
    const lane = async (): Promise<void> => {
      while (left-- > 0) {
        const nowMs = performance.now()
        this.#nextMs = Math.max(this.#nextMs + this.#gapMs, nowMs)
        await pause(this.#nextMs - nowMs)
        await step()
      }
    }
    await Promise.all(Array.from({ length: LANES }, lane))
  }

  async #register(residents: Resident[]): Promise<void> {
    const number = this.#created++
    const agent = new ZyndAgent(`churn-${number}`)
    const url = this.#urls[number % this.#urls.length] ?? ''
    const body = { ...nativeProfile(agent), summary: `Works on job ${number} and leaves.`, tags: ['churn'] }
    if (await this.#send('POST', `${url}/v1/entities`, () => nativeOperation(agent, 'register', { body }))) {
      residents.push({ agent, url })
    }
  }

  async #deregister(resident: Resident | undefined): Promise<void> {
    if (resident === undefined) return
    const { agent, url } = resident
    const sign = (): string => nativeOperation(agent, 'deregister', { body: { entity_id: agent.id } })
    if (await this.#send('DELETE', `${url}/v1/entities/${agent.id}`, sign)) this.gone++
  }

  async #send(method: string, url: string, sign: () => string): Promise<boolean> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const error = await this.#errorOf(method, url, sign())
      if (error === undefined) return true
      this.errors.set(error, (this.errors.get(error) ?? 0) + 1)
      if (!PASSING.includes(error)) break
      await pause(RETRY_MS)
    }
    return false
  }

  /** Uses `node:http`, which needs a fraction of the CPU time of `fetch`. */
  #errorOf(method: string, url: string, body: string): Promise<string | undefined> {
    return new Promise((resolve, reject) => {
      const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }
      request(url, { method, headers, agent: this.#sockets }, (response) => {
        if ((response.statusCode ?? 0) < 300) response.resume().on('end', () => resolve(undefined))
        else text(response).then((answer) => resolve(JSON.parse(answer).error), reject)
      })
        .on('error', reject)
        .end(body)
    })
  }
}
