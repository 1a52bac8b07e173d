/** Tells the caller's token for the node from credentials that are meant for the agent (R4). */
import type { IncomingHttpHeaders } from 'node:http'
import { ANONYMOUS, type Principal } from '@rollcall/core'
import type { Authenticator } from '@rollcall/gateway'
import { type Failure, fail } from '@rollcall/protocol'

export interface Credentials {
  readonly principal: Principal
  /** The Authorization header is not for the node. */
  readonly passesAuthorization: boolean
  /** Why the node did not accept that header. It explains a denial. */
  readonly hint?: Failure | undefined
}

/** Tokens that nodes issue. One that this node rejects may be valid at another, so no agent gets it. */
const ISSUED_BY_NODES = /\brc[ac]_/
const NO_BEARER = fail('unauthenticated', 'invalid Rollcall-Authorization: expected Bearer and a token')

const bearerIn = (header: string): string | undefined => /^Bearer +(\S+)$/i.exec(header)?.[1]

export const credentialsOf = async (
  headers: IncomingHttpHeaders,
  authenticator: Authenticator,
): Promise<Credentials> => {
  const { authorization = '', 'rollcall-authorization': own } = headers
  const shared = bearerIn(authorization)
  const holder = shared === undefined ? undefined : await authenticator.holderOf(shared)
  // Any other rejection means that the token could not be checked.
  const isForNode =
    ISSUED_BY_NODES.test(authorization) || (holder !== undefined && holder.rejection?.code !== 'unauthenticated')
  if (own === undefined)
    return { principal: (isForNode && holder) || ANONYMOUS, passesAuthorization: !isForNode, hint: holder?.rejection }
  const token = bearerIn(String(own))
  const principal = token === undefined ? { ...ANONYMOUS, rejection: NO_BEARER } : await authenticator.holderOf(token)
  return { principal, passesAuthorization: !isForNode }
}
