/** Tools and long texts, which a request carries beside the signed text (K2). */
import { type JsonObject, type SplitBody, splitContents } from '@rollcall/protocol'
import { RollcallError } from './errors.ts'

/** Returns the body to sign, and the texts that it names. @throws RollcallError `validation_failed` if one is too long. */
export const splitBody = (body: JsonObject): SplitBody => {
  const split = splitContents(body)
  if (split.ok) return split.value
  throw new RollcallError(split.code, split.message, { details: split.details as JsonObject | undefined })
}
