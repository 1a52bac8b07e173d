import { withoutQuotes } from '@rollcall/identity/node'
import { CLUSTER_TOKEN_PREFIX, parseTeamToken } from '@rollcall/protocol'
import { type Environment, UsageError } from '@rollcall/terminal'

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
