/** Dependencies of a gateway, and its interface to the node. */

import type { Alerts, Clock, Log, Metrics, Random, Registry } from '@rollcall/core'
import type { NodeId, Result, Signer, Verifier } from '@rollcall/protocol'
import type { InjectOptions, LightMyRequestResponse } from 'fastify'
import type { Authenticator } from './access/authenticator.ts'
import type { ReadAccess } from './access/read-access.ts'
import type { RelayPort } from './api/relay.ts'
import type { GatewayContext, GatewayInfo } from './context.ts'
import type { Login } from './login/login.ts'
import type { Route } from './routing/route.ts'
import type { GatewaySettings } from './settings.ts'

export interface GatewayInit {
  readonly registry: Registry
  /** Overrides of `GATEWAY_DEFAULTS`. */
  readonly settings?: Partial<GatewaySettings>
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
  /** Signs the identity proof of this node. */
  readonly signer: Signer
  /** Verifies the cards of agents. */
  readonly verifier: Verifier
  /** Returns the metrics in Prometheus text format. If absent, `GET /metrics` returns 404. */
  readonly metricsText?: () => Promise<string>
  readonly info: GatewayInfo
  /** Certificate of the API. Absent without TLS. */
  readonly tls?: TlsSource | undefined
  /** If absent, no token is accepted. */
  readonly authenticator?: Authenticator
  /** Absent without an OpenID Connect issuer. */
  readonly login?: Login | undefined
  /** Makes the node dial this multiaddr until it stops. If absent, `POST /v1/network/peers` returns 404. */
  readonly addPeer?: (address: string) => Result<NodeId>
  /**
   * Returns the URLs of the full nodes that serve requests. If present, this is an edge node: it passes them all requests
   * that are not about itself (F3).
   */
  readonly fullNodeUrls?: (() => readonly string[]) | undefined
  /** Moves the sessions to other nodes and rejects new writes. If absent, `POST /v1/admin/drain` returns 404. */
  readonly drain?: () => void
  /** Reverts `drain`. */
  readonly resume?: () => void
  /** Streams a copy of the store without the node key. If absent, `GET /v1/admin/backup` returns 404. */
  readonly backup?: () => AsyncIterable<Uint8Array>
  /** Absent on a node without receivers. */
  readonly alerts?: Alerts | undefined
  /** If absent, the node accepts no tunnels. */
  readonly relay?: RelayPort | undefined
  /** Creates further routes. */
  readonly extension?: (shared: GatewayContext) => Extension
}

export interface Extension {
  readonly routes: readonly Route[]
  /** Ends waiting requests and subscriptions when the gateway stops. */
  stop(): void
}

/** Certificate that can be renewed while the gateway runs. */
export interface TlsSource {
  /** Public key fingerprint of the current certificate: `sha256:` and hexadecimal digits. */
  readonly spkiFingerprint: string
  /** Current certificate and key (PEM). Undefined if a reverse proxy terminates TLS. */
  readonly credentials: TlsCredentials | undefined
  /** Calls the listener after each renewal. Returns a function that ends it. */
  onRenewed(listener: () => void): () => void
}

export interface TlsCredentials {
  readonly cert: string
  readonly key: string
}

export interface Gateway {
  /** All routes that it serves. */
  readonly routes: readonly Route[]
  readonly readAccess: ReadAccess
  /**
   * Starts listening and resolves with the bound address. Port 0 selects a free port. Rejects if the address is
   * unavailable.
   */
  start(at: { readonly host: string; readonly port: number }): Promise<{ readonly host: string; readonly port: number }>
  /**
   * Rejects new requests, sends native sessions the URLs of other nodes, and closes every socket with 1001. Closes the
   * server after the requests in progress. Connections still open after `stopTimeoutMs` are terminated. Idempotent.
   */
  stop(): Promise<void>
  /** Handles a request without a network connection. */
  inject(request: InjectOptions | string): Promise<LightMyRequestResponse>
}
