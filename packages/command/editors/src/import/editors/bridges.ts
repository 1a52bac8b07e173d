/** Recognizes commands that only connect stdio to a remote server. */
import type { Environment } from '@rollcall/terminal'

export interface Bridge {
  readonly name: string
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly isSse: boolean
  /** Names of the options that would be lost without the bridge, such as --ignore-tool. */
  readonly otherOptions: readonly string[]
}

/** Matches a package, a program or an image, with or without its version. */
const NAME = /(?:^|[\\/])(mcp[-_]remote|mcp[-_]proxy|supergateway)(?:\.exe|\.cmd|[@:=][^\\/]*)?$/
const SWITCH = /^--(?:allow-http|debug|silent|enable-proxy|stateless|pass-environment|(?:no|disable)-[\w-]+)$/
/** Flags of mcp-proxy that take a name and a value. */
const PAIR = /^(?:-H|--headers|-e|--env)$/
/** Those that are imported, and those that concern only the process of the bridge. */
const REPLACEABLE =
  /^(?:-H|--(?:headers?|oauth2Bearer|sse|sse-url|streamableHttp|streamable-http|transport|outputTransport|allow-http|debug|silent|log-level|logLevel|enable-proxy|stateless|pass-environment|host|callback-path|auth-timeout))$/
/** A URL, or a reference that may stand for one. */
const ADDRESS = /^(?:https?:|[${])/i

/** @param environment the variables that the entry sets. */
export const bridgeIn = (words: readonly string[], environment: Environment): Bridge | undefined => {
  // The last mention is the program: `uvx --from mcp-proxy mcp-proxy URL`.
  const at = words.findLastIndex((word) => NAME.test(word) && !ADDRESS.test(word.replace(/^[${].*\//, '')))
  const name = NAME.exec(words[at] ?? '')?.[1]?.replace('_', '-')
  if (name === undefined) return undefined
  const { flags, first } = argumentsIn(words.slice(at + 1))
  const all = (...names: string[]) => flags.filter(([flag]) => names.includes(flag ?? '')).map(([, ...rest]) => rest)
  const one = (...names: string[]): string | undefined => all(...names).at(-1)?.[0]
  const url = {
    supergateway: one('--sse', '--streamableHttp', '--streamable-http'),
    'mcp-proxy': first ?? one('--sse-url') ?? environment.SSE_URL,
    'mcp-remote': ADDRESS.test(first ?? '') ? first : words.find((word) => /^https?:/.test(word)),
  }[name]
  if (url === undefined || !ADDRESS.test(url)) return undefined
  const token = name === 'mcp-proxy' ? environment.API_ACCESS_TOKEN : one('--oauth2Bearer')
  const lines = all('--header').map(([line = '']) => /^([\w-]+):(.*)$/.exec(line)?.slice(1) ?? [])
  const pairs = [...lines, ...all('-H', '--headers'), token === undefined ? [] : ['Authorization', `Bearer ${token}`]]
  return {
    name,
    url,
    headers: Object.fromEntries(pairs.filter((pair) => pair.length === 2)),
    otherOptions: [...new Set(flags.map(([flag = '']) => flag))].filter((flag) => !REPLACEABLE.test(flag)),
    isSse: one('--sse') !== undefined || /^sse(?:-only)?$/.test(one('--transport') ?? ''),
  }
}

/** Returns each flag with its values, and the first word that belongs to no flag. */
const argumentsIn = (words: readonly string[]) => {
  const flags: (readonly string[])[] = []
  let first: string | undefined
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? ''
    const joined = /^(--[\w-]+)=(.*)$/.exec(word)
    if (joined !== null) flags.push(joined.slice(1))
    else if (word === '--' || !word.startsWith('-')) first ??= word === '--' ? words[at + 1] : word
    else {
      const count = PAIR.test(word) ? 2 : SWITCH.test(word) || words[at + 1]?.startsWith('--') ? 0 : 1
      flags.push(words.slice(at, at + count + 1))
      at += count
    }
  }
  return { flags, first }
}
