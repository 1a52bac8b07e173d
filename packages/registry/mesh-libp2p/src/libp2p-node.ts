import type { GossipSub } from '@libp2p/gossipsub'
import { type Identify, identify } from '@libp2p/identify'
import type { ConnectionGater, Libp2p, PrivateKey } from '@libp2p/interface'
import { type Ping, ping } from '@libp2p/ping'
import { yamux } from '@libp2p/yamux'
import type { Log } from '@rollcall/core'
import { createLibp2p } from 'libp2p'
import type { Admission } from './admission.ts'
import { gossipService } from './gossip.ts'
import type { PendingConnections } from './pending-connections.ts'
import { quietLogger } from './quiet-logger.ts'
import {
  ADMISSION_TIMEOUT_MS,
  DIAL_ADDRESS_TIMEOUT_MS,
  DIAL_TIMEOUT_MS,
  DIALS_MAX,
  INBOUND_CONNECTIONS_PER_SECOND,
  type MeshLimits,
  PING_INTERVAL_MS,
  PING_TIMEOUT_MS,
} from './settings.ts'
import { webSocketTransport } from './ws-transport.ts'

export type MeshNode = Libp2p<{ identify: Identify; ping: Ping; pubsub: GossipSub }>

export interface MeshNodeInit {
  readonly privateKey: PrivateKey
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly admission: Admission
  readonly pending: PendingConnections
  readonly gater: ConnectionGater
  readonly limits: MeshLimits
  readonly log: Log
}

/**
 * Creates the libp2p node of this mesh without starting it: WebSockets, Noise, Yamux and gossipsub. It never dials by
 * itself.
 */
export const createMeshNode = (init: MeshNodeInit): Promise<MeshNode> =>
  createLibp2p({
    start: false,
    privateKey: init.privateKey,
    logger: quietLogger(init.log),
    nodeInfo: { name: 'rollcall' },
    addresses: { listen: [...init.listen], announce: [...init.announce] },
    transports: [webSocketTransport(init.pending)],
    connectionEncrypters: [init.admission.encrypter()],
    streamMuxers: [yamux()],
    connectionGater: init.gater,
    connectionManager: {
      maxConnections: init.limits.connectionsMax,
      inboundConnectionThreshold: INBOUND_CONNECTIONS_PER_SECOND,
      // `PendingConnections` bounds them. libp2p would reject the newest.
      maxIncomingPendingConnections: Number.MAX_SAFE_INTEGER,
      maxParallelDials: DIALS_MAX,
      dialTimeout: DIAL_TIMEOUT_MS,
      inboundUpgradeTimeout: ADMISSION_TIMEOUT_MS,
      addressDialTimeout: DIAL_ADDRESS_TIMEOUT_MS,
      // The dialer rotates the addresses. The default order would start each attempt with the same dead address.
      addressSorter: () => 0,
    },
    connectionMonitor: { pingInterval: PING_INTERVAL_MS, pingTimeout: { minTimeout: PING_TIMEOUT_MS } },
    services: { identify: identify(), ping: ping(), pubsub: gossipService() },
  })
