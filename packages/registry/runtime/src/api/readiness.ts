/** Decides in one place whether this node accepts reads and writes, and names the reason if not. */
import {
  type Clock,
  isAhead,
  isLeftBehind,
  type Mesh,
  missedFeatures,
  type NodeUse,
  type RegistryState,
} from '@rollcall/core'
import { type Failure, fail, type MemberSigner } from '@rollcall/protocol'
import type { Loop } from '../engine/loop.ts'
import { fullNodes, fullNodeUrls } from '../replication/full-nodes.ts'
import type { Membership } from '../replication/membership.ts'

export interface ReadinessInit {
  readonly state: RegistryState
  readonly loop: Loop
  readonly clock: Clock
  readonly mesh: Mesh
  readonly membership: Membership
  readonly signer: MemberSigner
  readonly isEdgeBehind: () => boolean
  readonly lacksTunnels?: () => boolean
}

/** Reason to reject searches and lists after the start. Writes and heartbeats are accepted. */
export const INDEX_INCOMPLETE = 'the search index of this node is not complete yet'
const UNSYNCED = 'this node has not yet synced with the cluster'
const OLD_DATA = `${UNSYNCED}, and was down for over an hour, so it may have missed revocations; start another node, or if none is left, run \`rollcall node trust-data\` on the machine of this one`
const LEFT_BEHIND =
  'most other nodes have a new cluster key; restart this node with their handover, or stop it if it was removed'
const AHEAD =
  'this node has a new cluster key, and watchers are still connected to nodes with the old one; restart the next node with the handover'
const NO_FULL_NODE_URL =
  'the full nodes announce only loopback URLs; set their http.public_url to addresses that this edge node can reach'

export class Readiness {
  readonly #init: ReadinessInit
  #isDraining = false
  #isStopping = false

  constructor(init: ReadinessInit) {
    this.#init = init
  }

  stop(): void {
    this.#isStopping = true
  }

  drain(): void {
    this.#isDraining = true
  }

  /** Reverts `drain`. */
  resume(): void {
    this.#isDraining = false
  }

  /** False after a start, while this node waits for what it has missed (S4). */
  get hasCaughtUp(): boolean {
    return this.#init.state.ready && !this.#init.isEdgeBehind()
  }

  /** Returns why this node does not accept writes; undefined if it does. */
  problem(use: NodeUse = 'everything'): string | undefined {
    if (this.#isStopping) return 'this node is stopping'
    if (this.#isDraining) return 'this node is draining'
    return this.readProblem(use)
  }

  /** Returns why the answers of this node could be wrong; undefined if they are not. */
  readProblem(use: NodeUse = 'reads'): string | undefined {
    const { state, loop, clock, membership, signer } = this.#init
    if (membership.isRemoved(state.self, signer.certificate))
      return 'this node was removed from the cluster; ask a member for an invitation'
    if (isLeftBehind(state)) return LEFT_BEHIND
    const missed = missedFeatures(state)
    if (missed.length > 0)
      return `the cluster uses features that this version lacks (${missed.join(', ')}); upgrade this node`
    // The agents of a restarted node must not wait for its peers.
    if (use === 'sessions' ? state.isNew : !state.ready) return state.hasOldData ? OLD_DATA : UNSYNCED
    if (this.#isIsolated) return 'this edge node is connected to no full node'
    if (use !== 'sessions' && !this.hasCaughtUp) return UNSYNCED
    // The loop waits for the store, so agents that stopped would remain active here.
    if (loop.failing !== undefined) return loop.failing
    return state.members.contradictClock({ monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() })
      ? 'the clock of this node differs from those of most members by more than the allowed skew'
      : undefined
  }

  /** Sends callers to the nodes that can still serve them (C10g). This node takes sessions, in case those nodes never return. */
  handoverProblem(): string | undefined {
    const { state, lacksTunnels } = this.#init
    return isAhead(state) && lacksTunnels?.() ? AHEAD : undefined
  }

  /** Returns why an edge node cannot pass on requests. Heartbeats still reach the full nodes through the mesh. */
  forwardProblem(): string | undefined {
    return this.#init.state.isEdge() && fullNodeUrls(this.#init).length === 0 ? NO_FULL_NODE_URL : undefined
  }

  /** Returns the failure of a write that was not applied. The client may retry at another node. */
  rejectsWrites(): Failure | undefined {
    const reason = this.problem()
    if (reason === undefined) return undefined
    const code = this.#init.loop.failing === undefined ? 'node_not_ready' : 'storage_unavailable'
    return fail(code, `${reason}; the request was not applied`)
  }

  /** What the retired key decides here would count at no other node. */
  rejectsRetiredKey(): Failure | undefined {
    return isLeftBehind(this.#init.state) ? fail('node_not_ready', LEFT_BEHIND) : undefined
  }

  /** Like `rejectsWrites`, for the requests of operators, which a node also takes while it syncs or drains. */
  rejectsForStore(): Failure | undefined {
    const { failing } = this.#init.loop
    return failing === undefined ? undefined : fail('storage_unavailable', `${failing}; the request was not applied`)
  }

  /**
   * Returns the failure of a write that the engine has, but has not stored. Its code is `timeout` also if the store fails:
   * clients of every release then allow for a write that is applied later, and try the next node.
   */
  unfinishedWrite(): Failure {
    const { failing } = this.#init.loop
    return failing === undefined
      ? fail('timeout', 'no answer in time; read the instance to see if the request was applied')
      : fail('timeout', `${failing}; the change may still be applied when the disk works again`)
  }

  /**
   * Heartbeats are accepted while the node syncs. Only a node that drains, stops, is isolated or left behind, or has a failing
   * store rejects them.
   */
  get acceptsHeartbeats(): boolean {
    return !this.#isDraining && this.acceptsGoodbyes && !isLeftBehind(this.#init.state)
  }

  /** A client that stops while this node drains has no reason to move first. */
  get acceptsGoodbyes(): boolean {
    return !this.#isStopping && !this.#isIsolated && this.#init.loop.failing === undefined
  }

  /** True for an edge node without a full node, which would otherwise keep its agents from nodes that others can see. */
  get #isIsolated(): boolean {
    const { state } = this.#init
    return state.isEdge() && fullNodes(this.#init, 'alive').length === 0
  }

  /**
   * Returns the failure of a read for which "not found" would be a guess: this node has no current state (S4), its
   * clock is wrong, or it could not ask the others.
   */
  rejectsReads({ isCertain = true }: { readonly isCertain?: boolean } = {}): Failure | undefined {
    const reason = this.readProblem()
    if (reason !== undefined) return fail('node_not_ready', reason)
    return isCertain ? undefined : fail('node_not_ready', 'this node could not ask the others; retry later')
  }
}
