import type { Signer } from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { pick } from '../random.ts'
import type { World } from '../world/world.ts'
import { Agent } from './agent.ts'
import { AgentWorkload } from './agent-workload.ts'
import { Developer } from './developer.ts'
import { DeveloperWorkload } from './developer-workload.ts'
import { PolicyWorkload } from './policy-workload.ts'
import { RuleWorkload } from './rule-workload.ts'
import { TokenWorkload } from './token-workload.ts'

/** All entities and developers of a simulated world. */
export class Workload {
  readonly agents: readonly AgentWorkload[]
  readonly developers: readonly DeveloperWorkload[]
  readonly #rules: RuleWorkload | undefined
  readonly #policies: PolicyWorkload | undefined
  readonly #tokens: TokenWorkload | undefined
  readonly #random: SeededRandom

  constructor(world: World) {
    this.#random = world.random.split('workload')
    this.#rules = world.plan.hasRules ? new RuleWorkload(world) : undefined
    this.#policies = world.plan.hasRules ? new PolicyWorkload(world) : undefined
    this.#tokens = world.plan.hasTokens ? new TokenWorkload(world) : undefined
    const developers = [0, 1].map((number) => world.keys.signer(`developer ${number}`))
    this.agents = Array.from(
      { length: world.plan.agents },
      (_, i) => new AgentWorkload(world, this.#agent(world, i + 1, developers)),
    )
    for (const agent of this.agents) world.addEntity(agent)
    this.developers = developers.map((signer, i) => this.#developer(world, i, signer))
  }

  begin(): void {
    for (const agent of this.agents) agent.begin()
    for (const developer of this.developers) developer.begin()
    this.#rules?.begin()
    this.#policies?.begin()
    this.#tokens?.begin()
  }

  /** Ends all actions. About 60 % of the entities keep sending beats, the others stop. */
  faultsEnded(): void {
    for (const agent of this.agents) agent.faultsEnded(this.#random.next() < 0.6)
    for (const developer of this.developers) developer.faultsEnded()
    this.#rules?.faultsEnded()
    this.#policies?.faultsEnded()
    this.#tokens?.faultsEnded()
  }

  #developer(world: World, number: number, signer: Signer): DeveloperWorkload {
    const { entitySkewMs } = world.plan.faults
    const developer = new Developer({
      name: `d${number + 1}`,
      signer,
      form: number % 2 === 0 ? 'native' : 'zynd',
      offsetMs: (entitySkewMs / 2) * (number - 0.5),
    })
    const entities = this.agents.flatMap(({ agent }) => (agent.developer === signer ? [agent.id] : []))
    return new DeveloperWorkload(world, { developer, entities })
  }

  #agent(world: World, number: number, developers: readonly Signer[]): Agent {
    const random = this.#random
    return new Agent({
      keys: world.keys,
      number,
      type: random.next() < 0.2 ? 'service' : 'agent',
      form: random.next() < 0.7 ? 'native' : 'zynd',
      beatForm: pick(random, ['native', 'native', 'native', 'zynd', 'documented']),
      offsetMs: world.plan.faults.entitySkewMs * (2 * random.next() - 1),
      developer: random.next() < 0.3 ? pick(random, developers) : undefined,
    })
  }
}
