/** Reads a file with tokens, as people and scripts leave it. */
import { damageIn } from '@rollcall/protocol'
import { readTextFile } from './input-file.ts'

/** A token of the cluster, up to the key of its team. Its length tells its start from an `rcc_` within it. */
const TOKEN = /rcc_[\w-]{43}(?=rcc_|[^\w-]|$)/g

/**
 * Returns the tokens in a file, without its comments. `>> FILE` puts a new token directly after the last line if that has no line
 * break, so such a token gets a line of its own.
 * @throws Error like `readTextFile`, or for what copying or merging has left in the file.
 */
export const tokenTextOf = (path: string): string => {
  const text = readTextFile(path)
  // Any kind of space separates tokens.
  const damage = damageIn(text.replace(/[^\S\n]/g, ' '))
  if (damage !== undefined) throw new Error(`${path}: ${damage}`)
  const isAppended = (at: number): boolean => {
    const before = text.slice(text.lastIndexOf('\n', at) + 1, at)
    // A comment that names a token has a space or a mark before it, as in `# old:TOKEN`.
    return (/(?:^|\s)#/.test(before) ? /[\p{L}\d.)!?]["']?$/u : /[\w-]["']?$/).test(before)
  }
  return text.replace(TOKEN, (token, at) => (isAppended(at) ? `\n${token}` : token)).replace(/(?:^|\s)#.*/g, '')
}
