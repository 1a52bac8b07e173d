/** Applies the access of a declared route to a request or to the upgrade of a socket. */
import type { IncomingMessage } from 'node:http'
import { allows, type Principal } from '@rollcall/core'
import { type Failure, fail } from '@rollcall/protocol'
import type { HttpContext } from '../context.ts'
import { denialOf } from '../routing/access.ts'
import type { RouteRules } from '../routing/route.ts'
import { type Caller, ownAddress } from './caller.ts'
import { scopeDenial } from './read-access.ts'

export interface Arrival {
  readonly raw: IncomingMessage
  readonly principal: Principal
  /** The caller as an edge node has described it. */
  readonly forwarded: Caller | undefined
}

type Gate = Pick<HttpContext, 'readAccess' | 'settings'>

/** Returns the failure for a caller that may not read this view, by default the API. */
export const readDenial = (gate: Gate, arrival: Arrival, view: RouteRules['view'] = 'api'): Failure | undefined => {
  const { principal, forwarded } = arrival
  // The stricter node decides.
  if (forwarded?.isDenied === true) return scopeDenial(principal, 'search', 'this registry is private')
  if (gate.readAccess.admits(principal)) return undefined
  return gate.readAccess.denial(principal, forwarded?.address ?? ownAddress(arrival.raw, gate.settings), view)
}

/** Returns the failure for a caller that may not use a route. */
export const routeDenial = (
  gate: Gate,
  arrival: Arrival,
  { access, view, admitsCallers, admitsClusterKey }: RouteRules,
): Failure | undefined => {
  if (admitsCallers && allows(arrival.principal, 'call')) return undefined
  if (access === 'everyone') return readDenial(gate, arrival, view)
  // Otherwise any member could drain or copy this node.
  if (arrival.forwarded !== undefined && ['admin', 'token', 'team', 'holder'].includes(access))
    return fail('forbidden', 'an edge node cannot pass on the requests of operators; send this one to the node itself')
  return admitsClusterKey && arrival.principal.hasClusterKey ? undefined : denialOf(access, arrival.principal)
}

/** Calls `onEnd` when the token of a stream ends, or a new policy no longer admits its reader. Returns a function that cancels this. */
export const watchAccess = (
  context: Gate & Pick<HttpContext, 'authenticator' | 'registry'>,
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
