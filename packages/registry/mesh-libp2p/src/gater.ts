import type { ConnectionGater, PeerId } from '@libp2p/interface'
import { type NodeId, parseNodeId } from '@rollcall/protocol'

export interface GaterInit {
  isConnected(peer: NodeId): boolean
  /** Reports the peer that answered at a dialed address. */
  onAnswer(address: string, peer: NodeId): void
}

/**
 * Rejects peers without an Ed25519 id, and second connections to the same peer. `Admission` has checked membership
 * before.
 *
 * A dial of an address without an id finds out here which peer it reached. If that peer is already connected, the dial
 * ends before the peer sees a new connection.
 */
export const connectionGater = (init: GaterInit): ConnectionGater => {
  const nodeIdOf = (peer: PeerId): NodeId | undefined => parseNodeId(peer.toString())
  return {
    denyDialPeer: (peer) => nodeIdOf(peer) === undefined,
    denyInboundEncryptedConnection: (peer) => nodeIdOf(peer) === undefined,
    denyOutboundEncryptedConnection: (peer, connection) => {
      const id = nodeIdOf(peer)
      if (id === undefined) return true
      init.onAnswer(connection.remoteAddr.toString(), id)
      return init.isConnected(id)
    },
  }
}
