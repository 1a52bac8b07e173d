/** Adds peers to a running node. */
import type { Mesh } from '@rollcall/core'
import { fail, type NodeId, ok, parseNodeId, type Result } from '@rollcall/protocol'
import { isMultiaddr } from './config/index.ts'

/**
 * Keeps a connection to `address`, like one to a member. The address must end with the node id, which authenticates the
 * peer.
 */
export const addPeer = (mesh: Mesh, address: string): Result<NodeId> => {
  const [, id = ''] = /\/p2p\/([^/]+)$/.exec(address) ?? []
  const peer = parseNodeId(id)
  if (!isMultiaddr(address) || peer === undefined) {
    return fail(
      'validation_failed',
      'invalid address: expected a WebSocket multiaddr with a node id, such as /dns4/node-b/tcp/9001/ws/p2p/12D3KooW…',
      { field: 'address' },
    )
  }
  if (peer === mesh.nodeId)
    return fail('validation_failed', 'invalid address: it is the address of this node', { field: 'address' })
  mesh.learn(peer, [address])
  return ok(peer)
}
