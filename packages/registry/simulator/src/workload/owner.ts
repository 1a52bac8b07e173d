/** Owner of an entity. Submits operations with random content and records them in the ledger. */
import type { Operation } from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { pick } from '../random.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Agent } from './agent.ts'
import { type SubmitOutcome, submitAndRecord } from './submit.ts'
import { drawWords } from './words.ts'

export class Owner {
  readonly agent: Agent
  readonly #world: World
  readonly #random: SeededRandom

  constructor(world: World, agent: Agent, random: SeededRandom) {
    this.#world = world
    this.agent = agent
    this.#random = random
  }

  register(node: SimNode): Promise<SubmitOutcome> {
    const fields = { summary: drawWords(this.#random, 2).join(' '), tags: drawWords(this.#random, 2) }
    return this.submit(node, this.agent.registration(this.#world.trueMs(), fields))
  }

  update(node: SimNode): Promise<SubmitOutcome> {
    const fields = pick(this.#random, [
      { summary: drawWords(this.#random, 3).join(' ') },
      { tags: drawWords(this.#random, 2), category: drawWords(this.#random, 1)[0] ?? '' },
      { name: `${this.agent.name} ${drawWords(this.#random, 1)[0]}` },
    ])
    return this.submit(node, this.agent.update(this.#world.trueMs(), fields, this.#signedBy()))
  }

  deregister(node: SimNode): Promise<SubmitOutcome> {
    return this.submit(node, this.agent.deregistration(this.#world.trueMs(), this.#signedBy()))
  }

  /** Submits an operation and retries it on another node after a timeout, as a client library does. */
  async submit(node: SimNode, operation: Operation, triesLeft = 1): Promise<SubmitOutcome> {
    const outcome = await submitAndRecord(this.#world, { node, id: this.agent.id, operation, name: this.agent.name })
    if (outcome !== 'unknown' || triesLeft === 0) return outcome
    return this.submit(pick(this.#random, this.#world.nodes), operation, triesLeft - 1)
  }

  #signedBy(): Operation['by'] {
    return this.agent.developer !== undefined && this.#random.next() < 0.5 ? 'developer' : 'entity'
  }
}
