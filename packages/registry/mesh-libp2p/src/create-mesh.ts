import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { type Clock, type Log, MESH_PROTOCOLS, type Metrics, type ModuleProtocol, type Random } from '@rollcall/core'
import { type NodeId, parseNodeId } from '@rollcall/protocol'
import { type PeerAddress, parseAddress } from './addresses.ts'
import { Admission } from './admission.ts'
import { connectionsTo } from './connections.ts'
import { dialOver } from './dial.ts'
import { Dialer, type DialerInit } from './dialer.ts'
import { connectionGater } from './gater.ts'
import { createMeshNode, type MeshNode } from './libp2p-node.ts'
import { LibP2pMesh } from './mesh.ts'
import { PendingConnections } from './pending-connections.ts'
import { privateKeyOf } from './private-key.ts'
import { DEFAULT_LIMITS, INBOUND_HANDSHAKES_MAX, type MeshLimits } from './settings.ts'
import type { KnownPeer } from './targets.ts'

export interface MeshInit {
  /** Seed of the node's Ed25519 key, 32 bytes. It determines the node id. */
  readonly privateKeySeed: Uint8Array
  /** Multiaddrs to listen on, such as `/ip4/0.0.0.0/tcp/9001/ws`. If empty, this node only dials. */
  readonly listen: readonly string[]
  /** Multiaddrs announced to other nodes. If empty, the listen addresses of all interfaces are announced. */
  readonly announce: readonly string[]
  /** Multiaddrs to keep dialing, with or without `/p2p/<id>`. Addresses of this node are ignored. */
  readonly join: readonly string[]
  /** Peers from an earlier run. */
  readonly remembered?: readonly KnownPeer[]
  /** Certificate of this node (C1). */
  readonly certificate: Uint8Array
  /** Protocols whose requests it accepts beside those of the engine. */
  readonly protocols?: readonly ModuleProtocol[]
  readonly limits?: Partial<MeshLimits>
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
}

/**
 * Creates a mesh node on libp2p without starting it.
 *
 * @throws Error that names the setting if a seed, address or limit is invalid.
 */
export const createMesh = async (init: MeshInit): Promise<LibP2pMesh> => {
  if (init.privateKeySeed.byteLength !== 32) {
    throw new Error(`invalid private key seed: expected 32 bytes, got ${init.privateKeySeed.byteLength}`)
  }
  const limits = limitsOf(init.limits)
  const join = init.join.map((text) => requireAddress('join', text))
  for (const text of init.listen) requireAddress('listen', text)
  for (const text of init.announce) requireAddress('announce', text)

  const privateKey = privateKeyOf(init.privateKeySeed)
  const nodeId = requireNodeId(peerIdFromPrivateKey(privateKey).toString())
  const { clock, random, log, metrics } = init
  const dial: DialerInit['dial'] = (addresses, peer) => dialOver(node, clock)(addresses, peer)
  const dialer = new Dialer({ self: nodeId, clock, random, log, metrics, limits, dial }, join, init.remembered)
  const gater = connectionGater({
    isConnected: (peer) => connectionsTo(node, peer).length > 0,
    onAnswer: (address, peer) => dialer.answered(address, peer),
  })
  const pending = new PendingConnections(INBOUND_HANDSHAKES_MAX)
  const admission = new Admission({ self: nodeId, certificate: init.certificate, clock, random, log, metrics })
  const { listen, announce } = init
  const node: MeshNode = await createMeshNode({ privateKey, listen, announce, admission, pending, gater, limits, log })
  const ownAddresses = [...listen, ...announce]
  return new LibP2pMesh({
    protocols: [...MESH_PROTOCOLS, ...(init.protocols ?? [])],
    nodeId,
    node,
    dialer,
    ownAddresses,
    admission,
    pending,
    limits,
    clock,
    log,
    metrics,
  })
}

const limitsOf = (limits: Partial<MeshLimits> = {}): MeshLimits => {
  const all = { ...DEFAULT_LIMITS, ...limits }
  for (const [name, value] of Object.entries(all)) {
    if (!Number.isSafeInteger(value) || value < 1)
      throw new Error(`invalid limit ${name}: expected a positive integer, got ${value}`)
  }
  return all
}

const requireNodeId = (text: string): NodeId => {
  const id = parseNodeId(text)
  if (id === undefined) throw new Error(`invalid node id ${text}: expected 12D3KooW…`)
  return id
}

const requireAddress = (setting: string, text: string): PeerAddress => {
  const address = parseAddress(text)
  if ('problem' in address) throw new Error(`mesh ${setting}: ${address.problem}`)
  return address
}
