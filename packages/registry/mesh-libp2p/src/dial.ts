import type { Libp2p } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import type { Clock } from '@rollcall/core'
import { type NodeId, parseNodeId } from '@rollcall/protocol'
import type { DialOutcome } from './dialer.ts'
import { DIAL_TIMEOUT_MS } from './settings.ts'

/** Dials a peer over libp2p within `DIAL_TIMEOUT_MS`. Succeeds only if the peer proves its id. */
export const dialOver =
  (node: Libp2p, clock: Clock) =>
  async (addresses: readonly string[], peer: NodeId | undefined): Promise<DialOutcome> => {
    const timeout = new AbortController()
    const cancelTimeout = clock.schedule(DIAL_TIMEOUT_MS, () => timeout.abort())
    try {
      const suffix = peer === undefined ? '' : `/p2p/${peer}`
      const connection = await node.dial(
        addresses.map((address) => multiaddr(address + suffix)),
        { signal: timeout.signal },
      )
      const answered = parseNodeId(connection.remotePeer.toString())
      return answered === undefined
        ? { kind: 'failed', reason: 'the remote peer id is not a node id' }
        : { kind: 'connected', peer: answered }
    } catch (error) {
      if (error instanceof Error && error.name === 'InvalidPeerIdError') return { kind: 'self' }
      if (error instanceof Error && error.message.includes('gater.denyOutboundEncryptedConnection'))
        return { kind: 'duplicate' }
      return { kind: 'failed', reason: error instanceof Error ? error.message : String(error) }
    } finally {
      cancelTimeout()
    }
  }
