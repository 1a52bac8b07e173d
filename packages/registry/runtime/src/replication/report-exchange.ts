/** Exchanges reports with the connected peers (V4): on a new connection, after a change, and before they expire. */

import {
  type Clock,
  dueCutoffMs,
  isOpenToAll,
  isPrivate,
  isRefused,
  type Log,
  type Mesh,
  mayBeServed,
  type RegistryInput,
  type RegistryState,
} from '@rollcall/core'
import {
  decodeReport,
  encodeReport,
  equalBytes,
  FEATURE_NAMES,
  LIMITS,
  type NodeId,
  REPORT_BYTES_MAX,
  type Report,
} from '@rollcall/protocol'
import type { RuntimeSettings } from '../settings.ts'
import type { DormantSync } from './dormant-sync.ts'
import { fingerprintsOfAccess } from './own-settings.ts'
import { digestOfRules } from './rule-sync.ts'
import type { TokenUse } from './token-use.ts'
import type { Tokenless } from './tokenless.ts'

/** What only this node can contribute to the list of problems. */
export type Observations = Pick<Report, 'problems' | 'withOtherEntries' | 'withOtherRules'>

export interface ReportExchangeInit {
  readonly state: RegistryState
  readonly settings: RuntimeSettings
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly dormant: Pick<DormantSync, 'isBehind'>
  readonly tokenUse: TokenUse
  readonly tokenless: Tokenless
  readonly observations: () => Observations
  readonly submit: (event: RegistryInput) => boolean
  readonly onReport: (peer: NodeId, report: Report) => void
}

const TIMEOUT_MS = 3_000

/** Returns the full members whose status arrives, although this node has no connection to them. */
export const unconnectedMembers = ({
  state,
  mesh,
  clock,
}: Pick<ReportExchangeInit, 'state' | 'mesh' | 'clock'>): readonly NodeId[] => {
  if (state.isEdge()) return []
  const connected = new Set(mesh.connectedPeers())
  return [...state.members.all()]
    .filter((member) => member.status?.mode === 'full' && state.members.state(member, clock.monotonicMs()) === 'alive')
    .filter(({ isLeaving }) => isLeaving !== true)
    .map(({ id }) => id)
    .filter((id) => !connected.has(id) && !isRefused(state, id))
}

/** Returns the settings that must be equal on all nodes, by their names in the configuration. */
export const sharedSettings = (settings: RuntimeSettings): Report['settings'] =>
  Object.entries({
    'heartbeat.interval_seconds': Math.round(settings.intervalMs),
    'heartbeat.inactive_threshold_seconds': Math.round(settings.thresholdMs),
    'heartbeat.max_clock_skew_seconds': Math.round(settings.skewMs),
    'tombstone.retention_seconds': Math.round(settings.retentionMs),
  })

export class ReportExchange {
  isLeaving = false
  model = ''
  readonly #init: ReportExchangeInit
  /** The report that each connected peer received last, and the monotonic time of that exchange. */
  readonly #sent = new Map<NodeId, { readonly bytes: Uint8Array; readonly atMs: number }>()
  /** The features of connected peers. Their next request can arrive before the engine has taken their report. */
  readonly #supported = new Map<NodeId, readonly string[]>()
  readonly #running = new Map<NodeId, Promise<Report | undefined>>()

  constructor(init: ReportExchangeInit) {
    this.#init = init
  }

  /** Exchanges reports with a peer, or joins the exchange under way. Resolves with undefined if the peer sends none. */
  with(peer: NodeId): Promise<Report | undefined> {
    const running = this.#running.get(peer) ?? this.#exchange(peer).finally(() => this.#running.delete(peer))
    this.#running.set(peer, running)
    return running
  }

  /** Exchanges reports with the peers whose copy is outdated or old. */
  refresh(): void {
    const { state, mesh, clock } = this.#init
    const bytes = encodeReport(this.own())
    for (const peer of mesh.connectedPeers()) {
      // Two edge nodes have nothing for each other (F3b).
      if (state.isEdge() && state.isEdge(peer)) continue
      const sent = this.#sent.get(peer)
      const isOld = sent === undefined || clock.monotonicMs() - sent.atMs >= state.settings.suspectMs
      if (isOld || !equalBytes(sent.bytes, bytes)) void this.with(peer)
    }
  }

  serves(peer: NodeId): boolean {
    const { state } = this.#init
    return mayBeServed(state, this.#supported.get(peer) ?? state.members.get(peer)?.supported)
  }

  disconnected(peer: NodeId): void {
    this.#supported.delete(peer)
    this.#sent.delete(peer)
  }

  /** Throws if the request is malformed; the peer then receives `rejected`. */
  answer(body: Uint8Array, from: NodeId): Uint8Array {
    const bytes = encodeReport(this.own())
    this.#receive(from, body, bytes)
    return bytes
  }

  async #exchange(peer: NodeId): Promise<Report | undefined> {
    const bytes = encodeReport(this.own())
    try {
      const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: REPORT_BYTES_MAX }
      return this.#receive(peer, await this.#init.mesh.request(peer, '/rollcall/report/1', bytes, options), bytes)
    } catch (error) {
      this.#init.log.debug('exchanging reports failed', { peer, error })
      return undefined
    }
  }

  #receive(peer: NodeId, body: Uint8Array, sent: Uint8Array): Report {
    const { clock, submit, onReport } = this.#init
    const report = decodeReport(body)
    if (!report.ok) throw new Error(report.message)
    this.#sent.set(peer, { bytes: sent, atMs: clock.monotonicMs() })
    this.#supported.set(peer, report.value.supported)
    submit({ type: 'report', peer, report: report.value })
    onReport(peer, report.value)
    return report.value
  }

  own(): Report {
    const { state, settings, mesh, clock } = this.#init
    const nowMs = clock.monotonicMs()
    const members = [...state.members.all()]
    const connected = mesh.connectedPeers().length
    return {
      run: state.run,
      ready: state.ready,
      isFounding: state.isNew && connected > 0 && mesh.problems.length === 0,
      isLeaving: this.isLeaving,
      isPrivate: isPrivate(state.policy),
      isOpenToAll: isOpenToAll(state.policy),
      hasPolicy: state.policy.applied.length > 0,
      access: fingerprintsOfAccess(state),
      tokenless: this.#init.tokenless.here(),
      supported: FEATURE_NAMES,
      used: [...state.usedFeatures],
      settings: sharedSettings(settings),
      dueMs: dueCutoffMs(state, clock.wallMs()),
      purgedMs: state.dormant.purgedMs,
      keepsUntilMs: state.inherited.keepsUntilMs,
      dormant: state.dormant.total.count,
      lacksDormant: this.#init.dormant.isBehind,
      members: Math.max(members.length, connected),
      missing: members.flatMap((member) => (state.members.state(member, nowMs) === 'alive' ? [] : [member.id])),
      unconnected: unconnectedMembers(this.#init),
      expiringTokens: this.#init.tokenUse
        .expiringHere()
        .slice(0, LIMITS.tokensMax)
        .map(({ id }) => id),
      duplicates: state.members.duplicates(nowMs),
      rules: digestOfRules(state),
      model: this.model,
      ...this.#init.observations(),
    }
  }
}
