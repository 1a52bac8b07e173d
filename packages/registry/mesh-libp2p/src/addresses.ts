import { type Component, multiaddr } from '@multiformats/multiaddr'
import { type NodeId, parseNodeId } from '@rollcall/protocol'

/** Parsed multiaddr that this mesh can dial. */
export interface PeerAddress {
  /** The multiaddr without `/p2p/<id>`. */
  readonly bare: string
  /** Node id at the end of the multiaddr, if any. */
  readonly peer: NodeId | undefined
  /** The host is a DNS name, so another node may answer later. */
  readonly byName: boolean
}

/** Parses a multiaddr. Returns the problem if this mesh cannot dial it. */
export const parseAddress = (text: string): PeerAddress | { readonly problem: string } => {
  let parts: readonly Component[]
  try {
    parts = multiaddr(text).getComponents()
  } catch (error) {
    return { problem: `invalid multiaddr ${text}: ${error instanceof Error ? error.message : error}` }
  }
  const last = parts.at(-1)
  const hasId = last?.name === 'p2p'
  const bareParts = hasId ? parts.slice(0, -1) : parts
  const transport = bareParts.at(-1)?.name
  if ((transport !== 'ws' && transport !== 'wss') || bareParts.some(({ name }) => name === 'p2p')) {
    return { problem: `unsupported address ${text}: expected a WebSocket address such as /dns4/node-a/tcp/9001/ws` }
  }
  const peer = hasId ? parseNodeId(last.value ?? '') : undefined
  if (hasId && peer === undefined) return { problem: `invalid peer id in ${text}: expected a node id (12D3KooW…)` }
  return {
    bare: hasId ? text.replace(/\/(p2p|ipfs)\/[^/]+\/?$/, '') : text,
    peer,
    byName: bareParts[0]?.name.startsWith('dns') ?? false,
  }
}

/** Returns the addresses of a peer that can be dialed, in order, without id and duplicates. */
export const bareAddressesOf = (peer: NodeId, addresses: readonly string[]): readonly string[] => {
  const bare = addresses.flatMap((text) => {
    const address = parseAddress(text)
    if ('problem' in address || (address.peer !== undefined && address.peer !== peer)) return []
    return [address.bare]
  })
  return [...new Set(bare)]
}
