import { fail, ok, parseHttpUrl, quoteText, type Result, withoutCredentials } from '@rollcall/protocol'

/** A node prints the address on which it listens. As a destination, it means this machine. */
const LISTENING = /^((?:https?:\/\/)?)(?:(0\.0\.0\.0)|\[::\])(?=[:/]|$)/i

/** Returns the URL of a registry without a slash at its end, so that a path can be appended. */
export const parseRegistry = (text: string): Result<string> => {
  const field = `invalid registry: ${quoteText(withoutCredentials(text))}`
  const reachable = text.replace(
    LISTENING,
    (_all, scheme: string, v4?: string) => scheme + (v4 ? '127.0.0.1' : '[::1]'),
  )
  const url = parseHttpUrl(reachable, { defaultScheme: /^[^/]*:443(?:\/|$)/.test(text) ? 'https' : 'http', field })
  if (!url.ok) return url
  const { origin, path, query, fragment } = url.value
  if (query + fragment !== '') return fail('validation_failed', `${field} has a part after ? or #; remove it`)
  return ok(origin + path.replace(/\/+$/, ''))
}

/**
 * Returns the URLs of registries as people write them: with or without scheme, path and final slash, and several in one
 * text, separated by commas or spaces. @throws RangeError for an invalid one. The message has no password.
 */
export const registryUrls = (registries: string | readonly string[]): readonly string[] => {
  // A password may contain a comma.
  const texts = [registries].flat().flatMap((text) => (text.includes('@') ? [text] : text.split(/[\s,]+/)))
  const urls = texts
    .filter((text) => text !== '')
    .map((text) => {
      const url = parseRegistry(text)
      if (!url.ok) throw new RangeError(url.message)
      return url.value
    })
  return [...new Set(urls)]
}
