/** Finds out who sends a request, also through an edge node (P3). */
import type { IncomingMessage } from 'node:http'
import type { Principal } from '@rollcall/core'
import { addressOf, forwardedAddress } from '../address.ts'
import type { HttpSettings } from '../settings.ts'
import type { WebPages } from './web-pages.ts'

export interface Caller {
  readonly principal: Principal
  /** Address for `access.open_networks`. Empty if it must match none. */
  readonly address: string
  /** The edge node that passed the request on does not let this caller read. */
  readonly isDenied: boolean
}

/** Headers by which proxies, edge nodes and linked registries show themselves. */
const FORWARDER_HEADERS = ['via', 'forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip']

/**
 * Returns the address of a caller that asks for itself. Everyone behind a forwarder would otherwise inherit its address, and
 * so would every web page that someone in an open network visits.
 */
export const ownAddress = (
  request: IncomingMessage,
  { settings, pages }: { readonly settings: HttpSettings; readonly pages: WebPages },
): string => (pages.denial(request.headers, 'network') === undefined ? senderAddress(request, settings) : '')

/** Like `ownAddress`, but also for a web page. */
export const senderAddress = (request: IncomingMessage, { http }: HttpSettings): string => {
  const { headers } = request
  if (headers.via?.includes('rollcall')) return ''
  if (FORWARDER_HEADERS.every((name) => headers[name] === undefined)) return addressOf(request, false)
  return forwardedAddress(request, http.trustProxy) ?? ''
}
