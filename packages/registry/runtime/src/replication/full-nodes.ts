/** Finds the full nodes, which hold all entities (F3). */
import { type Clock, isRefused, type Member, type MemberState, type Mesh, type RegistryState } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { dialable } from './dialable.ts'

/** Returns the connected full nodes, also those that are not ready. */
export const connectedFullNodes = ({ state, mesh }: { readonly state: RegistryState; readonly mesh: Mesh }): NodeId[] =>
  mesh.connectedPeers().filter((peer) => !state.isEdge(peer) && !isRefused(state, peer))

/** Returns the full nodes that serve requests, connected or not, in the given state. */
export const fullNodes = (
  { state, clock }: { readonly state: RegistryState; readonly clock: Clock },
  memberState: MemberState,
): Member[] =>
  [...state.members.all()].filter(
    (member) =>
      member.status?.ready === true &&
      member.status.mode === 'full' &&
      !isRefused(state, member.id) &&
      state.members.state(member, clock.monotonicMs()) === memberState,
  )

/** Returns the URLs to which an edge node passes requests (F3a). */
export const fullNodeUrls = (node: {
  readonly state: RegistryState
  readonly clock: Clock
  readonly mesh: Mesh
}): readonly string[] => {
  const urlsOf = (memberState: MemberState): readonly string[] => {
    const urls = fullNodes(node, memberState).flatMap(({ status }) => (status?.url ? [status.url] : []))
    return dialable(urls, node.mesh.addresses())
  }
  const urls = urlsOf('alive')
  // After a restart, a node answers requests before its next status arrives.
  return urls.length > 0 ? urls : urlsOf('suspect')
}
