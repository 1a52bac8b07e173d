/** Tells the caller's token for the node from credentials that are meant for the agent (R4). */
import type { IncomingHttpHeaders } from 'node:http'
import { ANONYMOUS, type Principal } from '@rollcall/core'
import type { Login } from '@rollcall/http'
import { fail, parseJsonObject, textsIn } from '@rollcall/protocol'
import type { RelayInit } from '../init.ts'

export interface Credentials {
  readonly principal: Principal
  /** The Authorization header is not for the node. */
  readonly passesAuthorization: boolean
}

export const ISSUED_BY_NODES = /(?:^|[\s"'])rc[ac]_/
const NO_BEARER = fail('unauthenticated', 'invalid header: expected Bearer and a token')

export const credentialsOf = async (
  headers: IncomingHttpHeaders,
  { authenticator, ports }: RelayInit,
): Promise<Credentials> => {
  const { authorization = '', 'rollcall-authorization': own } = headers
  // Validity does not decide: a token that this node rejects may be valid at another.
  const isForNode = ISSUED_BY_NODES.test(authorization) || hasAudience(authorization, ports.login)
  if (own === undefined && !isForNode) return { principal: ANONYMOUS, passesAuthorization: true }
  const token = /^Bearer +(\S+)$/i.exec(String(own ?? authorization))?.[1]
  const principal = token === undefined ? { ...ANONYMOUS, rejection: NO_BEARER } : await authenticator.holderOf(token)
  return { principal, passesAuthorization: !isForNode }
}

/** An agent may use the same issuer as the nodes, with an audience of its own. */
const hasAudience = (header: string, login: Login | undefined): boolean => {
  if (!login?.hasIssuer()) return false
  const { aud = [] } = parseJsonObject(Buffer.from(header.split('.')[1] ?? '', 'base64url').toString()) ?? {}
  return textsIn([aud].flat()).some((name) => login.isAudience(name))
}
