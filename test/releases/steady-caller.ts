import assert from 'node:assert/strict'
import { pause, systemClock } from '@rollcall/client'
import { until } from '../e2e/support/wait.ts'

const PAUSE_MS = 100
/** What a caller may hear while a node, and perhaps the tunnel of the watcher, moves. */
const WHILE_RESTARTING = /^(?:agent_offline|call_interrupted|node_not_ready|fetch failed|terminated)$/

/** Calls one tool through each node in turn, for as long as an upgrade lasts. */
export class SteadyCaller {
  readonly #answered = new Set<string>()
  readonly #wrong: string[] = []
  readonly #names: readonly string[]
  readonly #running: Promise<void>
  #isEnded = false

  constructor(nodes: readonly { name: string; url: string }[], token: string, id: string) {
    this.#names = nodes.map(({ name }) => name)
    const request = {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ id }),
    }
    const run = async (): Promise<void> => {
      for (let turn = 0; !this.#isEnded; turn++) {
        const { name, url } = nodes[turn % nodes.length]
        const answer = await fetch(`${url}/v1/calls`, request)
          .then((response) => response.json())
          .catch(({ message }) => ({ error: message }))
        if (answer.result?.content?.length === 0) this.#answered.add(name)
        else if (!WHILE_RESTARTING.test(answer.error)) this.#wrong.push(`${name}: ${JSON.stringify(answer)}`)
        await pause(systemClock, PAUSE_MS)
      }
    }
    this.#running = run()
  }

  /** Waits until each node has passed another call. */
  async assertAnswered(): Promise<void> {
    this.#answered.clear()
    await until(60_000, 'a call through each node', async () => this.#names.every((name) => this.#answered.has(name)))
  }

  end(): Promise<void> {
    this.#isEnded = true
    return this.#running
  }

  async stop(): Promise<void> {
    await this.end()
    assert.deepEqual(this.#wrong, [])
  }
}
