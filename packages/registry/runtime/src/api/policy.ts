/** Tells the rest of the node what it must enforce, and whether it can be sure of that (P7, P9). */

import {
  type Clock,
  type ClusterPolicy,
  type EffectivePolicy,
  type Log,
  type Mesh,
  nodeName,
  type PolicyCertainty,
  type RegistryState,
} from '@rollcall/core'
import { ShortLivedMap } from '@rollcall/utils'
import { CONNECT_MS } from '../replication/catch-up.ts'
import { askOwnSettings } from '../replication/own-settings.ts'
import type { RuntimeSettings } from '../settings.ts'

export interface PolicyServiceInit {
  readonly state: RegistryState
  readonly settings: RuntimeSettings
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly hasAllDecisions: () => boolean
}

export class PolicyService implements ClusterPolicy {
  readonly #init: PolicyServiceInit
  /** Each relayed call has one. */
  readonly #listeners = new ShortLivedMap<symbol, () => void>()
  readonly #startedMs: number
  #notified: EffectivePolicy
  /** A peer reports a policy, and this node has none. That also happens to a node that has become ready alone. */
  #isBehind = false

  constructor(init: PolicyServiceInit) {
    this.#init = init
    this.#startedMs = init.clock.monotonicMs()
    this.#notified = this.current
  }

  get current(): EffectivePolicy {
    return this.#init.state.policy
  }

  /** A node that cannot join stays `blank`, so that its operator can ask it why. */
  get certainty(): PolicyCertainty {
    const { state, mesh, clock, hasAllDecisions } = this.#init
    if (this.#isBehind) return 'unsure'
    if (hasAllDecisions()) return 'sure'
    const haveAllReported = mesh.connectedPeers().every((peer) => state.members.get(peer)?.supported !== undefined)
    if (state.usedFeatures.has('policy') || !haveAllReported) return 'unsure'
    if (!state.isEdge()) return state.isNew && state.entities.size === 0 ? 'blank' : 'unsure'
    // Like a full node that finds no peer, an edge node goes on with what it knows.
    return state.members.size === 0 || clock.monotonicMs() - this.#startedMs >= CONNECT_MS ? 'blank' : 'unsure'
  }

  subscribe(listener: () => void): () => void {
    const key = Symbol()
    this.#listeners.set(key, listener)
    return () => this.#listeners.delete(key)
  }

  /** Call it after each step, before any stream gets the events of that step. */
  observe(): void {
    const { members, usedFeatures } = this.#init.state
    const isBehind =
      usedFeatures.has('policy') &&
      this.current.applied.length === 0 &&
      members.reporting().some(({ report }) => report.hasPolicy)
    if (this.#notified === this.current && isBehind === this.#isBehind) return
    this.#isBehind = isBehind
    this.#notified = this.current
    for (const listener of [...this.#listeners.values()]) listener()
  }

  async ofNodes(): ReturnType<ClusterPolicy['ofNodes']> {
    const { state, settings } = this.#init
    const others = [...state.members.all()].map(async (member) => ({
      name: nodeName(member.id, member),
      own: await askOwnSettings(this.#init, member.id),
    }))
    return [{ name: settings.name, own: state.own }, ...(await Promise.all(others))]
  }
}
