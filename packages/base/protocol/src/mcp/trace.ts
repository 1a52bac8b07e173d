/** The trace context of W3C, which a call takes along to its server. */
import { isJsonObject, type Json } from '../encoding/canonical-json.ts'

export type Trace = { readonly traceparent: string; readonly tracestate?: string }

const PARENT = /^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(?:-[!-~]{1,100})?$/
const STATE = /^[ -~]{1,512}$/

/** Takes the headers of a request, or the `_meta` of a message. An invalid context counts as none, as its standard says. */
export const traceIn = (members: object | Json | undefined): Trace | undefined => {
  if (!isJsonObject(members)) return undefined
  const { traceparent, tracestate } = members
  if (typeof traceparent !== 'string' || !PARENT.test(traceparent)) return undefined
  return { traceparent, ...(typeof tracestate === 'string' && STATE.test(tracestate) && { tracestate }) }
}
