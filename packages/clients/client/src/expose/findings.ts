/** Says what a relayed request shows about the health of the local server. The relay reads no bodies, so it goes by the head (H9). */
import type { ClientRequest, IncomingMessage } from 'node:http'
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import { HEADER } from '@rollcall/tunnel'
import { BROKEN_ANSWER, type CallFinding, type CallHealth, faultOfStatus, NO_CONNECTION } from '../call-health.ts'

/** A server that cannot work still greets MCP clients and takes their notifications. */
const findingOf = (
  asked: IncomingHttpHeaders,
  { statusCode = 0, headers }: IncomingMessage,
): CallFinding | undefined => {
  if (statusCode >= 500) return faultOfStatus(statusCode)
  const isGreeting = headers['mcp-session-id'] !== undefined && asked['mcp-session-id'] === undefined
  const isNotice = statusCode === 202 && String(asked.accept).includes('text/event-stream')
  return statusCode >= 400 || isGreeting || isNotice ? undefined : 'success'
}

/** Counts one request, unless its caller leaves before the end. */
export const judgeRequest = (
  health: CallHealth,
  local: ClientRequest,
  stream: ServerHttp2Stream,
  asked: IncomingHttpHeaders,
): void => {
  const add = (finding: CallFinding | undefined): void => {
    if (finding !== undefined) health.add(asked[HEADER.party]?.toString(), finding)
  }
  let hasAnswer = false
  local.prependOnceListener('error', (error: NodeJS.ErrnoException) => {
    if (!hasAnswer && !stream.closed) add(error.code === 'ECONNREFUSED' ? NO_CONNECTION : BROKEN_ANSWER)
  })
  local.once('response', (response) => {
    hasAnswer = true
    const finding = findingOf(asked, response)
    if (finding !== 'success') return add(finding)
    response.once('end', () => add(finding))
    response.prependOnceListener('error', () => stream.closed || add(BROKEN_ANSWER))
  })
  if (asked[HEADER.upgrade] !== undefined) local.once('upgrade', () => add('success'))
}
