/**
 * Registers, updates, deregisters and registers again, each time at a random node. Every written text holds the number of its
 * write. One writer owns an entity and waits for each answer, so the writes of an entity have one order.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { JsonObject } from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { nativeOperation, nativeProfile } from '../e2e/support/native-agent.ts'
import { call, ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { pick } from './choices.ts'
import { type Field, nowMs, type Recorder, type Write } from './history.ts'
import type { Node } from './node.ts'

const WRITERS = 3
const PAUSE_MS = 700
const TIMEOUT_MS = 2_000
/** Entities of one writer. The limit keeps readings cheap, and lets most writes stand for minutes. */
const LIVE_MAX = 40
/** Errors after which a write may still take effect. */
const IN_DOUBT = ['internal_error', 'timeout', 'storage_unavailable']

const textOf = (number: number): string => `write-${number}`

/** Returns the number of the write that set a text, or undefined for other texts. */
export const numberOf = (text: unknown): number | undefined => {
  const digits = /^write-(\d+)$/.exec(String(text))?.[1]
  return digits === undefined ? undefined : Number(digits)
}

type Answer = Pick<Write, 'outcome' | 'error' | 'registration'>

const send = async (node: Node, agent: ZyndAgent, action: Write['action'], body: JsonObject): Promise<Answer> => {
  const method = { register: 'POST', update: 'PUT', deregister: 'DELETE' }[action]
  const url = `${node.url}/v1/entities${action === 'register' ? '' : `/${agent.id}`}`
  const request = { method, body: nativeOperation(agent, action, { body }), signal: AbortSignal.timeout(TIMEOUT_MS) }
  try {
    const reply = await call(url, request)
    const error = String(reply.body.error)
    if (reply.status >= 300) return { outcome: IN_DOUBT.includes(error) ? 'unknown' : 'refused', error }
    const registration = action === 'update' ? numberOf(reply.body.name) : undefined
    return { outcome: 'acknowledged', ...(registration === undefined ? {} : { registration }) }
  } catch (error) {
    const isDown = error instanceof Error && String(error.cause).includes('ECONNREFUSED')
    return isDown ? { outcome: 'refused', error: 'node down' } : { outcome: 'unknown', error: 'no answer' }
  }
}

export class Workload {
  readonly #nodes: readonly Node[]
  readonly #recorder: Recorder
  readonly #writers: readonly Promise<void>[]
  #writes = 0
  #isStopped = false

  constructor(nodes: readonly Node[], recorder: Recorder, random: SeededRandom) {
    this.#nodes = nodes
    this.#recorder = recorder
    this.#writers = Array.from({ length: WRITERS }, (_, index) => this.#run(index, random.split(`writer ${index}`)))
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#writers)
  }

  async #run(writer: number, random: SeededRandom): Promise<void> {
    const live: ZyndAgent[] = []
    const gone: ZyndAgent[] = []
    // Half of the choices take one of the latest entities, so that writes of one entity meet in one fault.
    const take = (from: ZyndAgent[]): ZyndAgent | undefined =>
      from.splice(-1 - random.below(random.next() < 0.5 ? 2 : from.length), 1)[0]
    for (let step = 0; !this.#isStopped; step++) {
      const node = pick(random, this.#nodes)
      const draw = random.next()
      const agent = draw < 0.4 && live.length < LIVE_MAX ? undefined : take(live)
      if (agent === undefined) {
        const next = (random.next() < 0.4 ? take(gone) : undefined) ?? new ZyndAgent(`writer-${writer}-${step}`)
        const isRefused = (await this.#write(node, next, 'register')) === 'refused'
        ;(isRefused ? gone : live).push(next)
      } else if (draw < 0.72) {
        await this.#write(node, agent, 'update', pick<Field>(random, ['summary', 'category']))
        live.push(agent)
      } else {
        const isRefused = (await this.#write(node, agent, 'deregister')) === 'refused'
        ;(isRefused ? live : gone).push(agent)
      }
      await pause(PAUSE_MS)
    }
  }

  async #write(node: Node, agent: ZyndAgent, action: Write['action'], field?: Field): Promise<Write['outcome']> {
    const number = ++this.#writes
    const text = textOf(number)
    const body =
      action === 'register'
        ? { ...nativeProfile(agent), name: text, summary: text, category: text }
        : { entity_id: agent.id, ...(field === undefined ? {} : { [field]: text }) }
    const about = { number, action, id: agent.id, node: node.name, ...(field === undefined ? {} : { field }) }
    const startMs = nowMs()
    const answer = await send(node, agent, action, body)
    this.#recorder.add({ type: 'write', ...about, startMs, endMs: nowMs(), ...answer })
    return answer.outcome
  }
}
