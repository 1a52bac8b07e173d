import type { Clock, ClusterView, EntityView, Log, Metrics, Registry, RegistryState, Session } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import {
  type BeatOutcome,
  type JsonObject,
  type MemberSigner,
  type NodeId,
  nodeIdOf,
  type Status,
} from '@rollcall/protocol'
import {
  type ClockView,
  CountingMetrics,
  inlineVerifier,
  ManualClock,
  type MemoryMesh,
  MemoryMeshNetwork,
  MemoryStore,
  SeededRandom,
  testClusterSigner,
  testMember,
} from '@rollcall/testkit'
import { createRuntime, type Runtime, type RuntimeSettings, type SavedIndex } from '../../src/index.ts'
import type { Agent } from './agent.ts'

export const SETTINGS: RuntimeSettings = {
  name: 'node',
  url: '',
  mode: 'full',
  registryHost: 'rollcall',
  version: 'test',
  joins: false,
  intervalMs: 30_000,
  thresholdMs: 300_000,
  skewMs: 60_000,
  retentionMs: 86_400_000,
  forgetMs: 604_800_000,
  suspectMs: 15_000,
  tickMs: 250,
  zyndSignatures: true,
  expireUnusedMs: 86_400_000,
  entitiesMax: 1_000_000,
  entitiesPerDeveloperMax: 1_000_000,
  batchWindowMs: 50,
  gossipBytesMax: 65_536,
  syncIntervalMs: 30_000,
  statusIntervalMs: 5_000,
  flushIntervalMs: 30_000,
  filterIntervalMs: 300_000,
  filterFalsePositiveRate: 0.01,
  auditLinksMax: 1_000_000,
  inboxMax: 10_000,
  answerTimeoutMs: 10_000,
  askTimeoutMs: 300,
}

/** Shorter times with the same relations. */
export const FAST: Partial<RuntimeSettings> = {
  intervalMs: 1_000,
  thresholdMs: 10_000,
  skewMs: 2_000,
  retentionMs: 8_192,
  suspectMs: 3_000,
  statusIntervalMs: 1_000,
  syncIntervalMs: 2_000,
  flushIntervalMs: 2_000,
}

const silent: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: (message, fields) => {
    // Tests with injected failures expect these.
    if (message.startsWith('store write failed') || message.startsWith('engine step failed')) return
    throw new Error(`${message} ${String(fields?.error ?? JSON.stringify(fields))}`)
  },
}

/** Clock of one process. Its timers never fire after `kill`. */
class ProcessClock implements Clock {
  readonly #machine: Clock
  readonly #onTimer: () => void
  #alive = true

  /** `onTimer` is called before each timer of this process. */
  constructor(machine: Clock, onTimer: () => void) {
    this.#machine = machine
    this.#onTimer = onTimer
  }

  wallMs(): number {
    return this.#machine.wallMs()
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs()
  }

  schedule(delayMs: number, fn: () => void): () => void {
    return this.#machine.schedule(delayMs, () => {
      if (!this.#alive) return
      this.#onTimer()
      fn()
    })
  }

  kill(): void {
    this.#alive = false
  }
}

/** Node of a test cluster: the real runtime with store and mesh in memory. */
export class TestNode {
  readonly id: NodeId
  readonly clock: ClockView
  #process: ProcessClock | undefined
  readonly metrics: CountingMetrics = new CountingMetrics()
  store: MemoryStore = new MemoryStore()
  /** Errors that the runtime passed to `onFault`. */
  readonly faults: unknown[] = []
  savedIndex: SavedIndex | undefined
  mesh: MemoryMesh | undefined
  runtime: Runtime | undefined
  /** Differences from the settings of the cluster. Take effect at the next start. */
  settings: Partial<RuntimeSettings> = {}
  /** Maximum number of signatures verified between two timers. */
  verifiedAtOnce = 0
  readonly #cluster: TestCluster
  readonly #index: number
  #verified = 0

  /** Texts of the log lines of level info, with the entities that they name. */
  readonly logged: (readonly [string, unknown])[] = []

  /** Texts of the log lines of level warn. */
  readonly warned: string[] = []
  /** Nodes to dial. Default: all others. */
  join: readonly TestNode[] | undefined

  /** Stands for the file of `rollcall node trust-data`. */
  isTrusted = false

  constructor(cluster: TestCluster, index: number) {
    this.#cluster = cluster
    this.#index = index
    this.id = nodeIdOf(this.#signer().publicKey)
    this.clock = cluster.clock.view(0)
  }

  get registry(): Registry {
    if (this.runtime === undefined) throw new Error('this node is down')
    return this.runtime.registry
  }

  nowMs(): number {
    return this.clock.wallMs()
  }

  async start({ buildsIndex = true }: { readonly buildsIndex?: boolean } = {}): Promise<void> {
    const join = (this.join ?? this.#cluster.nodes)
      .filter(({ id }) => id !== this.id)
      .map((node) => `/memory/${node.id}`)
    this.mesh = this.#cluster.network.createMesh({
      nodeId: this.id,
      certificate: this.#signer().certificate,
      join,
      metrics: this.metrics,
    })
    this.#process = new ProcessClock(this.clock, () => {
      this.#verified = 0
    })
    await this.store.open()
    this.runtime = await createRuntime({
      settings: { ...this.#cluster.settings, joins: join.length > 0, name: `node-${this.#index}`, ...this.settings },
      store: this.store,
      mesh: this.mesh,
      clock: this.#process,
      random: this.#cluster.random.split(`node ${this.#index}`),
      signer: this.#signer(),
      clusterKey: testClusterSigner.publicKey,
      verifier: {
        verify: (...check) => {
          this.#verified++
          this.verifiedAtOnce = Math.max(this.verifiedAtOnce, this.#verified)
          return inlineVerifier.verify(...check)
        },
      },
      ...(this.savedIndex === undefined ? {} : { savedIndex: this.savedIndex }),
      log: {
        ...silent,
        warn: (message) => this.warned.push(message),
        info: (message, fields) => this.logged.push([message, fields?.entityName]),
      },
      metrics: this.metrics as Metrics,
      takeTrust: () => {
        const { isTrusted } = this
        this.isTrusted = false
        return isTrusted
      },
      onFault: (error) => this.faults.push(error),
    })
    await this.runtime.start()
    if (buildsIndex) await this.runtime.buildIndex()
  }

  /** Stops like a process after SIGKILL: nothing is flushed, and unsynced writes are lost. */
  async crash(): Promise<void> {
    this.#process?.kill()
    this.store.crash()
    await this.mesh?.stop()
    this.runtime = undefined
    this.store = new MemoryStore({ disk: this.store.disk })
  }

  /** Stops cleanly. `start` continues with the same disk. */
  async stop(): Promise<void> {
    await this.#cluster.until(this.runtime?.stop() ?? Promise.resolve())
    await this.crash()
  }

  get state(): RegistryState {
    if (this.runtime === undefined) throw new Error('this node is down')
    return this.runtime.inside.state
  }

  get isReady(): boolean {
    return this.registry.cluster.readiness().ready
  }

  /** Makes the next step that renews a lease throw midway. */
  breakStep(): void {
    if (this.runtime === undefined) throw new Error('this node is down')
    this.runtime.inside.state.leases.set = () => {
      throw new Error('injected fault')
    }
  }

  failWrites(fails: boolean): void {
    this.store.disk.failsWrites = fails
  }

  async view(agent: Agent): Promise<EntityView | undefined> {
    const view = await this.registry.entities.get(agent.id, 'local')
    return view.ok ? view.value : undefined
  }

  async status(agent: Agent): Promise<Status | undefined> {
    return (await this.view(agent))?.status
  }

  session(agent: Agent): Session {
    return this.registry.heartbeats.openSession({
      kind: 'native',
      entities: [agent.id],
      onRevoked: () => undefined,
      onMoved: () => undefined,
    })
  }

  async register(agent: Agent, fields: JsonObject = {}): Promise<void> {
    const result = await this.#cluster.until(
      this.registry.entities.register(agent.registration(this.nowMs(), fields), {
        requestId: 'r',
        address: '127.0.0.1',
      }),
    )
    if (!result.ok) throw new Error(result.message)
  }

  async update(agent: Agent, fields: JsonObject): Promise<void> {
    const operation = agent.update(this.nowMs(), fields)
    const result = await this.#cluster.until(
      this.registry.entities.update(agent.id, operation, { requestId: 'u', address: '127.0.0.1' }),
    )
    if (!result.ok) throw new Error(result.message)
  }

  async deregister(agent: Agent): Promise<void> {
    const operation = agent.deregistration(this.nowMs())
    const result = await this.#cluster.until(
      this.registry.entities.deregister(agent.id, operation, { requestId: 'd', address: '127.0.0.1' }),
    )
    if (!result.ok) throw new Error(result.message)
  }

  beat(agent: Agent, session?: Session): Promise<BeatOutcome> {
    return this.#cluster.until(this.send(agent, session))
  }

  /** Sends a heartbeat. The answer needs time to pass. */
  async send(agent: Agent, session: Session = this.session(agent)): Promise<BeatOutcome> {
    const beat = agent.beat(this.id, this.nowMs())
    const source = { requestId: 'b', address: '127.0.0.1', session }
    return (await this.registry.heartbeats.receive(agent.id, beat, source)).outcome
  }

  cluster(): ClusterView {
    return this.registry.cluster.view()
  }

  /** Returns the ids that a search for `text` finds. */
  async found(text: string, status: Status | 'any' = 'active'): Promise<string[]> {
    const answer = await this.registry.search.query({ text, status, limit: 100, offset: 0 })
    if (!answer.ok) throw new Error(answer.message)
    return answer.value.hits.map((hit) => hit.entity.id)
  }

  #signer(): MemberSigner {
    return testMember(nativeSigner(new Uint8Array(32).fill(this.#index + 1)))
  }
}

/** Cluster with a manual clock and seeded randomness. */
export class TestCluster {
  readonly clock: ManualClock = new ManualClock()
  readonly random: SeededRandom
  readonly network: MemoryMeshNetwork
  readonly settings: RuntimeSettings
  readonly nodes: TestNode[] = []

  constructor(size: number, overrides: Partial<RuntimeSettings> = {}, seed = 1) {
    this.random = new SeededRandom(seed)
    this.settings = { ...SETTINGS, ...overrides }
    this.network = new MemoryMeshNetwork({ clock: this.clock, random: this.random.split('network') })
    for (let i = 0; i < size; i++) this.nodes.push(new TestNode(this, i))
  }

  node(index: number): TestNode {
    const node = this.nodes[index]
    if (node === undefined) throw new Error(`no node ${index}`)
    return node
  }

  /** Starts all nodes and waits until they are connected. */
  async start(): Promise<void> {
    for (const node of this.nodes) await this.until(node.start())
    await this.pass(10_000)
  }

  pass(ms: number): Promise<void> {
    return this.clock.advanceAsync(ms)
  }

  /** Advances time until `promise` settles. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let settled = false
    void Promise.allSettled([promise]).then(() => {
      settled = true
    })
    for (let i = 0; i < 20_000 && !settled; i++) await this.pass(1)
    return promise
  }

  async stop(): Promise<void> {
    for (const node of this.nodes) {
      if (node.runtime !== undefined) await this.until(node.runtime.stop())
      await node.store.close()
    }
  }
}

/** Runs `work` with a started cluster, then stops it. */
export const withCluster = async (
  size: number,
  work: (cluster: TestCluster) => Promise<void>,
  overrides: Partial<RuntimeSettings> = {},
): Promise<void> => {
  const cluster = new TestCluster(size, overrides)
  await cluster.start()
  try {
    await work(cluster)
  } finally {
    await cluster.stop()
  }
}
