/** All that a module may use of its node. */
import type { IncomingHttpHeaders } from 'node:http'
import type { Duplex, Readable } from 'node:stream'
import type { Clock, Log, LogFields, MetricSpecs, MetricsWith, Random, Registry, RequestOptions } from '@rollcall/core'
import type { Authenticator, Login, NodeInfo, TlsSource } from '@rollcall/http'
import type { EntityId, NodeId, RelayAddress, Result, Signer, Verifier } from '@rollcall/protocol'
import type { ConfigOf, NodeConfig, Setting } from '@rollcall/settings'
import type { CallsPort } from './calls.ts'
import type { Cards } from './cards.ts'
import type { EncoderPort } from './encoder.ts'

export interface Host<Settings extends readonly Setting[], Own extends MetricSpecs = Record<never, never>> {
  readonly config: NodeConfig & ConfigOf<Settings>
  readonly metrics: MetricsWith<Own>
  readonly registry: Registry
  readonly peers: Peers
  readonly rows: Rows
  /** Has those of the modules before this one in `create`, and all of them afterwards. */
  readonly ports: Ports
  readonly info: NodeInfo
  readonly authenticator: Authenticator
  /** Absent without TLS. */
  readonly tls?: TlsSource | undefined
  /** Present on an edge node. Returns the URLs of the full nodes that serve requests. */
  readonly fullNodeUrls?: (() => readonly string[]) | undefined
  /** Key of this node. */
  readonly signer: Signer
  readonly verifier: Verifier
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  /** Writes a line that the limits of the log must not omit. */
  readonly record: (message: string, fields: LogFields) => void
}

/** The same module on the other nodes. */
export interface Peers {
  connected(): readonly NodeId[]
  /** @throws MeshError */
  request(peer: NodeId, body: Uint8Array, options: RequestOptions): Promise<Uint8Array>
  /** Resolves with undefined if the peer accepts no streams. Rejects if it is unreachable. */
  open(peer: NodeId, readAheadBytes: number): Promise<Duplex | undefined>
  accept(readAheadBytes: number, onStream: (stream: Duplex, peer: NodeId) => void): Promise<void>
}

/** What the module keeps on disk. Backups contain it. */
export interface Rows {
  /** In the order of their keys. `from` is the least key. */
  values(options?: { readonly reverse?: boolean; readonly from?: string }): AsyncIterable<Uint8Array>
  /** Applies all changes or none, durably. Undefined deletes a row. @throws StoreError */
  write(changes: readonly (readonly [key: string, value: Uint8Array | undefined])[]): Promise<void>
}

export interface Ports {
  readonly cards: Cards
  readonly calls?: CallsPort
  readonly encoder?: EncoderPort
  readonly login?: Login
  readonly relay?: RelayPort
}

/** The address of the relay, and the way to the cards of exposed agents. */
export interface RelayPort {
  readonly address: RelayAddress
  requestCard(agent: EntityId, path: string, signal: AbortSignal): Promise<Result<RelayedAnswer>>
}

export type RelayedAnswer = Readable & {
  readonly statusCode?: number | undefined
  readonly headers: IncomingHttpHeaders
}
