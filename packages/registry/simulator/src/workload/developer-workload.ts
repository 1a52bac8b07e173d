/** Random actions of a developer: registers, claims handles, binds names, releases both, deregisters. */
import type { EntityId, Operation } from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { pick, waitMs } from '../random.ts'
import type { World } from '../world/world.ts'
import type { Developer } from './developer.ts'
import { type SubmitOutcome, submitAndRecord } from './submit.ts'

/** Small set, so that both sides of a partition often claim the same handle. */
export const HANDLES: readonly string[] = ['acme-labs', 'globex', 'initech']
export const NAMES: readonly string[] = ['helper', 'oracle']

const ACTION_WEIGHTS = { register: 3, update: 2, claim: 5, release: 2, bind: 6, releaseName: 2, deregister: 1 } as const
type Action = keyof typeof ACTION_WEIGHTS
const DRAW: readonly Action[] = Object.entries(ACTION_WEIGHTS).flatMap(([action, weight]) =>
  Array<Action>(weight).fill(action as Action),
)

export class DeveloperWorkload {
  readonly developer: Developer
  readonly #world: World
  readonly #random: SeededRandom
  /** Its entities. */
  readonly #entities: readonly EntityId[]
  #isFinished = false

  constructor(world: World, init: { readonly developer: Developer; readonly entities: readonly EntityId[] }) {
    this.#world = world
    this.developer = init.developer
    this.#entities = init.entities
    this.#random = world.random.split(`career ${init.developer.name}`)
    world.trace.name(init.developer.id, init.developer.name)
  }

  begin(): void {
    this.#next()
  }

  faultsEnded(): void {
    this.#isFinished = true
  }

  #next(): void {
    this.#world.after(waitMs(this.#random, 6 * this.#world.settings.intervalMs), () => void this.#act())
  }

  async #act(): Promise<void> {
    if (this.#isFinished) return
    const what = this.#drawOperation()
    if (what !== undefined) await this.#submit(what.id, what.operation)
    this.#next()
  }

  #drawOperation(): { readonly id: EntityId; readonly operation: Operation } | undefined {
    const { developer } = this
    const trueMs = this.#world.trueMs()
    const handle = pick(this.#random, HANDLES)
    const name = pick(this.#random, NAMES)
    const action = pick(this.#random, DRAW)
    const own = (operation: Operation) => ({ id: developer.id, operation })
    if (action === 'register') return own(developer.registration(trueMs))
    if (action === 'update') return own(developer.update(trueMs, `git-${this.#random.below(100)}`))
    if (action === 'claim') return own(developer.claim(trueMs, handle))
    if (action === 'release') return own(developer.release(trueMs, handle))
    if (action === 'deregister') return own(developer.deregistration(trueMs))
    if (this.#entities.length === 0) return undefined
    const id = pick(this.#random, this.#entities)
    // An empty handle selects the developer's own handle.
    if (action === 'bind')
      return { id, operation: developer.bind(trueMs, { id, name, handle: pick(this.#random, ['', handle]) }) }
    return { id, operation: developer.releaseName(trueMs, { id, name, handle }) }
  }

  /** Submits an operation and retries it on another node after a timeout, as a client library does. */
  async #submit(id: EntityId, operation: Operation, triesLeft = 1): Promise<SubmitOutcome> {
    const up = this.#world.nodes.filter((node) => node.isUp)
    const node = pick(this.#random, up.length > 0 ? up : this.#world.nodes)
    const outcome = await submitAndRecord(this.#world, { node, id, operation, name: this.#nameOf(id) })
    return outcome === 'unknown' && triesLeft > 0 ? this.#submit(id, operation, triesLeft - 1) : outcome
  }

  #nameOf(id: EntityId): string {
    return id === this.developer.id ? this.developer.name : `${this.developer.name} of ${this.#world.trace.of(id)}:`
  }
}
