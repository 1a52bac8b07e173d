/** Describes this node and the other members, and accepts decisions of the operator. */

import {
  type Ban,
  type Change,
  type Clock,
  type Cluster,
  type ClusterView,
  type Comparison,
  type Confirmation,
  type Control,
  deedsOfDecision,
  type History,
  isLeftBehind,
  isRefused,
  type Member,
  type Mesh,
  type NodeUse,
  type NodeView,
  type ProblemKind,
  type Random,
  type RegistryState,
  type RequestContext,
} from '@rollcall/core'
import {
  type DeveloperId,
  decodeDecision,
  developerIdOf,
  entityIdOf,
  equalBytes,
  fail,
  type NodeId,
  ok,
  type Problem,
  type Result,
  recordIn,
  type SignedDecision,
} from '@rollcall/protocol'
import type { ChangeLog } from '../engine/change-log.ts'
import type { QueueSelection } from '../engine/inbox.ts'
import type { Loop } from '../engine/loop.ts'
import type { ClusterHealth } from '../problems/cluster-health.ts'
import type { Peers } from '../replication/peers.ts'
import { digestOfRules } from '../replication/rule-sync.ts'
import type { Projection } from '../search/projection.ts'
import { problemOfDecision } from './decision-problem.ts'
import { asDecider, changeOf } from './deeds.ts'
import { HomeCounts } from './home-counts.ts'
import { INDEX_INCOMPLETE, type Readiness } from './readiness.ts'
import type { RuleService } from './rules.ts'
import type { Views } from './views.ts'

export interface ClusterServiceInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly loop: Pick<Loop, 'submit' | 'settled' | 'unlessFailing'>
  readonly clock: Clock
  readonly random: Random
  readonly url: string
  readonly clusterKey: Uint8Array
  readonly peers: Pick<Peers, 'decisions' | 'confirmations' | 'comparer' | 'roundTrips'>
  readonly policy: Cluster['policy']
  readonly rules: Pick<RuleService, 'endUnknownSuccessors'>
  readonly health: ClusterHealth
  readonly history: History
  readonly changes: Pick<ChangeLog, 'arrivalsMs'>
  readonly readiness: Readiness
  readonly projection: Pick<Projection, 'isBuilt'>
  readonly views: Views
}

/** Its status of 503 makes an edge node pass the revocation on to the next full node. */
const REVOCATION_NOT_STORED = fail(
  'storage_unavailable',
  'the disk of this node is full or faulty. The node refuses the token already, and the revocation may still be applied when the disk works again. Until then the others do not learn of it, and a restart loses it; send it to another node',
  { may_apply: true },
)

const AT_EDGE = fail('forbidden', 'an edge node logs no decisions; send this request to a full node', { mode: 'edge' })

/** Entities whose status is compared, because it changed last. */
const RECENT_MAX = 50
const STATUS_KINDS: ReadonlySet<string> = new Set(['active', 'inactive'])

export class ClusterService implements Cluster {
  readonly tokens: Cluster['tokens']
  readonly teams: Cluster['teams']
  readonly policy: Cluster['policy']
  readonly #init: ClusterServiceInit
  readonly #homes: HomeCounts

  constructor(init: ClusterServiceInit) {
    this.#init = init
    this.#homes = new HomeCounts(init)
    const { tokens, teams } = init.state.decisions
    this.teams = teams
    this.policy = init.policy
    this.tokens = {
      admit: (child, nowMs) => tokens.admit(child, nowMs),
      childrenOf: (...ids) => tokens.childrenOf(...ids),
      revocationOf: (id) => tokens.revocationOf(id),
      find: (sha256) => tokens.find(sha256),
      get: (id) => tokens.get(id),
      isRevoked: (id) => init.peers.decisions.isRevoked(id),
      list: () => tokens.list(),
      successorsOf: (id) => tokens.successorsOf(id),
      withPredecessors: (id) => tokens.withPredecessors(id),
      noteUse: (token) => init.health.tokenUse.note(token),
      expiring: () => init.health.tokenUse.expiring(),
    }
  }

  get nodeId(): NodeId {
    return this.#init.state.self
  }

  noteTokenless(address: string): void {
    this.#init.health.tokenless.note(address)
  }

  problems(): readonly Problem[] {
    return this.#init.health.problems()
  }

  watchFor(kind: ProblemKind, find: () => string | undefined): void {
    this.#init.health.own.watchFor(kind, find)
  }

  self(): NodeView {
    return this.#init.views.node()
  }

  view(): ClusterView {
    const { peers, views, mesh, health } = this.#init
    const { ready } = this.readiness()
    const nodes = views.clusterNodes(mesh, { roundTrips: peers.roundTrips, homes: this.#homes.latest() })
    return { ...health.view(), nodes: nodes.map((node) => (node.id === this.nodeId ? { ...node, ready } : node)) }
  }

  async compare(): Promise<Comparison> {
    const { peers, history } = this.#init
    const { transitions } = await history.find({ kinds: STATUS_KINDS, limit: RECENT_MAX })
    return peers.comparer.compare(transitions.map(({ id }) => id))
  }

  readiness(use: NodeUse = 'everything'): ReturnType<Cluster['readiness']> {
    const { readiness, projection } = this.#init
    const problem = use === 'reads' ? readiness.readProblem() : readiness.problem(use)
    const requestProblem = (): string | undefined =>
      projection.isBuilt ? (readiness.forwardProblem() ?? readiness.handoverProblem()) : INDEX_INCOMPLETE
    const reason = problem ?? (use === 'sessions' ? undefined : requestProblem())
    if (reason === undefined) return { ready: true }
    const problems = this.#init.state.ready ? [] : this.#init.health.addressProblems()
    // A node without a store lists no lost member, and the operator needs its id to remove it.
    const texts = problems.map(({ peer, text }) => (peer === undefined ? text : `${text} (node ${peer})`))
    return { ready: false, reason: [reason, ...texts].join('; ') }
  }

  urls(): readonly string[] {
    const { url } = this.#init
    return url === '' ? this.otherUrls() : [...this.otherUrls(), url]
  }

  /** URLs of the other nodes that serve requests. */
  otherUrls(): readonly string[] {
    const { state, clock } = this.#init
    const nowMs = clock.monotonicMs()
    const isBehind = isLeftBehind(state)
    return [...state.members.all()].flatMap((member) => {
      const { status } = member
      const isRunning = isBehind
        ? state.members.withNewKey.has(member.id)
        : state.members.state(member, nowMs) === 'alive'
      const serves = isRunning && status?.ready === true && !isRefused(state, member.id)
      return serves && status.url !== '' ? [status.url] : []
    })
  }

  async decide(bytes: Uint8Array, context?: RequestContext): Promise<Result<SignedDecision>> {
    const { peers, clock, state, random, readiness, rules } = this.#init
    const decision = decodeDecision(bytes)
    if (!decision.ok) return decision
    const retired = readiness.rejectsRetiredKey()
    if (retired !== undefined) return retired
    const changes = (): readonly Change[] =>
      deedsOfDecision(state, decision.value).flatMap(
        (deed) => (context && changeOf(deed, asDecider(context), random)) ?? [],
      )
    const { tokenId } = decision.value
    const isRevocation = tokenId !== undefined
    const wasRevoked = isRevocation && state.decisions.tokens.isRevoked(tokenId)
    const storeFailure = readiness.rejectsForStore()
    // A revocation counts even if it cannot be stored (P4).
    const problem =
      problemOfDecision(state, decision.value, clock.wallMs()) ?? (isRevocation ? undefined : storeFailure)
    const taken = await peers.decisions.submit(bytes, problem, changes)
    if (taken.ok && isRevocation && !wasRevoked) rules.endUnknownSuccessors(tokenId)
    const isRepeated = !taken.ok && taken.details?.revoked === true
    if ((!taken.ok && !isRepeated) || (await this.#isStored('both'))) return taken
    return isRevocation ? REVOCATION_NOT_STORED : readiness.unfinishedWrite()
  }

  confirmation(): Promise<Confirmation> {
    return this.#init.peers.confirmations.wait()
  }

  async #isStored(queues: QueueSelection): Promise<boolean> {
    const { loop } = this.#init
    return (await loop.unlessFailing(loop.settled(queues).then(() => true))) ?? false
  }

  developerOfKey(publicKey: Uint8Array): DeveloperId {
    const { entities, decisions } = this.#init.state
    const owners = (['agent', 'service'] as const).map(
      (type) => recordIn(entities.get(entityIdOf(type, publicKey))?.entry)?.developerId,
    )
    const own = developerIdOf(publicKey)
    return [own, ...owners].find((id) => decisions.teams.get(id) !== undefined) ?? own
  }

  voids(developer: DeveloperId, timeMs: number): boolean {
    return this.#init.state.decisions.voids(developer, timeMs)
  }

  knowsRevocations(): boolean {
    const { state } = this.#init
    if (isLeftBehind(state)) return false
    return this.#isUpToDate((member) => hasDecisionsOf(state, member) && hasRulesOf(state, member))
  }

  hasAllDecisions(): boolean {
    return this.#isUpToDate((member) => hasDecisionsOf(this.#init.state, member))
  }

  #isUpToDate(hasAllOf: (member: Member) => boolean): boolean {
    const { state, readiness } = this.#init
    if (state.ready) return readiness.hasCaughtUp
    // The status of an edge node says ready from its start, so it counts only where there is no other full node.
    const members = [...state.members.all()]
    const full = members.filter(({ id }) => !state.isEdge(id))
    return (full.length > 0 ? full : members).some(hasAllOf)
  }

  control(): Result<Control> {
    const { state, clusterKey, readiness, changes } = this.#init
    // Nothing that a thief can cause may refuse the review, such as the removal of this node.
    const problem = state.isEdge() ? AT_EDGE : state.isNew ? readiness.rejectsReads() : undefined
    const doubts = [readiness.rejectsReads()?.message ?? []].flat()
    // A decision is in memory before its link is on disk.
    const arrivalsMs = (): ReturnType<Control['arrivalsMs']> => this.#isStored('both').then(() => changes.arrivalsMs())
    return (
      problem ??
      ok({ clusterKey, decisions: [...state.decisions.all()], rules: state.rules.changes(), doubts, arrivalsMs })
    )
  }

  isClusterKey(publicKey: Uint8Array): boolean {
    return equalBytes(publicKey, this.#init.clusterKey)
  }

  isMember(node: NodeId): boolean {
    return this.#init.state.members.get(node) !== undefined
  }

  bans(): readonly Ban[] {
    return this.#init.state.decisions.bans()
  }

  async forget(node: NodeId): Promise<Result<NodeId>> {
    const { state, clock, loop, readiness } = this.#init
    const member = state.members.get(node)
    if (member === undefined) return fail('not_found', `no other node with the id ${node} is listed`)
    if (state.members.state(member, clock.monotonicMs()) !== 'dead') {
      return fail('validation_failed', `${member.status?.name ?? node} was heard recently; stop it first`)
    }
    const rejected = readiness.rejectsForStore()
    if (rejected !== undefined) return rejected
    if (!loop.submit({ type: 'forget', node })) {
      return fail('storage_unavailable', 'queue full; the request was not applied, retry later')
    }
    return (await this.#isStored('clients')) ? ok(node) : readiness.unfinishedWrite()
  }
}

const hasDecisionsOf = ({ decisions }: RegistryState, { status }: Member): boolean =>
  status?.ready === true && equalBytes(status.decisions, decisions.digest)

const hasRulesOf = (state: RegistryState, { report }: Member): boolean =>
  report !== undefined && (report.rules.length === 0 || equalBytes(report.rules, digestOfRules(state)))
