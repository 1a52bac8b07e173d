/** State shared by the faults: the nodes, all agents, and the events of the nodes. */

import { Agent } from './agent.ts'
import type { Compose } from './compose.ts'
import { Feeds } from './feeds.ts'
import { NODES, type NodeName } from './nodes.ts'
import { clusterOf, digestOf, readiness, until } from './view.ts'

const SETTLE_MS = 60_000
/** Maximum backoff of the client. */
const ACCEPTED_MS = 60_000
/** Zynd's timestamps have whole seconds, so more frequent beats would be duplicates. */
const PINNED_INTERVAL_MS = 1_000

export class World {
  readonly compose: Compose
  readonly feeds: Feeds = new Feeds()
  readonly #agents: Agent[] = []

  constructor(compose: Compose) {
    this.compose = compose
  }

  /** Call it once the nodes are open, because a closed node ends an event stream for good. */
  followEvents(): void {
    for (const node of NODES) this.feeds.follow(node, this.compose.url(node))
  }

  get agents(): readonly Agent[] {
    return this.#agents
  }

  /** Returns the URLs of all nodes, starting with this one. */
  urlsFrom(node: NodeName): string[] {
    const start = NODES.indexOf(node)
    return [...NODES.slice(start), ...NODES.slice(0, start)].map((name) => this.compose.url(name))
  }

  /** Registers a new agent on this node. */
  async register(name: string, node: NodeName): Promise<Agent> {
    const agent = await Agent.register(name, this.compose.url(node))
    this.#agents.push(agent)
    return agent
  }

  /** Registers `count` agents on this node and starts their beats with the SDK. */
  async startAgents(name: string, count: number, node: NodeName): Promise<Agent[]> {
    const agents: Agent[] = []
    for (let number = 0; number < count; number++) agents.push(await this.register(`${name} ${number}`, node))
    for (const agent of agents) agent.beat(this.urlsFrom(node))
    return agents
  }

  /** Registers `count` agents on this node and starts their beats in Zynd's form, without failover. */
  async startWithoutFailover(name: string, count: number, node: NodeName): Promise<Agent[]> {
    const agents: Agent[] = []
    for (let number = 0; number < count; number++) agents.push(await this.register(`${name} ${number}`, node))
    for (const agent of agents) agent.beatOnlyAt(this.compose.url(node), PINNED_INTERVAL_MS)
    return agents
  }

  /** Waits until these nodes are ready. */
  async ready(nodes: readonly NodeName[], withinMs: number = SETTLE_MS): Promise<void> {
    await until(withinMs, async () => {
      for (const node of nodes) {
        const answer = await readiness(this.compose.url(node))
        if (answer !== true) return `${node}: ${answer}`
      }
      return true
    })
  }

  /** Waits until a node has accepted a beat of every beating agent. */
  async allAccepted(): Promise<void> {
    await until(ACCEPTED_MS, async () => {
      const missing = this.#agents.filter((agent) => agent.isBeating && !agent.isAccepted)
      return missing.length === 0 || `no accepted beat: ${missing.map(({ name }) => name).join(', ')}`
    })
  }

  /** Waits until the nodes have equal digests. Resolves with the elapsed milliseconds. */
  equal(withinMs: number): Promise<number> {
    return until(withinMs, async () => {
      const digests = await Promise.all(NODES.map((node) => digestOf(this.compose.url(node))))
      return new Set(digests).size === 1 || `digests ${digests.map((digest) => digest.slice(0, 6)).join(', ')}`
    })
  }

  /** Waits until every node reports convergence. Resolves with the elapsed milliseconds. */
  converged(withinMs: number): Promise<number> {
    return until(withinMs, async () => {
      for (const node of NODES) {
        const { converged, reasons } = await clusterOf(this.compose.url(node))
        if (!converged) return `${node}: ${reasons.join('; ')}`
      }
      return true
    })
  }

  /** Waits until every node shows all acknowledged writes. Resolves with the elapsed milliseconds. */
  correct(withinMs: number): Promise<number> {
    return until(withinMs, async () => {
      const found = (await Promise.all(NODES.map((node) => this.#contradictionsAt(node)))).flat()
      return found.length === 0 || `${found.length} contradictions: ${found.slice(0, 5).join('; ')}`
    })
  }

  /** Waits until the cluster is in a correct state. */
  async settled(): Promise<void> {
    await this.allAccepted()
    await this.converged(SETTLE_MS)
    await this.correct(SETTLE_MS)
  }

  /** Stops all agents that can send a goodbye, which makes them inactive. */
  async retire(): Promise<void> {
    await this.allAccepted()
    await Promise.all(this.#agents.filter(({ hasNoFailover }) => !hasNoFailover).map((agent) => agent.stop()))
  }

  /** Stops all agents and event streams. */
  async stop(): Promise<void> {
    await Promise.all([this.feeds.stop(), ...this.#agents.map((agent) => agent.stop())])
  }

  async #contradictionsAt(node: NodeName): Promise<string[]> {
    const found: string[] = []
    for (const agent of this.#agents) {
      const contradiction = await agent.contradiction(this.compose.url(node))
      if (contradiction !== undefined) found.push(`${node}: ${contradiction}`)
    }
    return found
  }
}
