/** Makes untrusted text safe for terminals. Names, summaries and errors come from other users and nodes. */

import { randomUUID } from 'node:crypto'
import { maskControls, withoutCredentials, withoutTokens } from '@rollcall/protocol'

/**
 * Placeholder for the start of a color code until the line is written. It is random, so untrusted text cannot contain
 * it.
 */
export const COLOR_START: string = `\u001b${randomUUID()}[`

/** Returns one line without control characters, except the color codes of this program. */
export const terminalLine = (text: string): string =>
  text
    .split(COLOR_START)
    .map((part) => maskControls(part))
    .join('\u001b[')

/** JSON that is printed as it was written, because parsing it would round its numbers. */
export class WrittenJson {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** Returns equivalent JSON with all unsafe characters escaped. */
export const terminalJson = (value: unknown, indent = 0): string =>
  maskControls(
    value instanceof WrittenJson ? value.text.replaceAll('\t', ' ') : JSON.stringify(value, null, indent),
    (char) => (char === '\n' ? char : `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`),
  )

/** Like `terminalLine`, for a text of several lines. */
export const terminalText = (text: string): string => text.split('\n').map(terminalLine).join('\n')

/** Removes the passwords and tokens of URLs from a message, which may repeat an argument. */
export const withoutPasswords = (message: string): string =>
  message.replace(/\b(?:https?|wss?):\/\/[^\s"\\]{1,2048}/gi, (url) => withoutTokens(withoutCredentials(url)))
