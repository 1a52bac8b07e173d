/** Selects the headers that an edge node passes on. */
import type { IncomingHttpHeaders } from 'node:http'
import { KEY_PROOF_HEADER, OPERATOR_PROOF_HEADER, WINDOW_HEADER } from '@rollcall/protocol'
import { CALLER_HEADER } from '../callers/forwarded-caller.ts'

/** Marks passed requests (RFC 9110 §7.6.3), so that two edge nodes cannot pass one in circles. */
export const VIA = '1.1 rollcall-edge'

const REQUEST = [
  'accept',
  'content-type',
  'if-none-match',
  'last-event-id',
  'traceparent',
  'tracestate',
  'user-agent',
  KEY_PROOF_HEADER,
  OPERATOR_PROOF_HEADER,
  WINDOW_HEADER,
]
/** Signatures of Zynd's clients (zynd-wire.md S2b, S3). Tokens of operators must not reach another machine. */
const SIGNATURE = /^bearer(-dev)?[ \t]+ed25519:/i
/** Headers for one connection, and those that this node sets itself. */
const OWN_RESPONSE =
  /^(connection|keep-alive|proxy-.*|te|trailer|transfer-encoding|upgrade|set-cookie|x-request-id|access-control-.*|alt-svc|x-content-type-options)$/
/** A page of a malicious full node could otherwise read the token that an operator enters in a page of this node. */
const NO_SCRIPTS = { 'content-security-policy': "default-src 'none'; sandbox" }

export const requestHeaders = (
  headers: IncomingHttpHeaders,
  caller: { readonly requestId: string; readonly address: string; readonly statement: string },
): IncomingHttpHeaders => {
  const passed: IncomingHttpHeaders = { 'x-request-id': caller.requestId, 'x-forwarded-for': caller.address, via: VIA }
  passed[CALLER_HEADER] = caller.statement
  for (const [name, value] of Object.entries(headers))
    if (value !== undefined && (REQUEST.includes(name) || name.startsWith('mcp-'))) passed[name] = value
  if (SIGNATURE.test(headers.authorization ?? '')) passed.authorization = headers.authorization
  return passed
}

export const responseHeaders = (headers: IncomingHttpHeaders): Record<string, string | string[]> => {
  const passed = Object.entries(headers).flatMap(([name, value]) =>
    value === undefined || OWN_RESPONSE.test(name) ? [] : [[name, value]],
  )
  return { ...Object.fromEntries(passed), ...NO_SCRIPTS }
}
