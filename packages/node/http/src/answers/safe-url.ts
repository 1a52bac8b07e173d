import { withoutCredentials } from '@rollcall/protocol'

/** White space, control and format characters, and characters that can end an HTML attribute or tag. */
const UNSAFE = /[\s\p{Cc}\p{Cf}"'<>\\`]/u

/**
 * Removes credentials from a registered URL. Normalizes one that contains unsafe characters, or returns an empty string
 * if it is invalid. Other URLs stay unchanged, because Zynd's SDKs compare them with the registered value
 * (zynd-wire.md, Z4.1-diff).
 */
export const safeUrl = (registered: string): string => {
  const url = withoutCredentials(registered)
  if (!UNSAFE.test(url)) return url
  // The URL parser does not escape single quotes.
  return URL.canParse(url) ? new URL(url).href.replaceAll("'", '%27') : ''
}
