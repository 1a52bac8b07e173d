import type { Connection, Libp2p } from '@libp2p/interface'
import type { Log } from '@rollcall/core'
import { type NodeId, parseNodeId } from '@rollcall/protocol'

/**
 * Returns the open connections to `peer`, newest last: libp2p keeps them in the order of opening. Filters all
 * connections, because creating a libp2p peer id costs more than comparing hundreds of strings.
 */
export const connectionsTo = (node: Libp2p, peer: NodeId): readonly Connection[] =>
  node.getConnections().filter(({ status, remotePeer }) => status === 'open' && remotePeer.toString() === peer)

/** Returns the ids of all peers with an open connection. */
export const connectedPeersOf = (node: Libp2p): ReadonlySet<NodeId> => {
  const open = node.getConnections().filter(({ status }) => status === 'open')
  return new Set(open.flatMap(({ remotePeer }) => parseNodeId(remotePeer.toString()) ?? []))
}

/** Aborts a connection. libp2p throws if it is already half closed. */
export const dropConnection = (connection: Connection, reason: string, log: Log): void => {
  try {
    connection.abort(new Error(reason))
  } catch (error) {
    log.debug('connection was already closing', { peer: String(connection.remotePeer), error: String(error) })
  }
}
