/** The checks that need no knowledge of the server: one request or one connection. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { asksForLogin } from '@rollcall/client'
import { openTunnel } from '@rollcall/outbound'
import { authorityOf, redirectOf } from '@rollcall/upstream'
import { findCard } from './card.ts'
import { ANSWERS, failed, type ProbeRequest, probe, resultOfStatus, shown } from './requests.ts'
import type { CheckResult, CheckTarget, ProbeOptions } from './types.ts'

const CHECKS: Readonly<Record<CheckTarget['kind'], (request: ProbeRequest) => Promise<CheckResult>>> = {
  tcp: (request) => checkTcp(request),
  http: (request) => checkHttp(request),
  a2a: async (request) => (await findCard(request, () => true)).result,
}

export const check = async (
  { kind, url, expects404 }: CheckTarget,
  options: ProbeOptions = {},
): Promise<CheckResult> => {
  const result = await probe(url, options, CHECKS[kind])
  return expects404 && result.status === 404 ? ANSWERS : result
}

/** For an answer that is not that of an MCP server. */
export const resultOfOther = (url: string, status: number): CheckResult =>
  asksForLogin(status) || status >= 500 || status === 429
    ? resultOfStatus(url, status)
    : { ...failed('not_mcp', url, `is not an MCP server (HTTP ${status})`), status }

const LOGIN_WORD =
  /(?:^|[^a-z])(?:log-?in|log-?on|sign[-_]?in|o?auth\d?|authorize|authenticate|sso|saml\d?|oidc)(?![a-z])/i
const LOGIN_PARAMETERS = ['client_id', 'redirect_uri', 'SAMLRequest', 'rd']

const looksLikeLogin = ({ hostname, pathname, searchParams }: URL): boolean =>
  LOGIN_WORD.test(hostname + pathname) || LOGIN_PARAMETERS.some((name) => searchParams.has(name))

/** The answer of another site says nothing about the service, so a redirect to one is not followed. */
export const checkHttp = async ({ url, fetchWithinSite, signal }: ProbeRequest): Promise<CheckResult> => {
  const response = await fetchWithinSite(url, { signal })
  await response.body?.cancel()
  const { status } = response
  const target = redirectOf(response, url)
  if (target === undefined) return resultOfStatus(url, status)
  return looksLikeLogin(target)
    ? { ...failed('needs_login', url, `redirects to the login at ${shown(target.href)}`), status }
    : { ...failed('unreachable', url, `redirects to another site, ${shown(target.href)}`), status }
}

/** Many proxies allow tunnels only to port 443, so the direct way counts too. */
const checkTcp = async ({ url, route, signal }: ProbeRequest): Promise<CheckResult> => {
  const to = new URL(url.replace(/^tcp:/i, 'https:'))
  const { proxy } = await route(to)
  if (proxy === undefined) return checkPort(to, signal)
  const [tunnel] = await Promise.allSettled([openTunnel(proxy, authorityOf(to), signal)])
  if (tunnel.status === 'rejected') return checkPort(to, signal).catch(() => Promise.reject(tunnel.reason))
  tunnel.value.on('error', () => undefined).destroy()
  return ANSWERS
}

const checkPort = async ({ hostname, port, protocol }: URL, signal: AbortSignal): Promise<CheckResult> => {
  const socket = connect(Number(port || (protocol === 'https:' ? 443 : 80)), hostname.replace(/^\[|\]$/g, ''))
  try {
    await once(socket, 'connect', { signal })
    return ANSWERS
  } finally {
    socket.destroy()
  }
}
