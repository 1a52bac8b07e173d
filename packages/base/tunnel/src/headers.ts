/** Headers of a call inside a tunnel (R4). */
import type { IncomingHttpHeaders, OutgoingHttpHeaders, OutgoingMessage } from 'node:http'
import { type CallerRights, type CallFailure, callFailureIn, parseJsonObject } from '@rollcall/protocol'

export const HEADER = {
  /** Id of the entity that is called. */
  agent: 'rollcall-agent',
  caller: 'rollcall-caller',
  /** Who counts as one caller for the health of the agent. Absent for a caller without a token. */
  party: 'rollcall-party',
  teams: 'rollcall-teams',
  /** `call` if the token of the caller has that scope. */
  scope: 'rollcall-scope',
  /** On a request, the protocol to switch to. On an answer, it stands for the status 101, which HTTP/2 lacks. */
  upgrade: 'rollcall-upgrade',
  /** The answer is a failure of the relay. */
  error: 'rollcall-error',
  /** The request only waits for notifications, so a node that stops does not wait for its end. */
  endless: 'rollcall-endless',
  /** Id of a stream to reset. */
  cancel: 'rollcall-cancel',
} as const

/** Caller of the requests with which a node reads the card of an agent. */
export const CARD_READER = 'registry'

export const rightsIn = (headers: IncomingHttpHeaders): CallerRights => ({
  hasCallScope: headers[HEADER.scope] === 'call',
  teams: String(headers[HEADER.teams] ?? '').split(','),
})

/** Headers that concern one connection (RFC 9110 §7.6.1), or parts of a message that are not passed on. */
const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'expect',
  'host',
  'http2-settings',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
])

/** Returns the headers that a proxy passes on, without pseudo-headers and those that `isDropped` selects. */
export const endToEnd = (headers: IncomingHttpHeaders, isDropped?: (name: string) => boolean): OutgoingHttpHeaders => {
  const named = headers.connection?.toLowerCase().split(/\s*,\s*/)
  const kept: OutgoingHttpHeaders = {}
  for (const name of Object.keys(headers)) {
    if (name.startsWith(':') || HOP_BY_HOP.has(name) || named?.includes(name) || isDropped?.(name)) continue
    kept[name] = headers[name]
  }
  if (kept['content-disposition'] === undefined || kept['content-length'] === undefined) return kept
  // Node.js decodes a Content-Disposition as UTF-8 if it follows the length, and then rejects or changes it.
  const { 'content-length': length, ...others } = kept
  return { ...others, 'content-length': length }
}

/** Sends the head of a message before its body. `flushHeaders` would encode each byte above 127 as UTF-8. */
export const flushHead = (message: OutgoingMessage): void => void message.write(Buffer.alloc(0))

/** Servers that follow CGI read `_` in a name as `-`. */
export const isOwnHeader = (name: string): boolean => /^rollcall[^a-z0-9]/.test(name)

export const encodeFailure = ({ code, message, details, ran, retry }: CallFailure): string =>
  Buffer.from(JSON.stringify({ code, message, details, ran, retry })).toString('base64')

const MESSAGE_CHARS_MAX = 500

/** Returns the failure in the headers of an answer; undefined for an answer of the agent. */
export const failureIn = (headers: IncomingHttpHeaders): CallFailure | undefined => {
  const text = headers[HEADER.error]
  if (text === undefined) return undefined
  const fields = parseJsonObject(Buffer.from(String(text), 'base64').toString()) ?? {}
  return callFailureIn({ ...fields, error: String(fields.code) }, MESSAGE_CHARS_MAX)
}
