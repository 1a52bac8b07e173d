import type { ProxyChoice } from '@rollcall/protocol'

/** A request that got no answer. */
export class OutboundError extends Error {
  /** Such as `ECONNREFUSED`, `PRIVATE_ADDRESS` or `PROXY_403`. Unlike the message, it contains no part of the URL. */
  readonly code: string
  /** False if no byte of the request was sent. */
  readonly mayHaveArrived: boolean
  /** Words that name the proxy, to be appended to a cause. Empty without one. */
  readonly via: string

  constructor(
    cause: unknown,
    { mayHaveArrived, proxy }: { readonly mayHaveArrived: boolean; readonly proxy?: ProxyChoice | undefined },
  ) {
    // A host with two addresses fails with one error for each.
    const first: NodeJS.ErrnoException = cause instanceof AggregateError ? cause.errors[0] : cause
    super(`${first.message || first.code}${viaOf(proxy)}`, { cause })
    this.code = CODES[String(first.code)] ?? (typeof first.code === 'string' ? first.code : first.name)
    this.mayHaveArrived = mayHaveArrived
    this.via = viaOf(proxy)
  }
}

/** The codes of undici, by the names that operators know. */
const CODES: Readonly<Record<string, string>> = {
  UND_ERR_SOCKET: 'ECONNRESET',
  UND_ERR_CONNECT_TIMEOUT: 'ETIMEDOUT',
  UND_ERR_HEADERS_TIMEOUT: 'ETIMEDOUT',
}

export const viaOf = (proxy: ProxyChoice | undefined): string =>
  proxy === undefined ? '' : ` (through the proxy ${proxy.origin} of ${proxy.variable})`

export const withCode = (code: string, message: string): Error => Object.assign(new Error(message), { code })
