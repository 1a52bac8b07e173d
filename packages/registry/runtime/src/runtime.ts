/** Connects state, engine, replication, search and API of one node, and runs its timers. */

import type {
  AuditLink,
  Clock,
  Effects,
  Log,
  Mesh,
  Metrics,
  ModuleProtocol,
  Random,
  Registry,
  RegistryState,
  Store,
} from '@rollcall/core'
import { isLeftBehind } from '@rollcall/core'
import type { MemberSigner, NodeId, RelayAddress, Verifier } from '@rollcall/protocol'
import { ServiceCatalog } from './api/catalog.ts'
import { ClusterService } from './api/cluster.ts'
import { DeveloperService } from './api/developers.ts'
import { EngineClient } from './api/engine-client.ts'
import { EntityService } from './api/entities.ts'
import { EventFeed } from './api/event-feed.ts'
import { HeartbeatService } from './api/heartbeats.ts'
import { TransitionHistory } from './api/history.ts'
import { LostConnections } from './api/lost-connections.ts'
import { NameService } from './api/names.ts'
import { Observer } from './api/observer.ts'
import { PolicyService } from './api/policy.ts'
import { Readiness } from './api/readiness.ts'
import { RejectedBeats } from './api/rejected-beats.ts'
import { RuleService } from './api/rules.ts'
import { SearchService } from './api/search.ts'
import { OwnedServices } from './api/services.ts'
import { Sessions } from './api/sessions.ts'
import { Views } from './api/views.ts'
import { VitalsService } from './api/vitals.ts'
import { Directory } from './catalog/directory.ts'
import { StoredAuditChain } from './engine/audit-chain.ts'
import { ChangeLog } from './engine/change-log.ts'
import { DormantStore } from './engine/dormant-store.ts'
import { Loop } from './engine/loop.ts'
import { restoreState } from './engine/recovery.ts'
import { SignatureVerifier } from './engine/signature-verifier.ts'
import { Timers } from './engine/timers.ts'
import { ClusterHealth } from './problems/cluster-health.ts'
import { CONNECT_MS } from './replication/catch-up.ts'
import { fullNodeUrls } from './replication/full-nodes.ts'
import { Membership } from './replication/membership.ts'
import { Peers } from './replication/peers.ts'
import { TokenUse } from './replication/token-use.ts'
import { Tokenless } from './replication/tokenless.ts'
import { Filters } from './search/filters.ts'
import { Projection } from './search/projection.ts'
import type { SavedIndex } from './search/saved-index.ts'
import type { RuntimeSettings } from './settings.ts'
import { ToolRecorder } from './tools/recorder.ts'
import { UptimeRecorder } from './uptime/recorder.ts'

export interface RuntimeInit {
  readonly settings: RuntimeSettings
  /** Open store. The caller closes it after `stop`. */
  readonly store: Store
  /** Mesh that was not started. The runtime starts and stops it. */
  readonly mesh: Mesh
  readonly clock: Clock
  readonly random: Random
  /** Key and certificate of this node. */
  readonly signer: MemberSigner
  /** Public key of the cluster, which signs the certificates of its nodes (C1). */
  readonly clusterKey: Uint8Array
  readonly verifier: Verifier
  /** Keeps the search index between two runs. Without it, each start builds the index again. */
  readonly savedIndex?: SavedIndex
  /** Table by which search finds entities by meaning. All nodes of a cluster need the same one. */
  readonly wordVectors?: Uint8Array
  readonly log: Log
  readonly metrics: Metrics
  /** Answers the request of a peer to a module. Undefined becomes an empty answer. */
  readonly answerModule?: (
    protocol: ModuleProtocol,
    body: Uint8Array,
    from: NodeId,
  ) => Promise<Uint8Array> | Uint8Array | undefined
  /** Returns the address of the relay of this node, if it has one. */
  readonly relayAddress?: () => RelayAddress | undefined
  /** Returns true if a callable service runs, and no node that this one reaches has a tunnel to it. */
  readonly lacksTunnels?: () => boolean
  /** Returns true once after the operator has allowed this node to serve old data alone (S4e). */
  readonly takeTrust?: () => boolean
  /** Gets each stored link of the audit chain while `log.audit` is on. */
  readonly printLink?: (link: AuditLink) => void
  /** Called once if an engine step throws. The state in memory is then undefined, so the process must exit. */
  readonly onFault: (error: unknown) => void
}

export interface Runtime {
  readonly registry: Registry
  /** Internal state for the address book and for the invariant checks of the simulator. Read only. */
  readonly inside: RuntimeInside
  /** Returns the name of a node, for the log. */
  nameOf(node: string): string | undefined
  /** Returns the URLs of the full nodes, to which an edge node passes requests (F3). */
  fullNodeUrls(): readonly string[]
  /** Starts the mesh and the timers. The node then accepts heartbeats and writes. */
  start(): Promise<void>
  /** Indexes the restored entities. Searches and lists fail until then. */
  buildIndex(): Promise<void>
  /** Rejects further writes and asks all heartbeat sessions to move to other nodes. */
  drain(): void
  /** Reverts `drain`. Sessions that moved away stay where they are. */
  resume(): void
  /** Flushes pending writes and leaves the mesh. The caller may then close the store. */
  stop(): Promise<void>
}

export interface RuntimeInside {
  readonly state: RegistryState
  readonly projection: Projection
  readonly filters: Filters
  /** Returns the number of events in the engine inbox. */
  readonly inboxLength: () => number
}

/** Events that a subscriber of the event feed can replay. */
const FEED_MAX = 10_000
/** Last characters of a node id that are part of its event cursors. */
const NODE_CHARS = 6

/** Names one start of one node. Nodes that started in the same millisecond have the same number. */
const runOf = ({ run, self }: RegistryState): string => `${run}.${self.slice(-NODE_CHARS)}`

/** Restores the state from the store and creates the runtime of a node. It is idle until `start`. */
export const createRuntime = async ({ wordVectors, ...init }: RuntimeInit): Promise<Runtime> => {
  const { settings, store, clock, log, mesh, metrics } = init
  const state = await restoreState({
    self: mesh.nodeId,
    settings,
    joins: settings.joins,
    store,
    clock,
    log,
    takeTrust: init.takeTrust,
  })
  // The index makes its own table of the file, whose 4 MB are not needed again.
  const projection: Projection = new Projection(state, wordVectors, (term) => filters.add(term))
  const falsePositiveRate = settings.filterFalsePositiveRate
  const filters = new Filters({ projection, clock, log, metrics, falsePositiveRate, run: runOf(state) })
  return new NodeRuntime(init, { state, projection, filters })
}

class NodeRuntime implements Runtime {
  readonly registry: Registry
  readonly inside: RuntimeInside
  readonly #init: RuntimeInit
  readonly #internals: Pick<RuntimeInside, 'state' | 'projection' | 'filters'>
  readonly #loop: Loop
  readonly #peers: Peers
  readonly #audit: StoredAuditChain
  readonly #observer: Observer
  readonly #tools: ToolRecorder
  readonly #sessions: Sessions
  readonly #history: TransitionHistory
  readonly #uptime: UptimeRecorder
  readonly #catalog: ServiceCatalog
  readonly #readiness: Readiness
  readonly #engine: EngineClient
  readonly #cluster: ClusterService
  readonly #policy: PolicyService
  readonly #rules: RuleService
  readonly #health: ClusterHealth
  readonly #timers: Timers
  /** A step left work for the next tick, which is already scheduled. */
  #hasMoreWork = false
  #wasLeftBehind = false

  constructor(init: RuntimeInit, internals: Pick<RuntimeInside, 'state' | 'projection' | 'filters'>) {
    const { settings, store, clock } = init
    const { state } = internals
    this.#init = init
    this.#internals = internals
    this.#timers = new Timers(clock, init.random)
    this.#loop = new Loop({
      ...init,
      state,
      inboxMax: settings.inboxMax,
      applyEffects: (effects) => {
        this.#applyEffects(effects)
      },
    })
    this.inside = {
      ...internals,
      inboxLength: () => this.#loop.length,
    }
    const lost = new LostConnections({ clock, timers: this.#timers, submit: (event) => this.#loop.submit(event) })
    this.#sessions = new Sessions(lost, settings.intervalMs + settings.suspectMs)
    const signatures = new SignatureVerifier(init.verifier, state)
    const membership = new Membership({ clusterKey: init.clusterKey, signatures, decisions: state.decisions })
    this.#audit = new StoredAuditChain({ ...init, state, store, signatures, linksMax: settings.auditLinksMax })
    const changes = new ChangeLog({ ...init, state })
    const tokenUse = new TokenUse({ state, clock })
    const tokenless = new Tokenless(clock)
    this.#peers = new Peers({
      ...init,
      tokenUse,
      tokenless,
      observations: () => this.#health.observations(),
      onRemovedNode: (node) => this.#health.own.noteRemovedNode(node),
      ...internals,
      signatures,
      membership,
      audit: this.#audit,
      changes,
      timers: this.#timers,
      submit: (event) => this.#loop.submit(event),
      settled: (queues) => this.#loop.settled(queues),
      isFailing: () => this.#loop.failing !== undefined,
      unlessFailing: (work) => this.#loop.unlessFailing(work),
      auditHead: () => {
        const { number, hash } = this.#loop.durableAuditHead
        return { number, hash }
      },
    })
    const feed = new EventFeed({ clock, max: FEED_MAX, run: runOf(state) })
    const directory = new Directory(state, settings.registryHost)
    this.#tools = new ToolRecorder({ ...init, state, feed, directory })
    this.#observer = new Observer({ ...init, ...internals, feed, directory })
    this.#history = new TransitionHistory({ state, store, clock, log: init.log })
    const rejectedBeats = new RejectedBeats(init.log)
    const views = new Views({ ...init, state, directory, rejectedBeats })
    this.#readiness = new Readiness({
      ...init,
      state,
      loop: this.#loop,
      membership,
      isEdgeBehind: () => this.#peers.isEdgeBehind,
    })
    const ownProblem = (): string | undefined => this.#readiness.readProblem()
    this.#uptime = new UptimeRecorder({ ...init, state, ownProblem, onService: (id) => this.#catalog.onHistory(id) })
    const history: Registry['history'] = {
      find: (filter) => this.#history.find(filter),
      periods: (id, sinceMs) => this.#uptime.periods(id, sinceMs),
      summary: (id) => this.#uptime.summary(id),
    }
    this.#health = new ClusterHealth({
      ...init,
      state,
      tokenUse,
      tokenless,
      peers: this.#peers,
      whyNotReady: () => ownProblem() ?? this.#readiness.forwardProblem() ?? this.#readiness.handoverProblem(),
      storeFailure: () => this.#loop.failing,
    })
    const { answerTimeoutMs } = settings
    this.#engine = new EngineClient({ ...init, state, loop: this.#loop, readiness: this.#readiness, answerTimeoutMs })
    const { fetcher } = this.#peers
    const service = {
      ...init,
      ...internals,
      loop: this.#loop,
      engine: this.#engine,
      readiness: this.#readiness,
      health: this.#health,
      rejectedBeats,
      signatures,
      fetcher,
      directory,
      views,
    }
    this.#policy = new PolicyService({ ...service, hasAllDecisions: () => this.#cluster.hasAllDecisions() })
    this.#rules = new RuleService({ ...service, sync: this.#peers.rules })
    this.#cluster = new ClusterService({
      ...service,
      rules: this.#rules,
      policy: this.#policy,
      url: settings.url,
      peers: this.#peers,
      history,
      changes,
    })
    const entities = new EntityService(service)
    const services = new OwnedServices(service)
    this.#catalog = new ServiceCatalog({ ...service, services, uptime: this.#uptime })
    this.registry = {
      entities,
      heartbeats: new HeartbeatService({ ...service, sessions: this.#sessions, intervalMs: settings.intervalMs }),
      developers: new DeveloperService({ ...service, dormant: new DormantStore(service) }),
      names: new NameService({ ...service, entities }),
      services,
      catalog: this.#catalog,
      search: new SearchService({ ...service, peers: this.#peers }),
      cluster: this.#cluster,
      rules: this.#rules,
      vitals: new VitalsService(service),
      audit: {
        links: (page) => this.#audit.links(page),
        verify: () => this.#audit.verify(),
        keptHeads: (...range) => this.#audit.heads.of(...range),
        record: (deed, context) => this.#engine.record(deed, context),
        changes: (filter) => changes.find(filter),
      },
      tools: this.#tools,
      events: feed,
      history,
    }
  }

  async start(): Promise<void> {
    const { mesh, settings, clock } = this.#init
    const { state, filters, projection } = this.#internals
    await this.#tools.load()
    await this.#uptime.load()
    // Time before `start()` must not count as a stall.
    state.lastStepMs = clock.monotonicMs()
    // Beats that were missed before the start are fetched first (L5a).
    state.holdLeases(state.lastStepMs + Math.max(settings.intervalMs, CONNECT_MS))
    await mesh.start(this.#peers.handlers())
    this.#timers.every(settings.tickMs, () => {
      this.#loop.submit({ type: 'tick' })
      // Searches come first. The history counts the time until it has caught up as unknown.
      if (projection.isBuilt) this.#uptime.tick()
      if (projection.isBuilt) this.#catalog.prepareList()
      this.#catalog.tick()
      this.#moveIfLeftBehind()
    })
    this.#timers.every(settings.statusIntervalMs, () => {
      this.#peers.board.publish()
      this.#health.measure()
      this.#init.metrics.gauge('ready', this.#cluster.readiness().ready ? 1 : 0)
    })
    this.#peers.start()
    this.#timers.every(settings.flushIntervalMs, () => {
      this.#loop.submit({ type: 'flush', isLast: false })
      void this.#audit.prune()
    })
    this.#timers.every(settings.filterIntervalMs, () => void filters.rebuild())
  }

  async buildIndex(): Promise<void> {
    const { projection, filters } = this.#internals
    const { savedIndex, clock, log } = this.#init
    try {
      if (savedIndex !== undefined) await projection.restore(savedIndex, clock)
    } catch (error) {
      log.warn('cannot read the saved search index; building it again', { error })
    }
    await projection.build(clock)
    void filters.rebuild()
  }

  nameOf(node: string): string | undefined {
    const { mesh, settings } = this.#init
    return node === mesh.nodeId ? settings.name : this.inside.state.members.get(node as NodeId)?.status?.name
  }

  fullNodeUrls(): readonly string[] {
    const { clock, mesh } = this.#init
    return fullNodeUrls({ state: this.inside.state, clock, mesh })
  }

  /** The other nodes would otherwise hear of these agents only after their next heartbeat has been refused here. */
  #moveIfLeftBehind(): void {
    const isBehind = isLeftBehind(this.#internals.state)
    if (isBehind === this.#wasLeftBehind) return
    this.#wasLeftBehind = isBehind
    if (!isBehind) return this.#sessions.stay()
    this.#init.log.error(`serving has stopped: ${this.#readiness.readProblem()}`)
    this.#sessions.move(this.#cluster.otherUrls())
  }

  drain(): void {
    this.#readiness.drain()
    this.#peers.announceLeaving(true)
    this.#sessions.move(this.#cluster.otherUrls())
  }

  resume(): void {
    this.#readiness.resume()
    this.#peers.announceLeaving(false)
    this.#sessions.stay()
  }

  async stop(): Promise<void> {
    this.#readiness.stop()
    this.#timers.stop()
    this.#peers.stop()
    this.#internals.projection.stop()
    this.#loop.submit({ type: 'flush', isLast: true })
    await this.#loop.stop()
    await this.#tools.flush()
    this.#peers.gossip.flush()
    await this.#uptime.stop()
    await this.#init.mesh.stop()
    await this.#saveIndex()
  }

  async #saveIndex(): Promise<void> {
    const { savedIndex, log } = this.#init
    const { projection } = this.#internals
    if (savedIndex === undefined || !projection.isBuilt) return
    try {
      await savedIndex.write(projection.index.sample(), projection.save())
    } catch (error) {
      log.warn('cannot save the search index; the next start builds it again', { error })
    }
  }

  /** Applies the effects of a persisted step in a fixed order: publish, reindex, observe, answer. */
  #applyEffects(effects: Effects): void {
    this.#policy.observe()
    this.#hasMoreWork ||= effects.isUnfinished
    if (effects.store.length > 0) this.#peers.agreement.noteDigest()
    this.#peers.gossip.announce(effects.publish, { more: this.#hasMoreWork })
    this.#internals.projection.refresh(effects.reindex)
    this.#peers.earlyBeats.release(effects.reindex)
    for (const note of effects.transitions) {
      this.#observer.transition(note)
      this.#history.add(note)
    }
    for (const note of effects.suspicions) this.#observer.suspicion(note)
    this.#uptime.observe(effects)
    this.#catalog.observe(effects)
    for (const change of effects.claims) this.#observer.claim(change)
    this.#tools.observe(effects)
    this.#rules.observe()
    if (this.#policy.current.log.audit) for (const link of effects.links) this.#init.printLink?.(link)
    // A new cluster would fail `audit verify` until the next status, because no peer knows a head of this chain yet.
    if (effects.links[0]?.number === 1 && effects.links[0].change?.action === 'admit') this.#peers.board.publish()
    for (const notice of effects.notices) {
      this.#observer.notice(notice)
      // After a shorter stall, missed gossip is still in the socket buffers.
      if (notice.type === 'late' && notice.lateMs > this.#init.settings.intervalMs) this.#peers.catchUp(notice.lateMs)
      // After a machine resumes from sleep, its nodes dispute each other's clocks until they receive the new time.
      if (notice.type === 'clock_step') this.#peers.board.publish()
      if (notice.type === 'ready') this.#peers.announceReady()
      if (notice.type === 'clock_right') this.#peers.catchUp(Number.POSITIVE_INFINITY)
    }
    if (effects.notices.some(({ type }) => type === 'decision')) this.#peers.applyDecisions()
    for (const revocation of effects.revoke) this.#sessions.revoke(revocation)
    for (const answer of effects.answers) this.#engine.resolve(answer)
    if (!effects.isUnfinished) return
    this.#timers.once('unfinished', 0, () => {
      this.#hasMoreWork = false
      this.#loop.submit({ type: 'tick' })
    })
  }
}
