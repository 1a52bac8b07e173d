/**
 * Finds the nodes whose entries, rules or decisions are not those of the others (S3). A digest only tells that two nodes differ.
 * So each node reports from whom it differs, and all conclude from those pairs which node is the odd one.
 */
import { isRefused, type Member, type ProblemFinding } from '@rollcall/core'
import { base16, equalBytes, type NodeId } from '@rollcall/protocol'
import type { Agreement } from '../replication/agreement.ts'
import type { Observations } from '../replication/report-exchange.ts'
import { digestOfRules } from '../replication/rule-sync.ts'
import { obstacleAt } from './members.ts'
import type { Sight } from './sight.ts'

type Differing = Omit<Observations, 'problems'>

/** Time for a connected node to fetch a change of control, and to announce its new digest. */
const FETCH_MS = 3_000

export class Divergence {
  readonly #agreement: Agreement
  /** A report expires, but a node that is cut off still has the rules that it reported last. */
  readonly #rules = new WeakMap<Member, Uint8Array>()
  /** The digests that a member has had since it began to differ, and the monotonic time of that. */
  readonly #standing = new WeakMap<Member, { readonly digests: string; readonly sinceMs: number }>()

  constructor(agreement: Agreement) {
    this.#agreement = agreement
  }

  /** Returns the members from which this node differs. */
  observe(sight: Sight): Differing {
    const members = sight.state.ready ? [...sight.state.members.all()] : []
    const ownRules = digestOfRules(sight.state)
    return {
      withOtherEntries: members.filter((one) => this.#entriesOf(sight, one) === 'lasting').map(({ id }) => id),
      withOtherRules: members.filter((one) => this.#hasOtherRules(sight, one, ownRules)).map(({ id }) => id),
    }
  }

  findings(sight: Sight, own: Differing): readonly ProblemFinding[] {
    const exchanging = [...sight.state.members.all()].filter((one) => this.#entriesOf(sight, one) === 'recent')
    const lasting: readonly ProblemFinding[] = [
      { kind: 'data_differs', nodes: oddNodes(sight, own, 'withOtherEntries'), subject: '' },
      { kind: 'rules_differ', nodes: oddNodes(sight, own, 'withOtherRules'), subject: '' },
    ]
    return [
      ...lasting.filter(({ nodes }) => nodes.length > 0),
      ...exchanging.map(
        ({ id }): ProblemFinding => ({ kind: 'node_syncing', nodes: [id], detail: 'is exchanging the latest changes' }),
      ),
    ]
  }

  #entriesOf(sight: Sight, member: Member): ReturnType<Agreement['differenceFrom']> {
    const isDead = sight.state.members.state(member, sight.now.monotonicMs) === 'dead'
    if (isDead || !isCompared(sight, member) || sight.state.isFull || obstacleAt(sight, member) !== undefined)
      return 'none'
    return this.#agreement.differenceFrom(member)
  }

  /** While rules keep changing, two digests are rarely equal at one moment. So a member counts only if its own stand still. */
  #hasOtherRules({ state, alive, now }: Sight, member: Member, ownRules: Uint8Array): boolean {
    const { id, status, report } = member
    if (report !== undefined) this.#rules.set(member, report.rules)
    // A node that runs and sends no report may have fetched rules from a third one.
    const rules = alive.has(id) ? report?.rules : this.#rules.get(member)
    const isComparable = status?.ready === true && !isRefused(state, id)
    if (
      !isComparable ||
      (equalBytes(status.decisions, state.decisions.digest) && equalBytes(rules ?? ownRules, ownRules))
    ) {
      this.#standing.delete(member)
      return false
    }
    const digests = base16(status.decisions) + base16(rules ?? new Uint8Array())
    const before = this.#standing.get(member)
    const standing = before?.digests === digests ? before : { digests, sinceMs: now.monotonicMs }
    this.#standing.set(member, standing)
    return !alive.has(id) || now.monotonicMs - standing.sinceMs >= FETCH_MS
  }
}

/** The entries of an edge node always differ (F3). */
export const isCompared = ({ state }: Pick<Sight, 'state'>, { id, status }: Member): boolean =>
  status?.ready === true && !state.isEdge(id) && !state.isEdge()

/** Of two nodes that differ, a silent one is behind. Of the others, those are named that differ from the most. */
const oddNodes = ({ state, alive, reporting }: Sight, own: Differing, item: keyof Differing): readonly NodeId[] => {
  const isKnown = (id: NodeId): boolean => id === state.self || state.members.get(id) !== undefined
  const pairs = [{ id: state.self, report: own }, ...reporting].flatMap(({ id, report }) =>
    report[item].filter(isKnown).map((other) => [id, other].sort()),
  )
  const isSilent = (id: NodeId): boolean => id !== state.self && !alive.has(id)
  const ofRunning = new Map(pairs.filter((pair) => !pair.some(isSilent)).map((pair) => [pair.join(), pair]))
  const mentions = [...Map.groupBy([...ofRunning.values()].flat(), (id) => id)]
  const most = Math.max(...mentions.map(([, { length }]) => length))
  const odd = mentions.flatMap(([id, { length }]) => (length === most ? id : []))
  return [...new Set([...pairs.flat().filter(isSilent), ...odd])]
}
