/** Applies the access of a declared route to a request or to the upgrade of a socket. */

import type { IncomingMessage } from 'node:http'
import { allows, type Principal, scopeDenial } from '@rollcall/core'
import { type Failure, fail, isSignedRequest } from '@rollcall/protocol'
import type { FastifyRequest } from 'fastify'
import { type Caller, senderAddress } from '../callers/caller.ts'
import { urlTokenDenial } from '../callers/url-token.ts'
import type { HttpContext } from '../context.ts'
import { denialOf } from '../routing/access.ts'
import { bodyText } from '../routing/input.ts'
import type { RouteRules } from '../routing/route.ts'

export interface Arrival {
  readonly raw: IncomingMessage
  readonly principal: Principal
  /** The caller as an edge node has described it. */
  readonly forwarded: Caller | undefined
}

type Gate = Pick<HttpContext, 'readAccess' | 'pages' | 'settings' | 'registry'>

/** Returns the failure for a caller that may not read this view, by default the API. */
export const readDenial = (gate: Gate, arrival: Arrival, view: RouteRules['view'] = 'api'): Failure | undefined => {
  const { principal, forwarded } = arrival
  // The stricter node decides.
  if (forwarded?.isDenied === true) return scopeDenial(principal, 'search', 'this registry is private')
  if (allows(principal, 'search')) return undefined
  if (gate.readAccess.admits(principal)) return pageDenial(gate, arrival, 'everyone')
  const address = forwarded?.address ?? senderAddress(arrival.raw, gate.settings)
  return gate.readAccess.denial(principal, address, view) ?? pageDenial(gate, arrival, 'network')
}

/** An edge node has already looked at the headers of its caller. */
const pageDenial = (
  { pages }: Gate,
  { raw, forwarded }: Arrival,
  openTo: 'everyone' | 'network',
): Failure | undefined => (forwarded === undefined ? pages.denial(raw.headers, openTo) : undefined)

/** Returns the failure for a registration from a web page. The route itself applies `registration.policy`. */
const registrantDenial = (gate: Gate, arrival: Arrival): Failure | undefined =>
  allows(arrival.principal, 'register') || gate.registry.cluster.policy.current.registration.needsToken
    ? undefined
    : pageDenial(gate, arrival, 'everyone')

/** Whoever has recorded a request in Zynd's format can repeat it, so its signature is not enough where writes need a token. */
export const replayDenial = ({ registry }: Gate, request: FastifyRequest, rules: RouteRules): Failure | undefined => {
  const { principal } = request
  if (!rules.isOfZynd || rules.cost !== 'write' || rules.access === 'registrant') return undefined
  if (allows(principal, 'register') || !registry.cluster.policy.current.registration.needsToken) return undefined
  return isSignedRequest(bodyText(request))
    ? undefined
    : scopeDenial(principal, 'register', "this node requires one beside a signature in Zynd's format")
}

/** Returns the failure for a caller that may not use a route. */
export const routeDenial = (gate: Gate, arrival: Arrival, rules: RouteRules): Failure | undefined => {
  const { access, view, admitsCallers, admitsClusterKey, admitsScope } = rules
  const misplaced = urlTokenDenial(arrival.raw, arrival.principal, rules)
  if (misplaced !== undefined) return misplaced
  if (access === 'registrant') return registrantDenial(gate, arrival)
  if (admitsCallers && allows(arrival.principal, 'call')) return undefined
  const hasScope = admitsScope !== undefined && allows(arrival.principal, admitsScope)
  if (access === 'everyone') return hasScope ? undefined : readDenial(gate, arrival, view)
  // Otherwise any member could drain or copy this node.
  if (arrival.forwarded !== undefined && ['admin', 'token', 'team', 'holder'].includes(access))
    return fail('forbidden', 'an edge node cannot pass on the requests of operators; send this one to the node itself')
  if (hasScope || (admitsClusterKey && arrival.principal.hasClusterKey)) return undefined
  const denial = denialOf(access, arrival.principal)
  if (admitsScope === undefined || denial?.code !== 'forbidden') return denial
  return { ...denial, message: `${denial.message}; the scope ${admitsScope} is enough` }
}

/** Calls `onEnd` when the token of a stream ends, or a new policy no longer admits its reader. Returns a function that cancels this. */
export const watchAccess = (
  context: Gate & Pick<HttpContext, 'authenticator'>,
  arrival: Arrival,
  rules: RouteRules,
  onEnd: () => void,
): (() => void) => {
  const stopWatching = context.authenticator.watch(arrival.principal, onEnd)
  const unsubscribe = context.registry.cluster.policy.subscribe(() => routeDenial(context, arrival, rules) && onEnd())
  return () => {
    stopWatching()
    unsubscribe()
  }
}
