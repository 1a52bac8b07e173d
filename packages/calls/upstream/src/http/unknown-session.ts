/** Some servers answer 401 for a session that they do not know, where MCP wants 404. A new login would not help there. */
import type { PlainResponse } from './plain-fetch.ts'

/** "Session expired" is more likely about a login. */
const WORDS = /(?:no valid|unknown) session|invalid (?:or missing )?session id|session (?:id )?not found/i
const READ_CHARS_MAX = 4_096

export class UnknownSession extends Error {}

/** Takes an answer with the status 401 to a request that has named a session, and uses up its body. @throws UnknownSession */
export const throwIfAboutSession = async (response: PlainResponse): Promise<void> => {
  if (response.fields['www-authenticate']?.includes('invalid_token')) return
  let text = ''
  for await (const piece of response.text()) if (text.length < READ_CHARS_MAX) text += piece
  if (WORDS.test(text)) throw new UnknownSession()
}
