/** Puts the claims of a verified token into words: for its holder in a 403, and for the audit log. */
import { cutText, isJsonObject, LIMITS, maskControls, quoteText } from '@rollcall/protocol'
import { type Claims, textsOf } from './grants.ts'
import { claimsLeftOut } from './providers.ts'
import type { Grant } from './settings.ts'

// The text also goes into `WWW-Authenticate`, and nginx allows 4 KiB for all headers of a response.
const VALUES_CHARS_MAX = 200
const LIST_CHARS_MAX = 500

/** Returns the values of the claims that the grants look at, and the names of all claims. */
export const describeClaims = (claims: Claims, grants: readonly Grant[]): string => {
  const names = new Set(grants.flatMap((grant) => [...Object.keys(grant.claims), grant.teamsClaim]))
  const used = [...names].filter((name) => name !== '')
  const values = used.map((name) => {
    const texts = textsOf(claims, name)
    return texts.length === 0 ? `${name} (missing)` : `${name} = [${listed(quoted(texts), VALUES_CHARS_MAX)}]`
  })
  // Names the claims that a client has to fetch elsewhere (OpenID Connect Core §5.6.2).
  const { _claim_names: elsewhere } = claims
  const leftOut = used.find((name) => isJsonObject(elsewhere) && Object.hasOwn(elsewhere, name))
  return [
    ...(leftOut === undefined ? [] : [claimsLeftOut(leftOut)]),
    `grants look at ${listed(values, LIST_CHARS_MAX)}`,
    `its claims are ${listed(quoted(Object.keys(claims)), LIST_CHARS_MAX)}`,
  ].join('; ')
}

const quoted = (texts: readonly string[]): readonly string[] => texts.map((text) => quoteText(text))

/** Joins the first items that fit, and counts the others. */
const listed = (items: readonly string[], charsMax: number): string => {
  let chars = 0
  const shown = items.filter((item) => {
    chars += item.length + 2
    return chars <= charsMax
  })
  return [...shown, ...(shown.length < items.length ? [`${items.length - shown.length} more`] : [])].join(', ')
}

/** Returns the name by which people know the holder. Users can often choose it, so only the subject identifies them. */
export const noteOf = ({ preferred_username: user, email, name }: Claims): string | undefined => {
  const text = [user, email, name].find((one): one is string => typeof one === 'string' && one.trim() !== '')
  return text && maskControls(cutText(text, LIMITS.tokenNoteCharsMax))
}
