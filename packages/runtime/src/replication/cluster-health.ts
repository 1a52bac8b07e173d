/** Judges the cluster as this node sees it, and reports it in metrics and in the log (S3). */

import type { ClusterWarning } from '@rollcall/core'
import {
  type Clock,
  type ClusterView,
  hasFailingStore,
  isRefused,
  type Log,
  type Member,
  type Mesh,
  type Metrics,
  nodeName,
  type RegistryState,
  WARNING_KINDS,
} from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import type { RuntimeSettings } from '../settings.ts'
import type { Agreement } from './agreement.ts'
import type { DormantSync } from './dormant-sync.ts'
import { unconnectedPairs } from './pairs.ts'
import type { TokenUse } from './token-use.ts'
import type { Tokenless } from './tokenless.ts'
import { warningsOf } from './warnings.ts'

export interface ClusterHealthInit {
  readonly state: RegistryState
  readonly settings: RuntimeSettings
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly agreement: Agreement
  readonly tokenUse: TokenUse
  readonly tokenless: Tokenless
  readonly dormant: Pick<DormantSync, 'isBehind'>
  /** Returns why the answers of this node could be wrong; undefined if they are not. */
  readonly ownProblem: () => string | undefined
}

export type Health = Omit<ClusterView, 'nodes'>

export class ClusterHealth {
  readonly tokenUse: TokenUse
  readonly tokenless: Tokenless
  readonly ownWarnings: Map<ClusterWarning['kind'], { readonly warning: ClusterWarning; readonly untilMs: number }> =
    new Map()
  searchModel: ClusterView['searchModel']
  readonly #init: ClusterHealthInit
  /** Warnings that were logged and still apply. */
  #logged: ReadonlySet<string> = new Set()

  constructor(init: ClusterHealthInit) {
    this.#init = init
    this.tokenUse = init.tokenUse
    this.tokenless = init.tokenless
  }

  view(): Health {
    const { state, settings, clock, agreement, ownProblem } = this.#init
    const now = { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() }
    const members = [...state.members.all()]
    const alive = members.filter((member) => this.#isAlive(member))
    const disagreements = [
      ...(state.ready ? [] : ['this node has not synced yet']),
      ...(this.#init.dormant.isBehind ? ['this node is still fetching the records of old removals'] : []),
      ...members.flatMap((member) => this.#disagreement(member)),
    ]
    const unreachable = this.addressProblems()
    const others = unreachable.filter(({ text }) => !disagreements.some((line) => line.includes(text)))
    // Without a peer to ask, addresses are the only sign of members that an old store does not list.
    const unlisted = alive.length > 0 ? [] : unreachable
    const silent = members.flatMap((member) => (this.#isAlive(member) ? [] : [member.id]))
    const missing = [
      ...new Set([...silent, ...state.members.unheardOf(), ...unlisted.flatMap(({ peer }) => peer ?? [])]),
    ]
    const { searchModel } = this
    const warnings = [
      ...warningsOf({ state, settings, now, searchModel }),
      ...this.tokenUse.warnings(),
      ...[...this.ownWarnings.values()].flatMap(({ warning, untilMs }) => (now.monotonicMs < untilMs ? warning : [])),
    ]
    const isWhole = missing.length === 0 && unlisted.length === 0
    const problem = state.ready ? ownProblem() : undefined
    const isSevere = warnings.some(({ kind }) => WARNING_KINDS[kind])
    const pairs = unconnectedPairs(this.#init, settings.name)
    return {
      converged: disagreements.length === 0,
      reasons: [
        ...disagreements,
        ...pairs,
        ...others.map(({ text }) => text),
        ...(problem === undefined ? [] : [problem]),
      ],
      lagMs: Math.round(
        Math.max(0, ...alive.map((member) => (this.#isCompared(member) ? agreement.lagMs(member) : 0))),
      ),
      missing,
      ...(searchModel && { searchModel }),
      whole: isWhole,
      warnings,
      tokenless: this.tokenless.atAllNodes(state, settings.name),
      healthy: disagreements.length === 0 && isWhole && pairs.length === 0 && !isSevere && problem === undefined,
    }
  }

  /** Excludes removed nodes, whose addresses may still be configured. */
  addressProblems(): Mesh['problems'] {
    const { state, mesh } = this.#init
    const isRemoved = (node: NodeId): boolean => state.decisions.voids(node, 0) && state.members.get(node) === undefined
    return mesh.problems.filter(({ peer }) => peer === undefined || !isRemoved(peer))
  }

  #disagreement(member: Member): readonly string[] {
    const { state, clock, agreement } = this.#init
    if (state.members.state(member, clock.monotonicMs()) === 'dead') return []
    const { id, status } = member
    if (status === undefined) {
      const causes = this.addressProblems().flatMap(({ peer, text }) => (peer === id ? [text] : []))
      return [[`no status received from ${nodeName(id, member)} yet`, ...causes].join('; ')]
    }
    if (isRefused(state, id)) return [`${status.name} is refused`]
    if (hasFailingStore(member)) return [`${status.name} cannot use its store`]
    if (!status.ready) return [`${status.name} is still syncing`]
    if (member.report?.lacksDormant === true) return [`${status.name} is still fetching the records of old removals`]
    if (status.full) return [`${status.name} is full and rejects registrations`]
    const difference = this.#isCompared(member) ? agreement.differenceFrom(member) : 'none'
    if (difference === 'none') return []
    return [
      difference === 'recent'
        ? `exchanging the latest changes with ${status.name}`
        : `the digest of ${status.name} differs`,
    ]
  }

  /** The entries of an edge node always differ (F3). */
  #isCompared({ id, status }: Member): boolean {
    const { state } = this.#init
    return status?.ready === true && !state.isEdge(id) && !state.isEdge()
  }

  #isAlive(member: Member): boolean {
    const { state, clock } = this.#init
    return state.members.state(member, clock.monotonicMs()) === 'alive'
  }

  /** Updates the gauges that describe state, and logs new warnings. */
  measure(): void {
    const { state, metrics } = this.#init
    const { active, inactive, tombstones } = state.counts
    metrics.gauge('entities', active, { status: 'active' })
    metrics.gauge('entities', inactive, { status: 'inactive' })
    metrics.gauge('suspects', state.suspects.size)
    metrics.gauge('contents', state.contents.size)
    metrics.gauge('services', state.serviceCount)
    metrics.gauge('tombstones', tombstones)
    metrics.gauge('dormant_tombstones', dormantCount(state))
    metrics.gauge('capacity_used_ratio', state.units / state.settings.entitiesMax)
    metrics.gauge('audit_length', state.auditHead.number)
    const { converged, healthy, lagMs, missing, warnings } = this.view()
    metrics.gauge('cluster_converged', Number(converged))
    metrics.gauge('cluster_healthy', Number(healthy))
    metrics.gauge('cluster_lag_seconds', lagMs / 1_000)
    metrics.gauge('cluster_members_missing', missing.length)
    for (const kind of Object.keys(WARNING_KINDS))
      metrics.gauge('cluster_warnings', warnings.filter((warning) => warning.kind === kind).length, { kind })
    this.#measurePeers()
    this.#log(warnings)
  }

  #measurePeers(): void {
    const { state, metrics, clock, agreement } = this.#init
    const nowMs = clock.monotonicMs()
    const states = { alive: 0, suspect: 0, dead: 0 }
    let diverged = 0
    metrics.clear('peer_last_seen_seconds')
    for (const member of state.members.all()) {
      states[state.members.state(member, nowMs)]++
      if (this.#isAlive(member) && this.#isCompared(member) && agreement.differenceFrom(member) === 'lasting')
        diverged++
      const silentSeconds = (nowMs - member.heardMs) / 1000
      metrics.gauge('peer_last_seen_seconds', silentSeconds, { peer: member.name ?? '', peer_id: member.id })
    }
    for (const [name, count] of Object.entries(states)) metrics.gauge('peers', count, { state: name })
    metrics.gauge('peers_diverged', diverged)
  }

  #log(warnings: Health['warnings']): void {
    const keyed = new Map(warnings.map((warning) => [keyOf(warning), warning]))
    for (const [key, { kind, text }] of keyed) if (!this.#logged.has(key)) this.#init.log.warn(text, { warning: kind })
    this.#logged = new Set(keyed.keys())
  }
}

/** Most texts have numbers that change. That of a token does not, and several tokens can expire. */
const keyOf = ({ kind, nodes, text }: Health['warnings'][number]): string =>
  kind === 'token_expiring' ? text : `${kind} ${nodes}`

/** Returns the number of deregistrations that this node keeps outside its entries. */
export const dormantCount = ({ dormant, inherited }: RegistryState): number => dormant.total.count + inherited.graves
