/** Dependencies of a gateway, and its interface to the node. */

import type { Registry } from '@rollcall/core'
import type { HttpServerInit, RouteRules } from '@rollcall/http'
import type { Plugged } from '@rollcall/module'
import type { HostPort, NodeId, Result } from '@rollcall/protocol'
import type { NodeConfig } from '@rollcall/settings'
import type { InjectOptions, LightMyRequestResponse } from 'fastify'
import type { Tuning } from './settings.ts'

export interface GatewayInit extends Omit<HttpServerInit, 'settings' | 'login'>, Plugged {
  readonly registry: Registry
  readonly config: NodeConfig
  readonly tuning?: Partial<Tuning>
  /** Returns the metrics in Prometheus text format. If absent, `GET /metrics` returns 404. */
  readonly metricsText?: () => Promise<string>
  /** Makes the node dial this multiaddr until it stops. If absent, `POST /v1/network/peers` returns 404. */
  readonly addPeer?: (address: string) => Result<NodeId>
  /** Moves the sessions to other nodes and rejects new writes. If absent, `POST /v1/admin/drain` returns 404. */
  readonly drain?: () => void
  /** Reverts `drain`. */
  readonly resume?: () => void
  /** Streams a copy of the store without the node key. If absent, `GET /v1/admin/backup` returns 404. */
  readonly backup?: () => AsyncIterable<Uint8Array>
}

export interface Gateway {
  /** All routes that it serves. */
  readonly routes: readonly RouteRules[]
  /**
   * Starts listening and resolves with the bound address. Port 0 selects a free port. Rejects if the address is
   * unavailable.
   */
  start(at: HostPort): Promise<HostPort>
  /**
   * Rejects new requests, sends native sessions the URLs of other nodes, and closes every socket with 1001. Closes the
   * server after the requests in progress. Connections still open after `stopTimeoutMs` are terminated. Idempotent.
   */
  stop(): Promise<void>
  /** Handles a request without a network connection. */
  inject(request: InjectOptions | string): Promise<LightMyRequestResponse>
}
