/** Reads what an owner says about calls, in options, files and labels alike. */
import { type Callable, foldHandle, parseDeveloperId, quoteText } from '@rollcall/protocol'

/** The field is part of the signed text of a record, which has 16 KiB. */
const BYTES_MAX = 8 * 1024

/** Returns the field `callable`, or what is wrong. @param tools undefined offers all. */
export const offerOf = (
  tools: readonly string[] | undefined,
  allowed: readonly string[] | undefined,
  { resources, roots }: { readonly resources?: boolean | undefined; readonly roots?: boolean | undefined } = {},
): Callable | string => {
  const allow = [...new Set(allowed?.map((entry) => foldHandle(entry.replace(/^@/, ''))) ?? ['callers'])]
  const odd = allow.find((entry) => !/^[a-z0-9][a-z0-9-]*$/.test(entry) && parseDeveloperId(entry) === undefined)
  if (allow.includes('anyone'))
    return 'cannot allow anyone: every call of a tool needs a token; allow callers, or teams'
  if (odd !== undefined || allow.length === 0)
    return `cannot allow ${quoteText(odd ?? '')}: expected callers, or names of teams`
  if (tools?.length === 0) return 'the list of callable tools is empty'
  const offer = { allow, ...(tools && { tools }) }
  if (Buffer.byteLength(JSON.stringify(offer)) > BYTES_MAX) return 'the names of tools and teams take more than 8 KiB'
  return { ...offer, ...(resources && { resources }), ...(roots && { roots }), address: true }
}
