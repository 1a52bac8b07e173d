/** Scripted history: a test controls the events while all checkers of the simulator run. */
import assert from 'node:assert/strict'
import type { Session } from '@rollcall/core'
import type { Beat, BeatOutcome, EntityId, Entry, Operation, Status } from '@rollcall/protocol'
import {
  Agent,
  type AgentInit,
  ByzantinePeer,
  CHECKERS,
  type Checker,
  drawPlan,
  entryOn,
  Instance,
  NO_FAULTS,
  Owner,
  type Plan,
  type PlanOptions,
  type SimEntity,
  type SimNode,
  TraceWatcher,
  World,
} from '@rollcall/simulator'
import { SeededRandom } from '@rollcall/testkit'

export const SECOND = 1_000
export const MINUTE = 60 * SECOND

export interface SceneInit extends PlanOptions {
  readonly seed?: string
  /** Names of checkers to disable. */
  readonly without?: readonly string[]
}

type Answer = Awaited<ReturnType<Owner['submit']>>

/** Agent controlled by a test. */
export class Actor implements SimEntity {
  readonly agent: Agent
  readonly owner: Owner
  readonly #scene: Scene
  readonly #sessions = new Map<SimNode, { readonly session: Session; readonly run: number }>()
  #instance: Instance | undefined
  #copies = 0

  constructor(scene: Scene, agent: Agent) {
    this.#scene = scene
    this.agent = agent
    this.owner = new Owner(scene.world, agent, new SeededRandom(agent.name))
  }

  get id(): EntityId {
    return this.agent.id
  }

  get name(): string {
    return this.agent.name
  }

  get beatForm(): Beat['form'] {
    return this.agent.beatForm
  }

  get developerKey(): Uint8Array | undefined {
    return this.agent.developer?.publicKey
  }

  get isBeating(): boolean {
    return this.#instance?.isRunning === true
  }

  register(node: number): Promise<Answer> {
    const { world } = this.#scene
    return this.#expectOk(node, this.agent.registration(world.trueMs(), { summary: 'weather' }))
  }

  update(node: number, fields: Parameters<Agent['update']>[1], by: Operation['by'] = 'entity'): Promise<Answer> {
    return this.#expectOk(node, this.agent.update(this.#scene.world.trueMs(), fields, by))
  }

  deregister(node: number, by: Operation['by'] = 'entity'): Promise<Answer> {
    return this.#expectOk(node, this.agent.deregistration(this.#scene.world.trueMs(), by))
  }

  /** Submits an operation and asserts that it succeeds. Tests that expect a rejection call `submit`. */
  async #expectOk(node: number, operation: Operation): Promise<Answer> {
    const answer = await this.submit(node, operation)
    assert.equal(answer, 'ok', `${this.name}: ${operation.kind} on node ${node}`)
    return answer
  }

  /** Submits an operation to one node without retries. */
  submit(node: number, operation: Operation): Promise<Answer> {
    const { world } = this.#scene
    return this.#scene.answered(this.owner.submit(world.node(node), operation, 0))
  }

  /** Sends a new beat to a node, on an existing session if there is one. */
  beat(node: number, status: Status = 'active'): Promise<BeatOutcome | 'lost'> {
    const { world } = this.#scene
    return this.sendBeat(
      node,
      this.agent.beat({ node: world.node(node).id, nonce: 'bm9uY2U=' }, world.trueMs(), status),
    )
  }

  /** Sends a given beat, which may be old or signed for another node. */
  async sendBeat(node: number, beat: Beat): Promise<BeatOutcome | 'lost'> {
    const { world } = this.#scene
    const at = world.node(node)
    const source = { requestId: 'beat', address: `10.0.0.${node}`, session: this.#session(at) }
    const counts = world.ledger.beatsOf(at)
    const answer = await world.until(
      at.call((registry) => {
        counts.received++
        return registry.heartbeats.receive(this.id, beat, source)
      }),
    )
    if (typeof answer === 'symbol') return 'lost'
    counts.answered++
    if (answer.outcome !== 'accepted') return answer.outcome
    world.ledger.accepted(this.id, at, beat)
    world.notify('beatAccepted', (watcher) => watcher.beatAccepted?.(at, this.id, beat.status))
    return answer.outcome
  }

  /** Starts an instance that sends periodic beats to this node, or moves the running instance there. */
  startBeating(node: number): void {
    const { world } = this.#scene
    this.#instance ??= new Instance(
      {
        world,
        agent: this.agent,
        random: new SeededRandom(`${this.name} ${++this.#copies}`),
        backoffMaxMs: MINUTE,
        onEnded: () => undefined,
        onUnknown: () => undefined,
      },
      this.#copies,
    )
    if (this.#instance.isRunning) this.#instance.roam(world.node(node))
    else this.#instance.start(world.node(node))
  }

  stopBeating(): void {
    this.#instance?.stop()
    this.#instance = undefined
  }

  #session(node: SimNode): Session {
    const held = this.#sessions.get(node)
    if (held !== undefined && held.run === node.run) return held.session
    const registry = node.runtime?.registry
    if (registry === undefined) throw new Error(`${node.name} is down`)
    const kind = this.beatForm === 'native' ? 'native' : this.beatForm
    const nothing = (): void => undefined
    const session = registry.heartbeats.openSession({
      kind,
      entities: [],
      onRevoked: nothing,
      onMoved: nothing,
    })
    this.#sessions.set(node, { session, run: node.run })
    return session
  }
}

export class Scene {
  readonly world: World
  readonly plan: Plan
  readonly #checkers: readonly Checker[]
  #actors = 0

  private constructor(init: SceneInit) {
    const seed = init.seed ?? 'scene'
    const faults = { ...NO_FAULTS, ...init.faults }
    this.plan = drawPlan(new SeededRandom(seed), { profile: 'default', ...init, agents: 0, faults })
    const onLine =
      process.env.SCENE_TRACE === undefined ? {} : { onLine: (line: string) => process.stdout.write(`${line}\n`) }
    this.world = new World({ seed, plan: this.plan, ...onLine })
    const kinds = CHECKERS.filter(({ name }) => init.without?.includes(name) !== true)
    this.#checkers = kinds.map((kind) => kind.make(this.world))
    for (const checker of this.#checkers) this.world.watch(checker)
    if (this.world.trace.isOn) this.world.watch(new TraceWatcher(this.world.trace))
    this.world.every(SECOND, () => {
      for (const checker of this.#checkers) checker.second?.()
    })
    this.world.every(this.plan.settings.intervalMs, () => {
      for (const checker of this.#checkers) void checker.interval?.()
    })
  }

  /** Starts a cluster and waits until its nodes are connected. Nodes in `late` are not started. */
  static async begin(init: SceneInit & { readonly late?: readonly number[] }): Promise<Scene> {
    const scene = new Scene(init)
    for (const index of init.late ?? []) scene.world.node(index).isListed = false
    for (const node of scene.world.nodes) if (node.isListed) node.start()
    await scene.pass(10 * SECOND)
    return scene
  }

  actor(init: Partial<AgentInit> = {}): Actor {
    const agent = new Agent({
      keys: this.world.keys,
      number: ++this.#actors,
      type: 'agent',
      form: 'native',
      beatForm: 'native',
      offsetMs: 0,
      developer: undefined,
      ...init,
    })
    const actor = new Actor(this, agent)
    this.world.addEntity(actor)
    return actor
  }

  /** Creates an actor and registers it on a node. */
  async registered(node: number, init: Partial<AgentInit> = {}): Promise<Actor> {
    const actor = this.actor(init)
    await actor.register(node)
    return actor
  }

  /** Creates an actor, registers it on a node and starts periodic beats there. */
  async beating(node: number, init: Partial<AgentInit> = {}): Promise<Actor> {
    const actor = await this.registered(node, init)
    actor.startBeating(node)
    return actor
  }

  attacker(): ByzantinePeer {
    const attacker = new ByzantinePeer(this.world, 'x1', [])
    attacker.begin()
    return attacker
  }

  /** Waits for an answer, and until the next operation has a later time. */
  async answered<T>(answer: Promise<T>): Promise<T> {
    const received = await this.world.until(answer)
    await this.world.pass(1)
    return received
  }

  async pass(ms: number): Promise<void> {
    await this.world.pass(ms)
    assert.equal(this.world.failure, undefined)
  }

  // ── Faults ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Cuts every link between a node of the first group and one of the second. */
  cut(some: readonly number[], others: readonly number[]): void {
    for (const a of some) for (const b of others) this.world.paths.cut(this.world.node(a), this.world.node(b))
  }

  isolate(node: number): void {
    const others = this.world.nodes.map(({ index }) => index).filter((index) => index !== node)
    this.cut([node], others)
  }

  heal(): void {
    this.world.paths.heal()
  }

  crash(node: number): void {
    this.world.node(node).crash()
  }

  /** Kills the process only, as SIGKILL does: the operating system still syncs its writes. */
  kill(node: number): void {
    this.world.node(node).crash(0)
  }

  start(node: number): void {
    this.world.node(node).start()
  }

  /** Crashes a node, wipes its disk and restarts it. */
  wipe(node: number): void {
    this.crash(node)
    this.world.node(node).wipe()
    this.start(node)
  }

  /** Suspends the process until `resume`; its connections stay open. */
  pause(node: number): void {
    this.world.node(node).markImpaired('pause')
    this.world.node(node).pause()
  }

  resume(node: number): void {
    this.world.node(node).clearImpairment('pause')
    this.world.node(node).resume()
  }

  // ── State of the nodes ───────────────────────────────────────────────────────────────────────────────────────────

  entry(node: number, { id }: Actor): Entry | undefined {
    return entryOn(this.world.node(node), id)
  }

  /** Returns the status of an entity on each node: a status, `deregistered`, `unknown`, or `down` for the node. */
  statuses({ id }: Actor): string[] {
    return this.world.nodes.map((node) => {
      const { runtime } = node
      if (runtime === undefined) return 'down'
      const { state } = runtime.inside
      const entity = state.entities.get(id)
      if (entity === undefined) return entryOn(node, id) === undefined ? 'unknown' : 'deregistered'
      return entity.entry.kind === 'record' ? state.shownNow(entity) : 'deregistered'
    })
  }

  expectAll(actor: Actor, statuses: string): void {
    assert.deepEqual(
      this.statuses(actor),
      this.world.nodes.map(() => statuses),
    )
  }

  /** Advances the time and checks at intervals that all nodes show the expected status. */
  async expectSteady(actor: Actor, statuses: string, ms: number, everyMs: number = 10 * SECOND): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += everyMs) {
      await this.pass(everyMs)
      this.expectAll(actor, statuses)
    }
  }

  digests(): Set<string> {
    return new Set(this.world.nodes.flatMap(({ runtime }) => runtime?.registry.cluster.self().digest ?? []))
  }

  /** Ends all faults, waits for the recovery phase and runs the final checks. */
  async settle(): Promise<void> {
    this.heal()
    for (const node of this.world.nodes) if (node.isDown) node.start()
    for (const checker of this.#checkers) checker.faultsEnded?.()
    await this.pass(this.plan.recoveryMs)
    for (const checker of this.#checkers) await checker.settled?.()
    assert.equal(this.world.failure, undefined)
  }
}
