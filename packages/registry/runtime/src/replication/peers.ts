/** Connects gossip, status, sync and requests of peers to the mesh, and schedules syncs. */

import type {
  AuditHead,
  Clock,
  Log,
  Mesh,
  MeshHandlers,
  MeshProtocol,
  Metrics,
  ModuleProtocol,
  Random,
  RegistryInput,
  RegistryState,
  Store,
} from '@rollcall/core'
import { equalBytes, LIMITS, type MemberSigner, type NodeId, type NodeStatus, type Report } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { StoredAuditChain } from '../engine/audit-chain.ts'
import type { ChangeLog } from '../engine/change-log.ts'
import { DormantStore } from '../engine/dormant-store.ts'
import { FairQueue } from '../engine/fair-queue.ts'
import type { QueueSelection } from '../engine/inbox.ts'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import type { Timers } from '../engine/timers.ts'
import type { RuntimeSettings } from '../settings.ts'
import { Agreement } from './agreement.ts'
import { CatchUp } from './catch-up.ts'
import { Comparer } from './comparison.ts'
import { Confirmations } from './confirmations.ts'
import { ContentExchange } from './content-exchange.ts'
import { DecisionExchange } from './decision-exchange.ts'
import { dialable } from './dialable.ts'
import { DormantSync } from './dormant-sync.ts'
import { Fetcher } from './fetcher.ts'
import { EarlyBeats } from './gossip/early-beats.ts'
import { GapDetector } from './gossip/gap-detector.ts'
import { Gossip } from './gossip/gossip.ts'
import { Retransmission } from './gossip/retransmission.ts'
import type { Membership } from './membership.ts'
import { answerOwnSettings } from './own-settings.ts'
import { type Observations, ReportExchange } from './report-exchange.ts'
import { RuleSync } from './rule-sync.ts'
import { StatusBoard } from './status-board.ts'
import { BeatCatchUp } from './sync/beat-catch-up.ts'
import { SyncClient } from './sync/client.ts'
import { Intake } from './sync/intake.ts'
import { SyncServer } from './sync/server.ts'
import { SyncLock } from './sync/sync-lock.ts'
import type { TokenUse } from './token-use.ts'
import type { Tokenless } from './tokenless.ts'

export interface PeersInit {
  readonly state: RegistryState
  readonly settings: RuntimeSettings
  readonly mesh: Mesh
  readonly store: Store
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
  readonly signer: MemberSigner
  readonly membership: Membership
  readonly clusterKey: Uint8Array
  readonly signatures: SignatureVerifier
  readonly audit: StoredAuditChain
  readonly changes: ChangeLog
  readonly tokenUse: TokenUse
  readonly tokenless: Tokenless
  readonly observations: () => Observations
  /** Gets a node that was removed, and has tried to connect. */
  readonly onRemovedNode: (node: NodeId) => void
  readonly timers: Timers
  readonly submit: (event: RegistryInput) => boolean
  readonly settled: (queues: QueueSelection) => Promise<void>
  readonly auditHead: () => AuditHead
  readonly isFailing: () => boolean
  readonly takeTrust?: () => boolean
  readonly unlessFailing: <T>(work: Promise<T>) => Promise<T | undefined>
  readonly answerModule?: (
    protocol: ModuleProtocol,
    body: Uint8Array,
    from: NodeId,
  ) => Promise<Uint8Array> | Uint8Array | undefined
}

/** Time for a gap in message numbers or a digest difference to close by itself, in batch windows. */
const PATIENCE_WINDOWS = 4
/** Delay before the status is repeated for new peers, which may have missed the first one. */
const GREETING_MS = 1_000
/** Minimum delay before retrying a sync with a busy peer. */
const RETRY_MS = 1_000
/** Interval at which the report of this node is checked for changes. */
const REPORT_MS = 1_000
/** Minimum interval between syncs with a peer while one of the two nodes is full. */
const FULL_SYNC_MS = 300_000

export class Peers {
  readonly gossip: Gossip
  readonly fetcher: Fetcher
  readonly board: StatusBoard
  readonly decisions: DecisionExchange
  readonly confirmations: Confirmations
  readonly rules: RuleSync
  readonly comparer: Comparer
  readonly agreement: Agreement
  readonly earlyBeats: EarlyBeats
  readonly dormant: DormantSync
  /** Round-trip time of the last sync with each peer, in milliseconds. */
  readonly roundTrips: Map<NodeId, number> = new Map()
  readonly #init: PeersInit
  readonly #fairQueue: FairQueue
  readonly #contents: ContentExchange
  readonly #gaps: GapDetector
  readonly #retransmission: Retransmission
  readonly #sync: SyncClient
  readonly #syncServer: SyncServer
  readonly #beats: BeatCatchUp
  readonly #reports: ReportExchange
  readonly #catchUp: CatchUp
  /** Monotonic time of the last sync with each peer while one of the two was full. */
  readonly #fullSyncs = new LruMap<NodeId, number>(LIMITS.membersMax)
  #noteConnection = (): void => {}

  constructor(init: PeersInit) {
    this.#init = init
    const { settings, mesh, log, clock } = init
    const fairQueue = new FairQueue(clock)
    this.#fairQueue = fairQueue
    this.decisions = new DecisionExchange(init)
    this.confirmations = new Confirmations(init)
    this.rules = new RuleSync(init)
    this.#beats = new BeatCatchUp(init.state)
    this.agreement = new Agreement(init)
    this.earlyBeats = new EarlyBeats(init)
    const contents = new ContentExchange(init)
    this.#contents = contents
    const sync = {
      ...init,
      agreement: this.agreement,
      dormant: new DormantStore(init),
      beats: this.#beats,
      fairQueue,
      lock: new SyncLock({ clock, self: init.state.self, isReady: () => init.state.ready }),
      intake: new Intake({ ...init, fairQueue, contents }),
      // Peers compare digests again, which may be equal now.
      onRepaired: () => this.#shareStatus(),
    }
    this.#syncServer = new SyncServer(sync)
    this.#sync = new SyncClient({
      ...sync,
      onRoundTrip: (peer, ms) => this.roundTrips.set(peer, ms),
      onBusy: (peer) => this.#retrySync(peer),
    })
    this.dormant = new DormantSync({ ...sync, sync: this.#sync })
    this.#reports = new ReportExchange({
      ...init,
      dormant: this.dormant,
      onReport: (peer, report) => this.#onReport(peer, report),
    })
    this.#catchUp = new CatchUp({
      ...sync,
      sync: this.#sync,
      reports: this.#reports,
      decisions: this.decisions,
      rules: this.rules,
    })
    const { askTimeoutMs, answerTimeoutMs } = settings
    const firstConnection = new Promise<void>((resolve) => {
      this.#noteConnection = resolve
    })
    this.fetcher = new Fetcher({ ...init, contents, sync: this.#sync, firstConnection, askTimeoutMs, answerTimeoutMs })
    this.comparer = new Comparer({ ...init, sync: this.#sync, fetcher: this.fetcher })
    this.#gaps = new GapDetector({
      clock,
      patienceMs: PATIENCE_WINDOWS * settings.batchWindowMs,
      repair: (missing) => void this.#retransmission.request(missing),
    })
    this.gossip = new Gossip({
      ...init,
      fairQueue,
      gaps: this.#gaps,
      earlyBeats: this.earlyBeats,
      contents,
      batchWindowMs: settings.batchWindowMs,
      bytesMax: settings.gossipBytesMax,
      fetch: (id, from) => void this.fetcher.fetchFrom(id, from),
    })
    this.#retransmission = new Retransmission({
      mesh,
      log,
      sealed: (run, from, to) => this.gossip.sealed(run, from, to),
      receive: (message) => this.gossip.receive(message),
      sync: ({ origin, sinceMs }) => {
        const peers = mesh.connectedPeers()
        const missedMs = clock.monotonicMs() - sinceMs
        for (const peer of peers.includes(origin) ? [origin] : peers) this.#syncBeats(peer, missedMs)
      },
    })
    this.board = new StatusBoard({
      ...init,
      gossip: this.gossip,
      agreement: this.agreement,
      onStatus: (origin, status) => {
        this.#onStatus(origin, status)
      },
    })
  }

  get isEdgeBehind(): boolean {
    return this.#catchUp.isEdgeBehind
  }

  /** Starts the periodic work. */
  start(): void {
    const { timers, settings } = this.#init
    this.#catchUp.start()
    timers.every(REPORT_MS, () => {
      this.#reports.refresh()
      this.#catchUp.continue()
      if (this.dormant.isBehind) this.dormant.run()
    })
    timers.every(settings.syncIntervalMs, () => {
      this.#syncAll()
      this.dormant.run()
    })
  }

  /** Tells the peers that this node is ready, and sends them what it could not while it only received. */
  announceReady(): void {
    this.#noteConnection()
    this.board.publish()
    this.#reports.refresh()
    for (const peer of this.#init.mesh.connectedPeers()) this.#syncSoon(peer)
  }

  /** Tells the peers whether the agents of this node are moving away, so that they wait longer for them (U5). */
  announceLeaving(isLeaving: boolean): void {
    this.#reports.isLeaving = isLeaving
    this.#reports.refresh()
  }

  get isLeaving(): boolean {
    return this.#reports.isLeaving
  }

  announceModel(fingerprint: string): void {
    this.#reports.model = fingerprint
  }

  handlers(): MeshHandlers {
    return {
      admits: (peer, certificate) => this.#admits(peer, certificate),
      serves: (peer) => this.#reports.serves(peer),
      onMessage: async (topic, message, from) => {
        // Processes one message per event-loop iteration, so that a flood of small messages does not delay heartbeats
        // (G7).
        await this.#fairQueue.next(from)
        return topic === 'rollcall/transitions/1' ? this.gossip.receive(message) : this.board.receive(message)
      },
      onRequest: (protocol, body, from) => this.#answer(protocol, body, from),
      onPeerConnected: (peer) => {
        if (this.#init.state.ready) this.#noteConnection()
        this.#beats.connected(peer)
        this.#shareStatus()
        void this.#reports.with(peer)
        this.#syncOnConnect(peer)
      },
      onPeerDisconnected: (peer) => {
        this.roundTrips.delete(peer)
        this.#reports.disconnected(peer)
        this.#beats.disconnected(peer, this.#nodeMs())
      },
    }
  }

  /** The handshake has proved the id of the peer, so a certificate of a new key is that member's own word (C10f). */
  async #admits(peer: NodeId, certificate: Uint8Array): Promise<boolean> {
    const { membership, state, submit } = this.#init
    if (await membership.admits(peer, certificate)) return true
    if (state.members.get(peer) === undefined) {
      if (await membership.wasMember(peer, certificate)) this.#init.onRemovedNode(peer)
    } else if (await membership.isOfUnknownKey(peer, certificate)) submit({ type: 'new_key', node: peer })
    return false
  }

  /**
   * Syncs with every connected peer. If no status of a peer arrives, its gossip is lost too, so its heartbeats
   * are requested as well (L7).
   */
  #syncAll(): void {
    const { mesh, clock, state } = this.#init
    for (const peer of mesh.connectedPeers()) {
      const member = state.members.get(peer)
      const silentMs = member === undefined ? Number.POSITIVE_INFINITY : clock.monotonicMs() - member.heardMs
      if (silentMs >= state.settings.suspectMs) this.#syncBeats(peer, silentMs)
      else if (this.#isSyncDue(peer)) this.#syncWith(peer)
    }
  }

  /** Requests heartbeats that gossip may have lost during a stall of this process (L7). */
  catchUp(lateMs: number): void {
    for (const peer of this.#init.mesh.connectedPeers()) this.#syncBeats(peer, lateMs)
  }

  /** Syncs with a peer and requests the heartbeats that gossip may have lost in the last `missedMs`. */
  #syncBeats(peer: NodeId, missedMs: number): void {
    this.#beats.missed(peer, this.#nodeMs() - missedMs)
    this.#syncWith(peer)
  }

  /**
   * Announces new decisions to the other nodes and disconnects removed members after a delay, in which they receive the
   * decision too.
   */
  applyDecisions(): void {
    const { mesh, membership, timers } = this.#init
    this.board.publishDecisions()
    timers.once('removed members', GREETING_MS, () => {
      for (const peer of mesh.connectedPeers()) if (membership.isRemoved(peer)) mesh.disconnect(peer)
    })
  }

  /**
   * Publishes the status for a new peer or after a repair. Further ones within a second share one status: in a large
   * cluster, one status per connection would be a broadcast for every pair of nodes. A malicious member could cause
   * thousands of repairs.
   */
  #shareStatus(): void {
    if (this.#init.timers.once('shared status', GREETING_MS, () => this.board.publish())) this.board.publish()
  }

  stop(): void {
    this.#gaps.stop()
  }

  #syncWith(peer: NodeId): void {
    void (this.#init.state.ready ? this.#sync : this.#catchUp).with(peer)
  }

  #nodeMs(): number {
    return this.#init.clock.wallMs()
  }

  /**
   * Syncs with a new peer. A node that is not ready starts at once. Otherwise the node with the lesser id starts, once
   * the peer's status has arrived. One sync repairs both sides; two would transfer everything twice.
   */
  #syncOnConnect(peer: NodeId): void {
    const { state, timers } = this.#init
    if (!state.ready) return this.#syncWith(peer)
    timers.once(`connect ${peer}`, state.self < peer ? GREETING_MS / 2 : GREETING_MS, () => {
      if (state.members.get(peer)?.status?.ready !== false) this.#syncWith(peer)
    })
  }

  #onStatus(origin: NodeId, status: NodeStatus): void {
    const { mesh } = this.#init
    mesh.learn(origin, dialable(status.addresses, mesh.addresses()))
    this.confirmations.onStatus(origin, status)
    this.#gaps.announced(origin, status.run, status.number)
    if (!mesh.connectedPeers().includes(origin)) return
    void this.decisions.compare(origin, status.decisions)
    if (!status.ready) return
    if (this.isEdgeBehind && status.mode === 'full') void this.#catchUp.with(origin)
    if (!this.#init.state.ready) this.#syncWith(origin)
    else if (this.#needsSync(origin, status)) this.#syncSoon(origin)
  }

  #onReport(peer: NodeId, { ready, rules }: Report): void {
    const { state } = this.#init
    void this.rules.compare(peer, rules)
    // Not for every report: each attempt begins with another exchange.
    if (ready && !state.ready && state.members.get(peer)?.report?.ready === false) this.#syncWith(peer)
  }

  /** Limits the rate of syncs with a node that is full, which always differs from its peers (B3). */
  #isSyncDue(peer: NodeId): boolean {
    const { state, clock } = this.#init
    if (!state.isFull && state.members.get(peer)?.status?.full !== true) return true
    const nowMs = clock.monotonicMs()
    if (nowMs - (this.#fullSyncs.get(peer) ?? Number.NEGATIVE_INFINITY) < FULL_SYNC_MS) return false
    this.#fullSyncs.set(peer, nowMs)
    return true
  }

  /** Syncs with a peer if the digests still differ after the gossip window. Most differences are only in transit. */
  #syncSoon(peer: NodeId): void {
    const { timers, settings, state } = this.#init
    const patienceMs = PATIENCE_WINDOWS * settings.batchWindowMs * (state.self < peer ? 1 : 2)
    timers.once(`sync ${peer}`, patienceMs, () => {
      const status = state.members.get(peer)?.status
      if (status !== undefined && this.#needsSync(peer, status) && this.#isSyncDue(peer)) this.#syncWith(peer)
    })
  }

  /** Compares the entries of two full nodes. Those of an edge node always differ (F3). */
  #needsSync(peer: NodeId, { digest, mode }: NodeStatus): boolean {
    const { state } = this.#init
    if (mode !== 'full' || state.isEdge()) return false
    if (this.agreement.isFading(peer)) return true
    const { cutoffMs, purgedMs } = state.dormant
    // During a purge, a sync would transfer the tombstones that the slower node is about to remove.
    const isPurging = purgedMs !== cutoffMs || (state.members.get(peer)?.report?.purgedMs ?? purgedMs) !== purgedMs
    return !isPurging && !equalBytes(digest, state.items.fingerprint())
  }

  /**
   * Retries a sync with a busy peer. Its next status usually triggers the sync earlier. The delay is random, so that
   * nodes that collided do not collide again.
   */
  #retrySync(peer: NodeId): void {
    const { timers, random, mesh } = this.#init
    timers.once(`retry ${peer}`, RETRY_MS * (1 + random.next()), () => {
      if (mesh.connectedPeers().includes(peer)) this.#syncWith(peer)
    })
  }

  async #answer(protocol: MeshProtocol, body: Uint8Array, from: NodeId): Promise<Uint8Array> {
    switch (protocol) {
      case '/rollcall/sync/1':
        return this.#syncServer.answer(body, from)
      case '/rollcall/repair/1':
        return this.#retransmission.answer(body)
      case '/rollcall/entity/1':
        return this.fetcher.answer(body)
      case '/rollcall/decisions/1':
        return this.decisions.answer(body)
      case '/rollcall/rules/1':
        return this.rules.answer(body, from)
      case '/rollcall/settings/1':
        return answerOwnSettings(this.#init.state)
      case '/rollcall/audit/1':
        return this.#init.audit.answer(from)
      case '/rollcall/heads/1':
        return this.#init.audit.heads.answer(from)
      case '/rollcall/changes/1':
        return this.#init.changes.answer(body)
      case '/rollcall/report/1':
        return this.#reports.answer(body, from)
      case '/rollcall/dormant/1':
        return this.dormant.answer(body)
      case '/rollcall/content/1':
        return this.#contents.answer(body)
      default:
        return this.#init.answerModule?.(protocol, body, from) ?? new Uint8Array()
    }
  }
}
