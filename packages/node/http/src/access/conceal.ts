/** Removes other entities from the answer to a caller that may write or read its own entry, and read nothing else (P2). */
import { fail, isJsonObject, ok, type Result } from '@rollcall/protocol'
import { reasonText } from '../answers/errors.ts'

const ID = /zns:(?:[a-z]+:)?[0-9a-f]{32}/g
/** Replaces a failure whose message describes the holder. */
const TAKEN = fail('conflict_duplicate_name', 'the name is taken')

/** @param sent path, teams and body of the request. The caller knows the ids in them. */
export const concealed = (result: Result<unknown>, sent: string): Result<unknown> => {
  const masked = (text: string): string => text.replace(ID, (id) => (sent.includes(id.slice(-32)) ? id : '(hidden)'))
  if (!result.ok) {
    const { code, message, details } = result
    if (code === TAKEN.code) return TAKEN
    // The failure of a call also says whether the call has run.
    return { ...result, ...fail(code, masked(message), details && JSON.parse(masked(JSON.stringify(details)))) }
  }
  // A stream is an object too.
  if (!isJsonObject(result.value) || Object.getPrototypeOf(result.value) !== Object.prototype) return result
  const { name_rival: _, name_error: nameError, ...rest } = result.value
  if (typeof nameError !== 'string') return ok(rest)
  return ok({ ...rest, name_error: nameError.startsWith(TAKEN.code) ? reasonText(TAKEN) : masked(nameError) })
}
