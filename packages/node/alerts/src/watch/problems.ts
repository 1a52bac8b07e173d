/** Makes an alert of each problem of the cluster that lasts, and ends that alert with the problem (S6, W9). */
import { declarationOf, nodeName } from '@rollcall/core'
import type { NodeId, Problem } from '@rollcall/protocol'
import { idOf } from '../ids.ts'
import type { AlertsInit } from '../init.ts'
import { ACCESS_SUBJECT, isOpen, PROBLEM_PREFIX } from '../ledger/event-types.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import { hasOutdatedSender } from '../outdated-senders.ts'
import { closing, type Description, fitted, recoveryMs, type Scene, type Verdict } from './finding.ts'

const READ_MS = 1_000
const DAY_MS = 86_400_000

const isOutage = (problem: Problem): boolean =>
  declarationOf(problem)?.alert === 'node.down' && problem.nodes.length > 0

/** The alerts about a node that is down and about a token have the node or the token as their subject, and judges of their own. */
const subjectOf = (problem: Problem): string | undefined => {
  const alert = declarationOf(problem)?.alert
  if (alert === 'access.differs') return ACCESS_SUBJECT
  return alert === 'token.expiring' || isOutage(problem) ? undefined : PROBLEM_PREFIX + idOf('prb', [problem.key])
}

export class ClusterProblems {
  readonly #init: AlertsInit
  #readMs = Number.NEGATIVE_INFINITY
  #bySubject: ReadonlyMap<string | undefined, readonly Problem[]> = new Map()
  #outages: ReadonlyMap<NodeId | undefined, Problem> = new Map()

  constructor(init: AlertsInit) {
    this.#init = init
  }

  /** Returns the subjects to judge. */
  read(): readonly string[] {
    const { clock, registry } = this.#init
    if (clock.monotonicMs() - this.#readMs < READ_MS) return []
    this.#readMs = clock.monotonicMs()
    const problems = registry.cluster.problems()
    // The first problem of a node is the weightiest.
    this.#outages = new Map(
      problems
        .filter(isOutage)
        .toReversed()
        .map((one) => [one.nodes[0], one]),
    )
    this.#bySubject = Map.groupBy(problems, subjectOf)
    return [...this.#bySubject.keys()].filter((subject) => subject !== undefined)
  }

  /** Returns the problem for which a node counts as down. */
  outageOf(id: NodeId): Problem | undefined {
    return this.#outages.get(id)
  }

  judge(scene: Scene, subject: string): Verdict {
    const problems = this.#bySubject.get(subject) ?? []
    const latest = scene.ledger.latest(subject)
    if (latest !== undefined && isOpen(latest))
      return problems.length === 0 && canSeeEnd(scene, latest) ? closing(latest, recoveryMs(scene, subject)) : 'unclear'
    const [first] = problems
    if (first === undefined) return undefined
    const { diverges, patienceMinutes = 0, alert } = declarationOf(first) ?? {}
    // A node that is down falls behind, and its own alert stands for that.
    if (diverges && first.nodes.every((id) => this.#outages.has(id))) return 'unclear'
    if (alert !== 'access.differs' && hasOutdatedSender(scene.registry)) return 'unclear'
    return {
      type: alert === 'access.differs' ? alert : 'cluster.problem',
      holdMs: Math.max(scene.downAfterMs, 60_000 * patienceMinutes),
      evidence: [latest?.id ?? Math.floor(scene.clock.wallMs() / DAY_MS)],
      describe: () => this.#describe(first, problems),
    }
  }

  #describe(first: Problem, problems: readonly Problem[]): Description {
    const { registry, config, clock } = this.#init
    const nodes = [...new Set(problems.flatMap((one) => one.nodes))]
    const nameOf = (id: NodeId): string =>
      id === registry.cluster.nodeId ? config.node.name : nodeName(id, registry.vitals.member(id))
    const isNamed = subjectOf(first) !== ACCESS_SUBJECT && nodes.length > 0
    return {
      name: isNamed ? fitted(nodes.map(nameOf).sort().join(', ')) : 'cluster',
      reason: first.kind,
      severity: first.severity,
      nodes,
      cause: fitted(problems.map(({ text }) => text).join('. ')),
      remedy: `What to do: ${first.remedy}.`,
      sinceMs: Math.min(first.sinceMs, Math.floor(clock.wallMs())),
    }
  }
}

/** A node hears only of the problems of those to which it is connected, and must not end the alert of a peer that sees more. */
const canSeeEnd = ({ isWarm, registry }: Scene, { nodes = [] }: AlertEvent): boolean => {
  const unseen = registry.cluster.view().nodes.filter(({ self, connected }) => !self && !connected)
  return isWarm && unseen.every(({ id, state, mode }) => !nodes.includes(id) && (state === 'dead' || mode === 'edge'))
}
