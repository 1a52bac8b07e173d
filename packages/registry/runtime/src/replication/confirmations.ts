/**
 * Finds out which members have stored the decisions of this node (C3c). Each announces the digest of its decisions once a new one is on
 * its disk, so this needs no request.
 */
import {
  type Clock,
  type Confirmation,
  hasFailingStore,
  isRefused,
  type Mesh,
  nodeName,
  type RegistryState,
} from '@rollcall/core'
import { base16, type NodeId, type NodeStatus } from '@rollcall/protocol'
import { inTime } from '../engine/in-time.ts'

/** For this long, the answer to a change waits for the other nodes. */
export const CONFIRM_MS = 2_000

interface ConfirmationsInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly clock: Clock
}

type StatusListener = (peer: NodeId, status: NodeStatus | undefined) => void

export const confirmationOf = (state: RegistryState, confirmed: readonly NodeId[]): Confirmation => {
  const members = [...state.members.all()]
  const full = members.filter(({ id }) => !state.isEdge(id))
  // A node that has just joined knows the members that are away only from the reports of the others. Those still name one that was just removed.
  const away = state.members.unheardOf().filter((id) => !state.decisions.voids(id, 0))
  return {
    unconfirmed: members.filter(({ id }) => !confirmed.includes(id)).map((member) => nodeName(member.id, member)),
    stored: 1 + full.filter(({ id }) => confirmed.includes(id)).length,
    fullNodes: 1 + full.length + away.length,
  }
}

export class Confirmations {
  readonly #init: ConfirmationsInit
  readonly #listeners = new Set<StatusListener>()

  constructor(init: ConfirmationsInit) {
    this.#init = init
  }

  onStatus(peer: NodeId, status: NodeStatus): void {
    for (const listener of this.#listeners) listener(peer, status)
  }

  async wait(): Promise<Confirmation> {
    const { state, mesh, clock } = this.#init
    const awaited = mesh.connectedPeers().filter((peer) => !isRefused(state, peer))
    const [digests, confirmed] = [new Set<string>(), new Set<NodeId>()]
    let listener: StatusListener = () => undefined
    const complete = new Promise<void>((resolve) => {
      listener = (peer, status) => {
        // Decisions are never deleted, so each later digest of this node covers the present ones too.
        digests.add(base16(state.decisions.digest))
        const member = state.members.get(peer)
        const isFailing = member !== undefined && hasFailingStore({ ...member, status })
        if (status !== undefined && !isFailing && digests.has(base16(status.decisions))) confirmed.add(peer)
        if (awaited.every((one) => confirmed.has(one))) resolve()
      }
    })
    for (const { id, status } of state.members.all()) listener(id, status)
    this.#listeners.add(listener)
    if (awaited.length > 0) await inTime(clock, CONFIRM_MS, complete)
    this.#listeners.delete(listener)
    return confirmationOf(state, [...confirmed])
  }
}
