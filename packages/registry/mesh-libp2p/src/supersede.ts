import { SIMULTANEOUS_MS } from './settings.ts'

export interface OpenConnection {
  readonly direction: 'inbound' | 'outbound'
  readonly openedAtMs: number
}

/**
 * Returns the connections to close after `fresh` opened in addition to the `older` ones to the same peer.
 *
 * There are two causes. If both sides dialed simultaneously, both must keep the same connection: the one that the
 * lesser id dialed. If the peer reconnected before its old connection was found dead, the old one must go at once.
 * Otherwise gossipsub keeps its dead stream. If both connections were dialed by one side, only the other side decides,
 * so that the decisions cannot conflict.
 *
 * @param selfIsSmaller true if this node's id is the lesser of the two.
 */
export const superseded = <C extends OpenConnection>(fresh: C, older: readonly C[], selfIsSmaller: boolean): C[] => {
  const losers = new Set<C>()
  for (const old of older) {
    if (old.direction === fresh.direction) {
      if (fresh.direction === 'inbound') losers.add(old)
    } else if (fresh.openedAtMs - old.openedAtMs > SIMULTANEOUS_MS) {
      losers.add(old)
    } else {
      const kept = selfIsSmaller ? 'outbound' : 'inbound'
      losers.add(fresh.direction === kept ? old : fresh)
    }
  }
  return [...losers]
}
