/** The periodic check of an endpoint. It needs no MCP library, and one request where the target is known. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { asksForLogin, type EndpointRequest, greetMcp, type McpGreeting } from '@rollcall/client'
import { findCard } from './card.ts'
import { ANSWERS, failed, probe, resultOfStatus } from './requests.ts'
import type { CheckResult, CheckTarget, ProbeOptions } from './types.ts'

const TIMEOUT_MS = 5_000

export const check = (target: CheckTarget, options: ProbeOptions = {}): Promise<CheckResult> =>
  probe(target.url, { ...options, timeoutMs: options.timeoutMs ?? TIMEOUT_MS }, async (request) => {
    if (target.kind === 'tcp') return checkTcp(request)
    if (target.kind === 'http') return checkHttp(request)
    if (target.kind === 'a2a') return (await findCard(request, () => true)).result
    const known = target.dialect ?? (target.transport === 'sse' ? 'sse' : undefined)
    return resultOfGreeting(target.url, await greetMcp(request, known))
  })

export const resultOfGreeting = (url: string, { dialect, status }: McpGreeting): CheckResult => {
  if (dialect !== undefined) return ANSWERS
  if (asksForLogin(status) || status >= 500 || status === 429) return resultOfStatus(url, status)
  return failed('not_mcp', url, `is not an MCP server (HTTP ${status})`)
}

export const checkHttp = async ({ url, fetch, signal }: EndpointRequest): Promise<CheckResult> => {
  const response = await fetch(url, { signal })
  await response.body?.cancel()
  return resultOfStatus(url, response.status)
}

const checkTcp = async ({ url, signal }: EndpointRequest): Promise<CheckResult> => {
  const { hostname, port, protocol } = new URL(url)
  const socket = connect(Number(port || (protocol === 'https:' ? 443 : 80)), hostname.replace(/^\[|\]$/g, ''))
  try {
    await once(socket, 'connect', { signal })
    return ANSWERS
  } finally {
    socket.destroy()
  }
}
