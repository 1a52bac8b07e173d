/** Reads the arguments that all skills of an agent take. */
import { isJsonObject, type JsonObject, notRun, parseCallJson, quoteText } from '@rollcall/protocol'
import { Refused } from '@rollcall/upstream'

const invalid = (why: string): Error =>
  new Refused(notRun('validation_failed', `invalid arguments, so nothing was sent: ${why}`))

/** Models write null or an empty text for an argument that they do not need, and an object as a text. @throws Refused */
export const askedIn = (
  values: JsonObject,
): { readonly parts: readonly JsonObject[]; readonly handle: string | undefined; readonly cancels: boolean } => {
  const given = Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null && value !== ''))
  const { message, data: written, task: handle, cancel = false, ...others } = given
  const data = typeof written === 'string' ? (parseCallJson(written) ?? written) : written
  const [other] = Object.keys(others)
  if (other !== undefined) throw invalid(`unknown argument ${quoteText(other)}; put it into message or data`)
  if (message !== undefined && typeof message !== 'string') throw invalid('message is not a text')
  if (data !== undefined && !isJsonObject(data)) throw invalid('data is not an object')
  if (handle !== undefined && typeof handle !== 'string') throw invalid('task is not a text')
  if (typeof cancel !== 'boolean') throw invalid('cancel is not true or false')
  const hasData = data !== undefined && Object.keys(data).length > 0
  const parts = [...(message === undefined ? [] : [{ text: message }]), ...(hasData ? [{ data }] : [])]
  if (handle === undefined && (cancel || parts.length === 0)) throw invalid(`missing "${cancel ? 'task' : 'message'}"`)
  return { parts, handle, cancels: cancel }
}
