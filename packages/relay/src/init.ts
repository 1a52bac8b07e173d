/** Dependencies and settings of a relay. */
import type { Duplex } from 'node:stream'
import type { Clock, Log, LogFields, Metrics, Principal, Random, Registry } from '@rollcall/core'
import type { Authenticator, TlsSource } from '@rollcall/gateway'
import type { NodeId, RelayAddress, Verifier } from '@rollcall/protocol'

export interface RelayInit {
  readonly settings: RelaySettings
  readonly registry: Registry
  readonly authenticator: Authenticator
  /** Returns true if the principal may learn which entities exist. */
  readonly mayRead: (principal: Principal) => boolean
  readonly peers: PeerStreams
  readonly verifier: Verifier
  readonly tls: TlsSource | undefined
  readonly clock: Clock
  readonly random: Random
  readonly metrics: Metrics
  readonly log: Log
  /** Writes a line that the log must not omit. */
  readonly logCall: (message: string, fields: LogFields) => void
}

/** Byte streams to the other nodes. */
export interface PeerStreams {
  connected(): readonly NodeId[]
  /** Resolves with undefined if the peer has no relay. Rejects if it is unreachable. */
  open(peer: NodeId, readAheadBytes: number): Promise<Duplex | undefined>
  accept(readAheadBytes: number, onStream: (stream: Duplex, peer: NodeId) => void): Promise<void>
}

export interface RelaySettings {
  readonly address: RelayAddress
  readonly isEdge: boolean
  /** Audiences of the JSON Web Tokens that are meant for nodes. */
  readonly audiences: readonly string[]
  readonly trustProxy: boolean
  readonly tunnelsMax: number
  /** 0 means no limit. */
  readonly tunnelsPerAddressMax: number
  readonly openCallsMax: number
  /** Maximum bytes of a call in each direction. */
  readonly callBytesMax: number
  readonly idleMs: number
  readonly caller: QuotaSettings
  readonly agent: QuotaSettings
}

/** 0 switches a rate off. */
export interface QuotaSettings {
  readonly openCallsMax: number
  readonly callsPerMinute: number
  readonly bytesPerMinute: number
}
