/** Adapts the two formats of nodes before release 0.5, which know neither envelopes nor frames (R9a). */
import {
  asOneLine,
  envelopeOf,
  isJsonObject,
  mcpRequest,
  membersIn,
  objectText,
  parseCallJson,
  splitEnvelope,
  textAt,
  toolRequest,
  traceIn,
  withTextAt,
} from '@rollcall/protocol'
import type { WireFormat } from './requests.ts'

const joined = (body: string | readonly string[]): string => [body].flat().join('')

const OF_OWN_ADDRESS: WireFormat = {
  read: (text) => {
    const [fields, message] = splitEnvelope(text)
    return envelopeOf({ ...fields, session: { kind: 'client', id: fields.session } }, message)
  },
  write: ({ head, body, outcome }) => [`${JSON.stringify({ head, text: body && joined(body), outcome })}\n`],
}

const OF_CALL_TOOL: WireFormat = {
  read: (text) => {
    const fields = parseCallJson(text) ?? {}
    const { tool, uri, arguments: value, window, definition, isModel, isApproved } = fields
    if (typeof tool !== 'string' || typeof definition !== 'string' || !isJsonObject(value)) return undefined
    const [trace, values] = [traceIn(fields.trace), { value, text: asOneLine(textAt(text, 'arguments') ?? '') }]
    const message = uri === undefined ? toolRequest(tool, values, trace) : mcpRequest('resources/read', { uri })
    // Release 0.3 sends no window, and does not say whether it was asked for a tool that only reads.
    const onlyReads = window === undefined ? undefined : fields.onlyReads === true
    const session = { kind: 'window', name: window ?? '', isModel, definition, onlyReads }
    const permit = isApproved === true ? { approved: [definition] } : undefined
    return envelopeOf({ ...fields, session, permit, verb: 'POST', headers: trace }, message)
  },
  write: ({ progress, body = '{}', facts }) => {
    if (facts === undefined) return [`${JSON.stringify(progress)}\n`]
    const result = facts.meta === undefined ? joined(body) : withTextAt(joined(body), ['_meta'], facts.meta)
    return [`${objectText([['result', result], ...membersIn(JSON.stringify(facts.notes))])}\n`]
  },
}

export const formatOfOlderNode = (path: string | undefined): WireFormat =>
  path === '/mcp' ? OF_OWN_ADDRESS : OF_CALL_TOOL
