import { readTextFile, withoutQuotes } from '@rollcall/identity/node'
import { CLUSTER_TOKEN_PREFIX, damageIn, parseTeamToken } from '@rollcall/protocol'
import type { Environment } from '../local/home.ts'
import { UsageError } from '../program/failure.ts'

/** Returns a token without what users copy along with it; undefined for an empty text. @throws UsageError if it is invalid. */
export const tokenIn = (text: string | undefined, source: string): string | undefined => {
  const token = withoutQuotes((text ?? '').trim()).replace(/^Bearer +/i, '')
  if (token === '') return undefined
  if (!/^[\w.-]+$/.test(token)) {
    const isList = token.split(SEPARATOR).every((word) => word.startsWith(CLUSTER_TOKEN_PREFIX))
    const expected = isList
      ? 'one token; only a watcher takes the tokens of several teams'
      : 'letters, digits, dots, _ and - without quotes'
    throw new UsageError(`invalid ${source}: expected ${expected}.`)
  }
  const team = parseTeamToken(token)
  if (team.ok) return token
  throw new UsageError(`invalid ${source}: ${team.message}.`)
}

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
  const followsWord = (at: number): boolean => /[\w-]["']?$/.test(text.slice(Math.max(0, at - 2), at))
  return text.replace(TOKEN, (token, at) => (followsWord(at) ? `\n${token}` : token)).replace(/(?:^|\s)#.*/g, '')
}

const SEPARATOR = /[\s,]+/

/** Like `tokenIn`, for the tokens of a watcher, which lines, spaces or commas separate. */
export const tokensIn = (text: string | undefined, source: string): readonly string[] => {
  const words = withoutQuotes((text ?? '').trim()).split(SEPARATOR)
  const isList = words.filter((word) => withoutQuotes(word).startsWith(CLUSTER_TOKEN_PREFIX)).length > 0
  return (isList ? words.filter((word) => !/^Bearer$/i.test(word)) : [text]).flatMap(
    (word) => tokenIn(word, source) ?? [],
  )
}

/** Like `tokenIn`. People replace a token by appending the new one to its file, so the last one counts, as in a watcher. */
export const latestTokenIn = (text: string | undefined, source: string): string | undefined => {
  const tokens = tokensIn(text, source)
  const teams = new Set(tokens.map(parseTeamToken).flatMap((parsed) => (parsed.ok && parsed.value?.team) || []))
  const isList = tokens.every((token) => token.startsWith(CLUSTER_TOKEN_PREFIX))
  return isList && teams.size <= 1 ? tokens.at(-1) : tokenIn(text, source)
}

/** Returns the variables with tokens, without the keys of teams. A wrapped program may read and call, but has no use for those. */
export const tokensForChild = (environment: Environment): Readonly<Record<string, string>> =>
  Object.fromEntries(
    ['ROLLCALL_TOKEN', 'ROLLCALL_ADMIN_TOKEN'].flatMap((name) => {
      const text = environment[name]
      return text === undefined ? [] : [[name, text.replace(/(rcc_[\w-]+)\.[\w.-]*/g, '$1')]]
    }),
  )
