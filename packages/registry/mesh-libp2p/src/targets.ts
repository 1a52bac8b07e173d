import type { NodeId } from '@rollcall/protocol'

/** Peer with multiaddrs at which it was found, without `/p2p/<id>`. */
export interface KnownPeer {
  readonly id: NodeId
  readonly addresses: readonly string[]
}

/** Peer to stay connected to, known by its id or only by an address. */
export interface Target {
  readonly configured: boolean
  /** Known from an earlier run. */
  remembered: boolean
  /** Expected id; undefined if only the address is known. */
  readonly pinned: NodeId | undefined
  /** Id found by the last dial. */
  peer: NodeId | undefined
  /** Member that has named this address as its own. Another node may be there now, so the address is still dialed. */
  claimedBy: NodeId | undefined
  readonly byName: boolean
  /** Configured addresses are dialed first, then learned ones, newest first. */
  configuredAddresses: readonly string[]
  learnedAddresses: readonly string[]
  /** Dials since gossip last worked with this peer. */
  attempts: number
  /** Time since which gossip works with this peer; undefined while it does not. */
  reachedAtMs: number | undefined
  /** Connections in a row that ended within `STABLE_MS`. */
  flaps: number
  /** Time of the next dial; undefined while connected and before the first sweep. */
  dueAtMs: number | undefined
  /** Neither dialed nor seen connected yet. */
  fresh: boolean
  dialing: boolean
  /** The last dial found this node, or a connected one that it could not name. */
  redundant: boolean
  /** Reason of the last failure; undefined after a success. */
  problem: string | undefined
}

export const newTarget = (known: Pick<Target, 'configured' | 'pinned' | 'byName' | 'configuredAddresses'>): Target => ({
  ...known,
  remembered: false,
  peer: known.pinned,
  claimedBy: undefined,
  learnedAddresses: [],
  attempts: 0,
  reachedAtMs: undefined,
  flaps: 0,
  dueAtMs: undefined,
  fresh: true,
  dialing: false,
  redundant: false,
  problem: undefined,
})

/** Returns the node that was last known at the addresses of a target. */
export const ownerOf = ({ peer, claimedBy }: Target): NodeId | undefined => peer ?? claimedBy

export const addressesOf = ({ configuredAddresses, learnedAddresses }: Target): readonly string[] => [
  ...new Set([...configuredAddresses, ...learnedAddresses]),
]
