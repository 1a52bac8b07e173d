/** Keeps the one list of problems (S6), and derives the verdicts, the metrics and the lines of the log from it. */
import {
  type ClusterView,
  declarationOf,
  type Log,
  type Mesh,
  type Metrics,
  PROBLEM_KINDS,
  type ProblemFinding,
  type RegistryState,
} from '@rollcall/core'
import { compareText, cutText, PROBLEM_CHARS_MAX, type Problem, REPORT_PROBLEMS_MAX } from '@rollcall/protocol'
import type { Peers } from '../replication/peers.ts'
import type { Observations } from '../replication/report-exchange.ts'
import type { TokenUse } from '../replication/token-use.ts'
import type { Tokenless } from '../replication/tokenless.ts'
import { accessProblems } from './access.ts'
import { otherClocks, otherModels, otherSettings } from './differences.ts'
import { Divergence, isCompared } from './divergence.ts'
import { duplicateNodes, missingMembers, obstacleAt } from './members.ts'
import { OwnProblems, type OwnProblemsInit } from './own.ts'
import { unconnectedPairs } from './pairs.ts'
import { addressProblems, type Sight, sightOf } from './sight.ts'

export interface ClusterHealthInit extends OwnProblemsInit {
  readonly log: Log
  readonly metrics: Metrics
  readonly peers: Pick<Peers, 'agreement' | 'dormant' | 'isLeaving'>
  readonly tokenUse: TokenUse
  readonly tokenless: Tokenless
}

export type Health = Omit<ClusterView, 'nodes'>

/** Each start of a node causes a few errors for some seconds, which would only be noise in the log. */
const UNLOGGED_MS = 60_000

/** Every node runs these on the same statuses and reports, and so finds the same. */
const SHARED_FINDERS = [
  missingMembers,
  unconnectedPairs,
  duplicateNodes,
  otherSettings,
  otherClocks,
  otherModels,
  accessProblems,
] as const

export class ClusterHealth {
  readonly tokenUse: TokenUse
  readonly tokenless: Tokenless
  readonly own: OwnProblems
  searchModel: ClusterView['searchModel']
  readonly #init: ClusterHealthInit
  readonly #divergence: Divergence
  /** The start of each problem, by key. */
  #sinceMs = new Map<string, number>()
  /** Keys of the problems that were logged and still last. */
  #logged: ReadonlySet<string> = new Set()

  constructor(init: ClusterHealthInit) {
    this.#init = init
    this.tokenUse = init.tokenUse
    this.tokenless = init.tokenless
    this.own = new OwnProblems(init)
    this.#divergence = new Divergence(init.peers.agreement)
  }

  /** Returns what the report of this node tells the others. */
  observations(): Observations {
    return this.#observe(this.#sight())
  }

  problems(): readonly Problem[] {
    const sight = this.#sight()
    const observed = this.#observe(sight)
    const reported = [{ id: sight.state.self, report: observed }, ...sight.reporting]
      .sort((one, other) => compareText(one.id, other.id))
      .flatMap(({ report }) => report.problems)
    const shared = [
      ...SHARED_FINDERS.flatMap((find) => find(sight)),
      ...[...sight.state.members.all()].flatMap((member) => obstacleAt(sight, member) ?? []),
      ...this.#divergence.findings(sight, observed),
      ...this.tokenUse.findings(),
    ].map((finding) => this.#worded(sight, finding))
    // The words of a node about itself come first, because they have the cause.
    const byKey = Map.groupBy([...reported, ...shared], ({ key }) => key)
    const distinct = [...byKey.values()].flatMap((same) => same.slice(0, 1))
    this.#sinceMs = new Map(distinct.map(({ key, sinceMs }) => [key, sinceMs]))
    return distinct.sort(byWeight)
  }

  view(): Health {
    const { state, settings, peers } = this.#init
    const problems = this.problems()
    const sight = this.#sight()
    const missing = problems.filter(({ kind }) => kind === 'member_missing')
    const compared = [...state.members.all()].filter((one) => sight.alive.has(one.id) && isCompared(sight, one))
    const { searchModel } = this
    return {
      problems,
      healthy: problems.every(({ severity }) => severity !== 'error'),
      converged: !problems.some((problem) => diverges(sight, problem)),
      whole: missing.length === 0,
      missing: missing.flatMap(({ nodes }) => nodes),
      reasons: problems.filter((problem) => !isInWarnings(problem)).map(({ text }) => text),
      warnings: problems
        .filter(isInWarnings)
        .map(({ kind, nodes, text, remedy }) => ({ kind, nodes, text: `${text}; ${remedy}` })),
      lagMs: Math.round(Math.max(0, ...compared.map((member) => peers.agreement.lagMs(member)))),
      ...(searchModel && { searchModel }),
      tokenless: this.tokenless.atAllNodes(state, settings.name),
    }
  }

  addressProblems(): Mesh['problems'] {
    return addressProblems(this.#init)
  }

  #sight(): Sight {
    return sightOf(this.#init, this.searchModel)
  }

  #observe(sight: Sight): Observations {
    const problems = this.own.findings(sight).map((finding) => this.#worded(sight, finding))
    return { problems: problems.sort(byWeight).slice(0, REPORT_PROBLEMS_MAX), ...this.#divergence.observe(sight) }
  }

  #worded({ namesOf, now }: Sight, finding: ProblemFinding): Problem {
    const { kind, detail = '' } = finding
    const { severity, text, remedy } = PROBLEM_KINDS[kind]
    const nodes = finding.nodes.toSorted()
    const key = [kind, finding.subject ?? nodes].flat().filter(Boolean).join(':')
    const sinceMs = this.#sinceMs.get(key) ?? Math.max(0, Math.round(finding.sinceMs ?? now.wallMs))
    this.#sinceMs.set(key, sinceMs)
    // A report counts UTF-16 units, and `cutText` repairs a character that this has split.
    const sentence = text(namesOf(nodes) || 'the other nodes', detail).slice(0, PROBLEM_CHARS_MAX)
    return { kind, severity, key, nodes, text: cutText(sentence, PROBLEM_CHARS_MAX), remedy, sinceMs }
  }

  /** Updates the gauges that describe state, and logs the start and the end of problems. */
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
    const { converged, healthy, lagMs, missing, problems } = this.view()
    metrics.gauge('cluster_converged', Number(converged))
    metrics.gauge('cluster_healthy', Number(healthy))
    metrics.gauge('cluster_lag_seconds', lagMs / 1_000)
    metrics.gauge('cluster_members_missing', missing.length)
    const sight = this.#sight()
    this.#measureProblems(sight, problems)
    this.#measurePeers(sight)
    this.#log(problems)
  }

  #measureProblems({ nameOf }: Sight, problems: readonly Problem[]): void {
    const { metrics } = this.#init
    const series = problems.flatMap(({ kind, severity, nodes }) =>
      (nodes.length === 0 ? [''] : nodes.map(nameOf)).map((node) => ({ kind, severity, node })),
    )
    metrics.clear('cluster_problems')
    for (const same of Map.groupBy(series, (labels) => JSON.stringify(labels)).values())
      metrics.gauge('cluster_problems', same.length, same[0])
    for (const [kind, { severity }] of Object.entries(PROBLEM_KINDS))
      if (isInWarnings({ kind, severity }))
        metrics.gauge('cluster_warnings', problems.filter((one) => one.kind === kind).length, { kind })
  }

  #measurePeers(sight: Sight): void {
    const { state, metrics, peers } = this.#init
    const nowMs = sight.now.monotonicMs
    const states = { alive: 0, suspect: 0, dead: 0 }
    let diverged = 0
    metrics.clear('peer_last_seen_seconds')
    for (const member of state.members.all()) {
      states[state.members.state(member, nowMs)]++
      const isComparable = sight.alive.has(member.id) && isCompared(sight, member)
      if (isComparable && peers.agreement.differenceFrom(member) === 'lasting') diverged++
      const silentSeconds = (nowMs - member.heardMs) / 1000
      metrics.gauge('peer_last_seen_seconds', silentSeconds, { peer: member.name ?? '', peer_id: member.id })
    }
    for (const [name, count] of Object.entries(states)) metrics.gauge('peers', count, { state: name })
    metrics.gauge('peers_diverged', diverged)
  }

  #log(problems: readonly Problem[]): void {
    const { log, clock } = this.#init
    const lasting = problems.filter((one) => isInWarnings(one) || clock.wallMs() - one.sinceMs >= UNLOGGED_MS)
    for (const { key, kind, text, remedy } of lasting)
      if (!this.#logged.has(key)) log.warn(`${text}; ${remedy}`, { warning: kind, problem: key })
    const keys = new Set(lasting.map(({ key }) => key))
    for (const key of this.#logged.difference(keys)) log.info('problem ended', { problem: key })
    this.#logged = keys
  }
}

const byWeight = (one: Problem, other: Problem): number =>
  compareText(one.severity, other.severity) || rankOf(one) - rankOf(other) || compareText(one.key, other.key)

const KINDS = Object.keys(PROBLEM_KINDS)

/** The table has causes before their effects. */
const rankOf = ({ kind }: Problem): number => KINDS.indexOf(kind)

const isInWarnings = (problem: Pick<Problem, 'kind' | 'severity'>): boolean =>
  (declarationOf(problem)?.listedIn ?? (problem.severity === 'warning' ? 'warnings' : 'reasons')) === 'warnings'

/** Only the reachable nodes count, so each side of a partition converges. */
const diverges = ({ state: { members }, now }: Sight, problem: Problem): boolean =>
  declarationOf(problem)?.diverges === true &&
  problem.nodes.some((id) => {
    const member = members.get(id)
    return member === undefined || members.state(member, now.monotonicMs) !== 'dead'
  })

/** Returns the number of deregistrations that this node keeps outside its entries. */
export const dormantCount = ({ dormant, inherited }: RegistryState): number => dormant.total.count + inherited.graves
