/** Real runtimes with alerts, on a manual clock and the mesh in memory. All times but the tick are the defaults. */
import assert from 'node:assert/strict'
import type { Session } from '@rollcall/core'
import { type CallsPort, rowsOf } from '@rollcall/module'
import type { GoodbyeReason, JsonObject } from '@rollcall/protocol'
import { Agent } from '../../../registry/runtime/test/support/agent.ts'
import { TestCluster, type TestNode } from '../../../registry/runtime/test/support/cluster.ts'
import { Developer } from '../../../registry/runtime/test/support/developer.ts'
import { Service, secretKey } from '../../../registry/runtime/test/support/service.ts'
import { AlertService } from '../src/alert-service.ts'
import { alerts } from '../src/index.ts'
import type { PostAnswer, PostRequest, ReceiverSettings } from '../src/init.ts'

const CONTEXT = { requestId: 'r', address: '127.0.0.1' }

export const receiver = (name: string, more: Partial<ReceiverSettings> = {}): ReceiverSettings => ({
  name,
  url: `http://${name}.invalid/secret-path`,
  format: 'webhook',
  secret: '',
  teams: [],
  labels: [],
  types: [],
  ...more,
})

export interface Sent extends PostRequest {
  readonly to: string
  readonly node: TestNode
  readonly atMs: number
  isAccepted: boolean
}

export interface SentEvent {
  readonly id: string
  readonly type: string
  readonly name: string
  readonly reason?: string
}

export const eventsOf = ({ body }: Sent): SentEvent[] => JSON.parse(body).data.events

export class World {
  readonly cluster: TestCluster
  readonly sent: Sent[] = []
  /** Returns the answer of a receiver; undefined makes it hang. */
  answer: (sent: Sent) => PostAnswer | undefined = () => ({ status: 204 })
  downAfterMs = 30_000
  /** Plays the module `calls` of a node. */
  callsAt = (_: TestNode): CallsPort | undefined => undefined
  readonly receivers = new Map<TestNode, readonly ReceiverSettings[]>()
  readonly #running = new Map<TestNode, AlertService>()
  readonly #beating = new Map<Agent, { readonly node: TestNode; readonly session: Session }>()
  #agents = 0

  constructor(size: number, receivers: readonly ReceiverSettings[]) {
    this.cluster = new TestCluster(size, { tickMs: 1_000, url: 'http://registry.invalid' })
    for (const node of this.cluster.nodes) this.receivers.set(node, receivers)
  }

  static async start(size = 3, receivers = [receiver('ops')]): Promise<World> {
    const world = new World(size, receivers)
    await world.startAll(10)
    return world
  }

  /** Returns the node with this place in the order of turns. */
  node(turn: number): TestNode {
    return [...this.cluster.nodes].sort((a, b) => (a.id < b.id ? -1 : 1))[turn] ?? assert.fail(`no node ${turn}`)
  }

  alerts(turn: number): AlertService {
    return this.#running.get(this.node(turn)) ?? assert.fail(`node ${turn} runs no alerts`)
  }

  get nowMs(): number {
    return this.cluster.clock.wallMs()
  }

  /** Starts the nodes that are down, and waits, by default until agents have had their time to return. */
  async startAll(seconds = 55): Promise<void> {
    for (const node of this.cluster.nodes) if (node.runtime === undefined) await this.startNode(node)
    await this.pass(seconds)
  }

  async startNode(node: TestNode): Promise<void> {
    await this.cluster.until(node.start())
    const { runtime, mesh, store, metrics, clock } = node
    const receivers = this.receivers.get(node) ?? []
    if (receivers.length === 0 || runtime === undefined || mesh === undefined) return
    const isAlive = (): boolean => node.runtime === runtime
    const note = (message: string, fields: unknown): void => void node.warned.push(message + JSON.stringify(fields))
    const service = new AlertService({
      config: {
        node: { name: node.id },
        http: { dashboardUrl: '' },
        alerts: { downAfterSeconds: this.downAfterMs / 1_000, upAfterSeconds: 30 },
      },
      receivers,
      ports: { calls: this.callsAt(node) },
      registry: runtime.registry,
      peers: {
        connected: () => mesh.connectedPeers(),
        request: (peer, ...rest) => mesh.request(peer, alerts.requestProtocol, ...rest),
      },
      rows: rowsOf(store, alerts.name),
      metrics,
      random: this.cluster.random.split(`alerts ${node.id} ${this.nowMs}`),
      log: { debug: () => undefined, info: note, warn: note, error: note },
      clock: {
        wallMs: () => clock.wallMs(),
        monotonicMs: () => clock.monotonicMs(),
        schedule: (delayMs, fn) => clock.schedule(delayMs, () => isAlive() && fn()),
      },
      post: (request) => this.#post(node, request),
    })
    const answer = mesh.answer.bind(mesh)
    mesh.answer = async (protocol, body, from) =>
      protocol === alerts.requestProtocol
        ? { ok: true, body: service.answer(body, from) }
        : answer(protocol, body, from)
    await this.cluster.until(service.start())
    this.#running.set(node, service)
  }

  /** Ends a node like kill -9. Its agents send no more heartbeats until they `connect` again. */
  async crash(node: TestNode): Promise<void> {
    for (const [agent, at] of this.#beating) if (at.node === node) this.#beating.delete(agent)
    this.#running.delete(node)
    await node.crash()
  }

  /** Ends a node after it has stored everything. */
  async stop(node: TestNode): Promise<void> {
    await this.cluster.until(node.runtime?.stop() ?? Promise.resolve())
    node.store.disk.sync()
    await this.crash(node)
  }

  /** Lets time pass, with a heartbeat of each connected agent at least every 30 s. */
  async pass(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left -= 30) {
      await this.cluster.pass(1_000 * Math.min(30, left) - 10)
      for (const [agent, { node, session }] of this.#beating) void node.send(agent, session)
      await this.cluster.pass(10)
    }
  }

  async agent(name: string, node: TestNode, fields: (agent: Agent) => JsonObject = () => ({})): Promise<Agent> {
    const agent = new Agent(++this.#agents)
    await node.register(agent, { name, ...fields(agent) })
    await this.connect(agent, node)
    return agent
  }

  async connect(agent: Agent, node: TestNode): Promise<void> {
    const session = node.session(agent)
    await this.cluster.pass(1)
    assert.equal(await node.beat(agent, session), 'accepted')
    this.#beating.set(agent, { node, session })
  }

  kill(agent: Agent): void {
    this.#beating.get(agent)?.session.close()
    this.#beating.delete(agent)
  }

  async goodbye(agent: Agent, reason: GoodbyeReason = 'stopped'): Promise<void> {
    const { node, session } = this.#beating.get(agent) ?? assert.fail('not connected')
    await this.cluster.pass(1)
    const beat = agent.beat(node.id, node.nowMs(), 'inactive', reason)
    await this.cluster.until(node.registry.heartbeats.receive(agent.id, beat, { ...CONTEXT, session }))
    this.kill(agent)
  }

  /** Creates a service of a new team with this handle. */
  async service(handle: string, name: string): Promise<Service> {
    const [owner, { registry }] = [new Developer(++this.#agents), this.node(0)]
    const service = new Service(owner, name)
    const registration = owner.registration(this.nowMs, { name: handle, handle })
    const results = [
      await this.cluster.until(registry.developers.apply(owner.id, registration, CONTEXT)),
      await this.cluster.until(registry.services.apply(service.creation(this.nowMs, secretKey(1)), CONTEXT)),
    ]
    for (const result of results) assert.ok(result.ok, JSON.stringify(result))
    await this.pass(1)
    return service
  }

  instance(service: Service, node: TestNode, fields: JsonObject = {}): Promise<Agent> {
    return this.agent(service.name, node, (agent) => ({ ...service.proofOf(agent, secretKey(1)), ...fields }))
  }

  /** Returns and forgets the messages that a webhook has accepted, each as the types and names of its events. */
  take(to = 'ops'): string[] {
    const taken = this.sent.filter((sent) => sent.to === to && sent.isAccepted)
    for (const sent of taken) this.sent.splice(this.sent.indexOf(sent), 1)
    return taken.map((sent) =>
      eventsOf(sent)
        .map(({ type, name }) => `${type} ${name}`)
        .sort()
        .join(', '),
    )
  }

  #post(node: TestNode, request: PostRequest): Promise<PostAnswer> {
    const to = new URL(request.url).hostname.replace('.invalid', '')
    const sent = { ...request, to, node, atMs: this.nowMs, isAccepted: false }
    this.sent.push(sent)
    const answer = this.answer(sent)
    sent.isAccepted = answer !== undefined && 'status' in answer && answer.status < 300
    return new Promise((resolve) => {
      if (answer !== undefined) resolve(answer)
      request.signal.addEventListener('abort', () => resolve({ error: 'aborted' }))
    })
  }
}
