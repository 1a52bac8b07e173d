/**
 * Checks that WebSocket upgrades reach the node. If not, names the missing header and the proxy settings that forward
 * it.
 */

import type { IncomingMessage } from 'node:http'
import { proxyOptions } from '@rollcall/client/node'
import { isJsonObject, parseJsonObject } from '@rollcall/protocol'
import { EXIT } from '@rollcall/terminal'
import { WebSocket } from 'ws'
import { type Finding, failed, passed } from './checks.ts'
import { Session } from './session.ts'

const TIMEOUT_MS = 8_000
const BODY_BYTES_MAX = 64 * 1024

const PROXY_REMEDY =
  'Configure the proxy to forward it. nginx: proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; ' +
  'proxy_set_header Connection "upgrade"; Caddy and Traefik do this by default.'

export interface UpgradeCheck {
  readonly finding: Finding
  readonly session: Session | undefined
}

export const checkUpgrade = (registry: string): Promise<UpgradeCheck> => {
  const url = `${registry.replace(/^http/i, 'ws')}/v1/session`
  const socket = new WebSocket(url, {
    perMessageDeflate: false,
    handshakeTimeout: TIMEOUT_MS,
    maxPayload: 64 * 1024,
    ...proxyOptions(url),
  })
  // Listen now: the first frame of the node may arrive together with the handshake.
  const session = new Session(socket)
  return new Promise((resolve) => {
    const failWith = (finding: Finding): void => resolve({ finding, session: undefined })
    socket.once('open', () => resolve({ finding: passed(`${url} opens`), session }))
    socket.on('error', (error) => failWith(ofError(error)))
    socket.once('unexpected-response', (_request, response: IncomingMessage) => {
      bodyOf(response).then(
        (body) => failWith(ofAnswer(response.statusCode ?? 0, body)),
        (error: Error) => failWith(ofError(error)),
      )
    })
  })
}

/** Explains an HTTP response from the node or a proxy instead of the upgrade. */
const ofAnswer = (status: number, body: string): Finding => {
  const answer = parseJsonObject(body)
  const message = typeof answer?.message === 'string' ? answer.message : `HTTP ${status}`
  const header = missingHeader(status, message, answer?.details)
  if (header !== undefined) {
    return failed(`the upgrade failed: the node did not receive the header ${header}`, PROXY_REMEDY, EXIT.unreachable)
  }
  if (status === 503)
    return failed(
      `upgrade rejected: ${message}`,
      'Wait until the node is ready, or use another node.',
      EXIT.unreachable,
    )
  if (status === 429)
    return failed(`upgrade rejected: ${message}`, 'Wait, or raise limits.sockets_per_address.', EXIT.rejected)
  const remedy = 'Check that the proxy routes /v1/session to the node.'
  return failed(`no WebSocket at /v1/session: ${message} (HTTP ${status})`, remedy, EXIT.unreachable)
}

/** Returns the name of the missing header, from the response or its message. */
const missingHeader = (status: number, message: string, details: unknown): string | undefined => {
  const missing = isJsonObject(details as never)
    ? (details as { missing_headers?: unknown }).missing_headers
    : undefined
  if (Array.isArray(missing) && missing.every((name) => typeof name === 'string')) return missing.join(', ')
  const named = /\bSec-WebSocket-\w+/i.exec(message)?.[0]
  return named ?? (status === 426 ? 'Upgrade' : undefined)
}

/** The ws library reports a missing response header as `Invalid Sec-WebSocket-Accept header`. */
const ofError = (error: Error): Finding => {
  const header = /Invalid (\S+) header/.exec(error.message)?.[1]
  if (header === undefined) {
    const remedy = 'Check proxies and firewalls for WebSocket support.'
    return failed(`upgrade failed: ${error.message}`, remedy, EXIT.unreachable)
  }
  return failed(`the upgrade failed: the response has no valid ${header} header`, PROXY_REMEDY, EXIT.unreachable)
}

const bodyOf = async (response: IncomingMessage): Promise<string> => {
  let text = ''
  for await (const chunk of response.setEncoding('utf8')) {
    text += String(chunk)
    if (text.length > BODY_BYTES_MAX) break
  }
  return text
}
