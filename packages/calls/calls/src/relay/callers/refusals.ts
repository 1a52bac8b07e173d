/** Refuses callers, and tells them where to log in (RFC 9728). No answer depends on whether an agent exists (R2). */
import type { Principal } from '@rollcall/core'
import { challengeOf, type RelayResource } from '@rollcall/http'
import type { CallFailure, Failure } from '@rollcall/protocol'
import type { RelayInit } from '../init.ts'
import type { Exchange } from './exchange.ts'
import { requestedBy } from './target.ts'

const METADATA = /^\/\.well-known\/oauth-protected-resource(?:$|[/?])/

export const refuseCaller = (init: RelayInit, exchange: Exchange, failure: CallFailure, principal: Principal): void => {
  const dialed = dialedBy(init, exchange)
  exchange.fail(failure, dialed && challengeOf(failure, principal, dialed.challengeParameters))
}

/**
 * Answers a request for the metadata that has reached no agent. An agent that admits the caller thus keeps its own.
 * Returns false for other requests.
 */
export const serveMetadata = (init: RelayInit, exchange: Exchange, { code }: Failure): boolean => {
  const { method } = exchange.request
  if ((method !== 'GET' && method !== 'HEAD') || !['unauthenticated', 'forbidden', 'not_found'].includes(code))
    return false
  const dialed = dialedBy(init, exchange)
  if (dialed === undefined || !METADATA.test(dialed.url)) return false
  const body = JSON.stringify(dialed.metadata)
  const headers = {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
  }
  exchange.respond(200, headers).end(body)
  return true
}

const dialedBy = (
  { ports: { login }, address }: RelayInit,
  { request }: Exchange,
): (RelayResource & { readonly url: string }) | undefined => {
  if (login === undefined || address === undefined) return undefined
  const requested = requestedBy(request, address)
  if (!requested.ok) return undefined
  const { host, url } = requested.value
  const origin = `${new URL(address.url).protocol}//${host}`
  const resource = login.relayResource(URL.canParse(origin) ? new URL(origin).origin : address.url)
  return resource && { ...resource, url }
}
