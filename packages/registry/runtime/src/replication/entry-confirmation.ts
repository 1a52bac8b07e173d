/** Finds out which full nodes have a change of an entry (C3c). Gossip has no acknowledgment, so they are asked for the entry. */
import { type Clock, type Confirmation, type Mesh, merge, type RegistryState } from '@rollcall/core'
import type { EntityId, NodeId } from '@rollcall/protocol'
import { CONFIRM_MS, confirmationOf } from './confirmations.ts'
import type { Fetcher } from './fetcher.ts'
import { connectedFullNodes } from './full-nodes.ts'

export interface EntryConfirmationInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly clock: Clock
  readonly fetcher: Pick<Fetcher, 'peek'>
}

const PAUSE_MS = 50

export const confirmationOfEntry = async (init: EntryConfirmationInit, id: EntityId): Promise<Confirmation> => {
  const { state, clock, fetcher } = init
  const own = state.entities.get(id)?.entry
  const endMs = clock.monotonicMs() + CONFIRM_MS
  const hasIt = async (peer: NodeId): Promise<boolean> => {
    while (own !== undefined && clock.monotonicMs() < endMs) {
      const [answer] = await Promise.allSettled([fetcher.peek(id, peer, endMs - clock.monotonicMs())])
      if (answer.status === 'rejected') return false
      if (answer.value.some((delta) => delta.kind === 'entry' && merge(delta.entry, own) === delta.entry)) return true
      await new Promise<void>((resolve) => clock.schedule(PAUSE_MS, resolve))
    }
    return false
  }
  const peers = connectedFullNodes(init)
  const answers = await Promise.all(peers.map(hasIt))
  // An edge node holds only the entries that it needs, so none is waited for.
  const edges = [...state.members.all()].flatMap((member) => (state.isEdge(member.id) ? member.id : []))
  return confirmationOf(state, [...peers.filter((_, at) => answers[at]), ...edges])
}
