/** Registers, updates and deregisters agents at all nodes in turn, and remembers what was acknowledged. */
import { setTimeout as pause } from 'node:timers/promises'
import { RollcallClient } from '@rollcall/client'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'

const PAUSE_MS = 500
const REPEAT_MS = 30_000

/** On a busy machine, a signature can outlive the short clock skew of the test, and a write can overtake the gossip of the one before. */
const isUntimely = (error): boolean => /issued_at differs by -/.test(error.message) || error.code === 'entity_not_found'

const unlessDeregistered = (error): void => {
  if (error.code !== 'entity_deregistered') throw error
}

export class SteadyWriter {
  /** Summary of each agent that is registered. */
  readonly summaries = new Map<string, string>()
  readonly failures: string[] = []
  acknowledged = 0
  readonly #urls: readonly string[]
  readonly #done: Promise<void>
  #isStopped = false

  constructor(urls: readonly string[]) {
    this.#urls = urls
    this.#done = this.#run()
  }

  stop(): Promise<void> {
    this.#isStopped = true
    return this.#done
  }

  async #run(): Promise<void> {
    for (let number = 0; !this.#isStopped; number++) {
      await this.#life(number).catch((error) => this.failures.push(`written-${number}: ${error}`))
    }
  }

  /** Each write of an agent goes to another node first, so nodes of both versions change the same record. */
  async #life(number: number): Promise<void> {
    const { id, name, signer } = new ZyndAgent(`written-${number}`)
    const write = async (
      step: number,
      summary: string | undefined,
      send: (client: RollcallClient) => Promise<unknown>,
      repeat = send,
    ) => {
      const first = (number + step) % this.#urls.length
      const registries = [...this.#urls.slice(first), ...this.#urls.slice(0, first)]
      const client = new RollcallClient({ registries, signer })
      const endMs = Date.now() + REPEAT_MS
      // An earlier node may have applied the write and answered too late, which `repeat` must allow for.
      const again = async (error): Promise<unknown> => {
        if (!isUntimely(error) || Date.now() > endMs) throw error
        await pause(PAUSE_MS)
        return repeat(client).catch(again)
      }
      await send(client).catch(again)
      this.acknowledged++
      if (summary === undefined) this.summaries.delete(id)
      else this.summaries.set(id, summary)
      await pause(PAUSE_MS)
    }
    const fields = { name, entity_url: 'http://127.0.0.1:5000', summary: 'first' }
    await write(
      0,
      'first',
      (client) => client.register(fields),
      (client) => client.ensure(fields),
    )
    if (number % 4 > 0) await write(1, 'second', (client) => client.update(id, { summary: 'second' }))
    const deregister = (client: RollcallClient) => client.deregister(id)
    if (number % 4 > 2) await write(2, undefined, deregister, (client) => deregister(client).catch(unlessDeregistered))
  }
}
