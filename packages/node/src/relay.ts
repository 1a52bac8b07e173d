/** Prepares the relay of a node that has `relay.listen`. Other nodes do not load its code. */
import type { LibP2pMesh } from '@rollcall/mesh-libp2p'
import { type HostPort, isUnspecified, type RelayAddress } from '@rollcall/protocol'
import type { Relay, RelayInit } from '@rollcall/relay'
import type { Config } from './config/index.ts'
import { publicUrl, withPort } from './own-address.ts'

export interface RelayPlace {
  readonly listen: HostPort
  readonly address: RelayAddress
}

export const relayPlace = async (
  { relay, http }: Config,
  configured: HostPort,
  apiUrl: string,
): Promise<RelayPlace> => {
  const listen = await withPort(configured)
  const host = isUnspecified(listen.host) ? new URL(apiUrl).hostname.replace(/^\[|\]$/g, '') : listen.host
  const url = publicUrl(relay.publicUrl, { host, port: listen.port }, http.tlsKeyFile === '' ? 'http' : 'https')
  return { listen, address: { url, domain: relay.domain } }
}

type Parts = Omit<RelayInit, 'settings' | 'peers'> & { readonly mesh: LibP2pMesh }

export const createRelay = async (
  config: Config,
  { address }: RelayPlace,
  { mesh, ...parts }: Parts,
): Promise<Relay> => {
  const { Relay } = await import('@rollcall/relay')
  const { relay } = config
  return new Relay({
    ...parts,
    peers: {
      connected: () => mesh.connectedPeers(),
      open: (peer, readAheadBytes) => mesh.streams.open(peer, readAheadBytes),
      accept: (readAheadBytes, onStream) => mesh.streams.accept(readAheadBytes, onStream),
    },
    settings: {
      address,
      isEdge: config.node.mode === 'edge',
      audiences: config.access.issuers.flatMap(({ audiences }) => audiences),
      trustProxy: config.http.trustProxy,
      tunnelsMax: relay.tunnels,
      tunnelsPerAddressMax: config.limits.socketsPerAddress,
      openCallsMax: relay.openCalls,
      callBytesMax: relay.callBytes,
      idleMs: relay.idleSeconds * 1000,
      caller: {
        openCallsMax: relay.callerOpenCalls,
        callsPerMinute: relay.callerCallsPerMinute,
        bytesPerMinute: relay.callerBytesPerMinute,
      },
      agent: {
        openCallsMax: relay.agentOpenCalls,
        callsPerMinute: relay.agentCallsPerMinute,
        bytesPerMinute: relay.agentBytesPerMinute,
      },
    },
  })
}
