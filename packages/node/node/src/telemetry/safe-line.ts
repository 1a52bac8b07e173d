/** Keeps the text of others from controlling the terminal that shows a log, and passwords out of it. */
import { maskControls, withoutCredentials } from '@rollcall/protocol'

const URLS = /\b(?:https?|wss?):\/\/[^\s"\\]{1,2048}/gi

/** Returns a line of JSON without passwords in URLs, and with unsafe characters escaped. */
export const safeJsonLine = (line: string): string =>
  maskControls(line.includes('@') ? line.replace(URLS, withoutCredentials) : line, (char) =>
    char === '\n' ? char : `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

/** For the pretty format, which prints texts without their escapes. Only a stack keeps its lines. */
export const maskedJsonLine = (line: string): string => {
  const masked = (key: string, value: unknown): unknown =>
    typeof value === 'string'
      ? maskControls(value, (char) => (char === '\n' && key === 'stack' ? char : '\uFFFD'))
      : value
  return `${maskControls(JSON.stringify(JSON.parse(safeJsonLine(line), masked)))}\n`
}
