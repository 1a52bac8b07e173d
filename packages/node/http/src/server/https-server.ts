/** HTTPS server that can replace its certificate without closing connections. */
import type { RequestListener, Server, ServerOptions } from 'node:http'
import { createServer } from 'node:https'
import { Server as TlsServer } from 'node:tls'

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

/** Fastify sets this timeout only on servers that it creates itself, milliseconds. */
const KEEP_ALIVE_MS = 72_000

/** Returns the function with which Fastify creates its server. */
export const httpsFactory =
  (credentials: TlsCredentials, options: ServerOptions & { readonly requestTimeout: number }) =>
  (listener: RequestListener): Server =>
    createServer(
      { ...options, ...credentials, handshakeTimeout: options.requestTimeout, keepAliveTimeout: KEEP_ALIVE_MS },
      listener,
    )

/** Uses the renewed certificate for new connections. Returns a function that ends it. */
export const followRenewals = (server: Server, tls: TlsSource): (() => void) =>
  tls.onRenewed(() => {
    if (server instanceof TlsServer && tls.credentials !== undefined) server.setSecureContext(tls.credentials)
  })
