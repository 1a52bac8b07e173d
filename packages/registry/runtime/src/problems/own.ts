/** Finds the problems that only this node can know of. Its report carries them to the others. */
import { nodeName, type ProblemFinding, type ProblemKind } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { Peers } from '../replication/peers.ts'
import { overruledSettings } from './access.ts'
import { FETCHING_REMOVALS, SYNCING } from './members.ts'
import { AND, addressProblems, type Sight, type SightInit } from './sight.ts'

export interface OwnProblemsInit extends SightInit {
  readonly peers: Pick<Peers, 'dormant' | 'isLeaving'>
  /** Returns why this node rejects requests, unless it is only draining or building its index. */
  readonly whyNotReady: () => string | undefined
  readonly storeFailure: () => string | undefined
}

type Find = () => string | undefined

/** A node rejects registrations from 15/16 of its capacity on. */
const ALMOST_FULL_SHARE = 0.85
/** Twice the longest pause between two dials. */
const REMOVED_SHOWN_MS = 120_000
/** Whoever has a retired key can make any number of nodes. */
const REMOVED_MAX = 5

export class OwnProblems {
  readonly #init: OwnProblemsInit
  readonly #finders = new Map<ProblemKind, readonly Find[]>()
  /** The monotonic time at which each removed node last tried to connect. */
  readonly #removed = new LruMap<NodeId, number>(REMOVED_MAX)

  constructor(init: OwnProblemsInit) {
    this.#init = init
  }

  watchFor(kind: ProblemKind, find: Find): void {
    this.#finders.set(kind, [...(this.#finders.get(kind) ?? []), find])
  }

  noteRemovedNode(node: NodeId): void {
    this.#removed.set(node, this.#init.clock.monotonicMs())
  }

  /** Joins the findings of one kind, which keeps the report small. */
  findings(sight: Sight): readonly ProblemFinding[] {
    const { self, members } = sight.state
    const ofParts = [...this.#finders].flatMap(([kind, finders]) => finders.map((find) => [kind, find()] as const))
    const found = [...this.#ofRuntime(sight), ...ofParts].filter(([, detail]) => detail !== undefined)
    const findings = [...Map.groupBy(found, ([kind]) => kind)].map(
      ([kind, all]): ProblemFinding => ({ kind, nodes: [self], detail: all.map(([, detail]) => detail).join('; ') }),
    )
    const withOldKey = [...members.all()].flatMap(({ id, hasOldKey }) => (hasOldKey ? id : []))
    if (withOldKey.length > 0) findings.push({ kind: 'handover_waiting', nodes: withOldKey, subject: '' })
    return [...findings, ...this.#removedNodes(sight)]
  }

  /** A removed node dials every member, and is one problem all the same. It can be invited again. */
  #removedNodes({ state, now }: Sight): readonly ProblemFinding[] {
    return [...this.#removed.entries()]
      .filter(([id, atMs]) => now.monotonicMs - atMs < REMOVED_SHOWN_MS && state.members.get(id) === undefined)
      .map(([id]) => ({
        kind: 'removed_node_running',
        nodes: [state.self],
        subject: id,
        detail: nodeName(id, undefined),
      }))
  }

  #ofRuntime(sight: Sight): readonly (readonly [ProblemKind, string | undefined])[] {
    const { state, settings, searchModel, alive } = sight
    const { peers, whyNotReady, storeFailure } = this.#init
    const failure = storeFailure()
    const overruled = listed(overruledSettings(state))
    const share = state.units / state.settings.entitiesMax
    // Any other address belongs to a member that is missing or not connected, and that problem names it.
    const unexplained = addressProblems(sight).filter(
      ({ peer }) =>
        alive.size > 0 &&
        (peer === undefined ? alive.size === state.members.size : state.members.get(peer) === undefined),
    )
    return [
      ['store_failing', failure],
      ['node_syncing', state.ready ? when(peers.dormant.isBehind, FETCHING_REMOVALS) : SYNCING],
      ['node_not_ready', state.ready && failure === undefined ? whyNotReady() : undefined],
      ['node_draining', when(peers.isLeaving)],
      ['node_full', when(state.isFull)],
      ['node_almost_full', when(!state.isFull && share >= ALMOST_FULL_SHARE, `${Math.floor(100 * share)}`)],
      ['address_unreachable', listed(unexplained.map(({ text }) => text))],
      ['settings_ignored', overruled && `the policy of the cluster overrules ${overruled}`],
      ['model_unused', searchModel?.problem],
      ['inherited_data', when(state.inherited.size > 0, `${state.inherited.size}`)],
      ['dormant_limit', when(state.dormant.total.count >= (settings.dormantMax ?? Number.POSITIVE_INFINITY))],
    ]
  }
}

const when = (isFound: boolean, detail = ''): string | undefined => (isFound ? detail : undefined)

const listed = (items: readonly string[]): string | undefined => when(items.length > 0, AND.format(items))
