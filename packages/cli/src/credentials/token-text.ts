import { withoutQuotes } from '@rollcall/identity/node'
import { UsageError } from '../program/failure.ts'

/** Returns a token without what users copy along with it; undefined for an empty text. @throws UsageError if it is invalid. */
export const tokenIn = (text: string | undefined, source: string): string | undefined => {
  const token = withoutQuotes((text ?? '').trim()).replace(/^Bearer +/i, '')
  if (token === '') return undefined
  if (/^[\w.-]+$/.test(token)) return token
  throw new UsageError(`invalid ${source}: expected letters, digits, dots, _ and - without quotes.`)
}
