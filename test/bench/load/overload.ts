/** Sends searches and registrations over HTTP: either as fast as a few connections get answers, or at a given rate. */
import { Agent, request } from 'node:http'
import { setTimeout as pause } from 'node:timers/promises'
import { signRegistrations } from '../../e2e/support/many-agents.ts'
import { answer, quantiles } from './other-process.ts'

export interface OverloadInput {
  readonly url: string
  readonly texts: readonly string[]
  /** Name prefix of the agents to register. Without one, it only searches. */
  readonly prefix?: string
  readonly token?: string
  readonly seconds: number
  /** Requests per second. Default: as many as `connections` get answered. */
  readonly rate?: number
  readonly connections: number
}

/** Answers to one kind of request. */
export interface Answers {
  readonly served: number
  /** Rejected with 429 or 503 and Retry-After. */
  readonly shed: number
  readonly failed: number
  readonly p99Ms: number
  readonly slowestMs: number
}

export interface OverloadOutput {
  readonly searches: Answers
  readonly registrations: Answers
  /** Requests that were due while every connection was busy. */
  readonly unsent: number
}

/** One in so many requests is a registration. */
const REGISTRATION_EVERY = 5
const TICK_MS = 10
/** More requests per second than a node serves. If the signed registrations ran out, cheaper searches would take their place. */
const RATE_MAX = 20_000

class Tally {
  readonly #tookMs: number[] = []
  #shed = 0
  #failed = 0

  add(status: number, hasRetryAfter: boolean, tookMs: number): void {
    if (status >= 200 && status < 300) this.#tookMs.push(tookMs)
    else if ((status === 429 || status === 503) && hasRetryAfter) this.#shed++
    else this.#failed++
  }

  result(): Answers {
    const [p99Ms = 0, slowestMs = 0] = quantiles(this.#tookMs, [0.99, 1])
    return { served: this.#tookMs.length, shed: this.#shed, failed: this.#failed, p99Ms, slowestMs }
  }
}

answer(async (input: OverloadInput): Promise<OverloadOutput> => {
  const { url, texts, prefix, token, seconds, rate, connections } = input
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  const agent = new Agent({ keepAlive: true, maxSockets: connections })
  const registrations =
    prefix === undefined
      ? []
      : signRegistrations(prefix, Math.ceil(((rate ?? RATE_MAX) * seconds) / REGISTRATION_EVERY))
  const tallies = { searches: new Tally(), registrations: new Tally() }
  let [sent, underWay, unsent] = [0, 0, 0]

  const send = (onEnd: () => void): void => {
    const number = sent++
    const body = number % REGISTRATION_EVERY === 0 ? registrations[number / REGISTRATION_EVERY]?.body : undefined
    const tally = body === undefined ? tallies.searches : tallies.registrations
    const path =
      body === undefined ? `/v1/search?q=${encodeURIComponent(texts[number % texts.length] ?? '')}` : '/v1/entities'
    const startedMs = performance.now()
    const end = (status: number, hasRetryAfter: boolean): void => {
      tally.add(status, hasRetryAfter, performance.now() - startedMs)
      underWay--
      onEnd()
    }
    underWay++
    const call = request(
      new URL(path, url),
      { agent, headers, method: body === undefined ? 'GET' : 'POST' },
      (response) => {
        response.resume()
        response.once('end', () => end(response.statusCode ?? 0, response.headers['retry-after'] !== undefined))
      },
    )
    call.once('error', () => end(0, false))
    call.end(body)
  }

  const endMs = performance.now() + seconds * 1_000
  if (rate === undefined) {
    const next = (): void => (performance.now() < endMs ? send(next) : undefined)
    for (let i = 0; i < connections; i++) next()
  } else {
    const startedMs = performance.now()
    for (let due = 0; performance.now() < endMs; await pause(TICK_MS)) {
      for (const until = ((performance.now() - startedMs) * rate) / 1_000; due < until; due++) {
        if (underWay < connections) send(() => undefined)
        else unsent++
      }
    }
  }
  while (underWay > 0) await pause(TICK_MS)
  agent.destroy()
  return { searches: tallies.searches.result(), registrations: tallies.registrations.result(), unsent }
})
