/** Random actions of an agent: registers, starts, stops, moves, runs twice, updates, deregisters. */
import type { EntityId } from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { pick, waitMs } from '../random.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { SimEntity, World } from '../world/world.ts'
import type { Agent } from './agent.ts'
import { Instance } from './instance.ts'
import { Owner } from './owner.ts'

const ACTION_WEIGHTS = {
  come: 4,
  silent: 3,
  goodbye: 2,
  roam: 4,
  double: 2,
  update: 3,
  deregister: 2,
  clock: 1,
} as const
type Action = keyof typeof ACTION_WEIGHTS

const DRAW: readonly Action[] = Object.entries(ACTION_WEIGHTS).flatMap(([action, weight]) =>
  Array<Action>(weight).fill(action as Action),
)

export class AgentWorkload implements SimEntity {
  readonly agent: Agent
  readonly owner: Owner
  readonly #world: World
  readonly #random: SeededRandom
  readonly #instances: Instance[] = []
  #copies = 0
  /** Registration status according to the last response. */
  #isRegistered = false
  #isFinished = false

  constructor(world: World, agent: Agent) {
    this.#world = world
    this.agent = agent
    this.#random = world.random.split(`life ${agent.number}`)
    this.owner = new Owner(world, agent, this.#random.split('owner'))
  }

  get id(): EntityId {
    return this.agent.id
  }

  get name(): string {
    return this.agent.name
  }

  get developerKey(): Uint8Array | undefined {
    return this.agent.developer?.publicKey
  }

  get beatForm(): Agent['beatForm'] {
    return this.agent.beatForm
  }

  get isBeating(): boolean {
    return this.running.length > 0
  }

  get running(): readonly Instance[] {
    return this.#instances.filter((instance) => instance.isRunning)
  }

  /** Registers within the first two intervals, then performs random actions. */
  begin(): void {
    const { intervalMs } = this.#world.settings
    this.#world.after(2 * intervalMs * this.#random.next(), () => void this.#step())
  }

  /** Stops all actions and leaves one instance running if `isLive`. */
  faultsEnded(isLive: boolean): void {
    this.#isFinished = true
    const [first, ...others] = this.running
    for (const other of others) other.stop()
    if (!isLive) first?.stop()
    else if (first === undefined) this.start()
  }

  start(node: SimNode = this.#pickNode()): Instance {
    const { intervalMs, thresholdMs } = this.#world.settings
    const init = {
      world: this.#world,
      agent: this.agent,
      random: this.#random.split(`copy ${++this.#copies}`),
      backoffMaxMs: Math.min(2 * intervalMs, thresholdMs / 5),
      onEnded: (why: string) => this.#trace(`instance stopped: ${why}`),
      onUnknown: () => undefined,
    }
    const instance = new Instance(init, this.#copies)
    this.#instances.push(instance)
    if (this.#instances.length > 8) this.#instances.splice(0, 4, ...this.running.slice(0, 4))
    instance.start(node)
    return instance
  }

  async #step(): Promise<void> {
    if (this.#isFinished) return
    const { intervalMs } = this.#world.settings
    if (!this.#isRegistered) await this.#register()
    else await this.#act(pick(this.#random, DRAW))
    const pauseMs = waitMs(this.#random, this.#world.plan.actionIntervals * intervalMs)
    this.#world.after(pauseMs, () => void this.#step())
  }

  async #register(): Promise<void> {
    const outcome = await this.owner.register(this.#pickNode())
    // A rejection means that the entity is already registered, by an earlier attempt with an unknown outcome.
    this.#isRegistered = outcome !== 'unknown'
    if (this.#isRegistered && !this.#isFinished && this.running.length === 0) this.start()
  }

  async #act(action: Action): Promise<void> {
    const running = this.running
    const [first] = running
    if (first === undefined && action !== 'deregister' && action !== 'update') action = 'come'
    this.#world.tally.action(action)
    this.#trace(action)
    switch (action) {
      case 'come':
        if (first === undefined) this.start()
        return
      case 'silent':
        for (const instance of running) instance.stop()
        return
      case 'goodbye':
        first?.goodbye()
        return
      case 'roam':
        first?.roam(this.#pickNode())
        return
      case 'double': {
        const other = this.start()
        const { intervalMs } = this.#world.settings
        this.#world.after(20 * intervalMs * this.#random.next(), () => {
          if (!this.#isFinished) other.stop()
        })
        return
      }
      case 'update':
        await this.owner.update(this.#pickNode())
        return
      case 'deregister': {
        const outcome = await this.owner.deregister(this.#pickNode())
        if (outcome !== 'rejected') this.#isRegistered = false
        return
      }
      case 'clock':
        this.agent.offsetMs = this.#world.plan.faults.entitySkewMs * (2 * this.#random.next() - 1)
    }
  }

  #pickNode(): SimNode {
    const up = this.#world.nodes.filter((node) => node.isUp)
    return pick(this.#random, up.length > 0 ? up : this.#world.nodes)
  }

  #trace(what: string): void {
    this.#world.trace.line('agent', this.agent.name, what)
  }
}
