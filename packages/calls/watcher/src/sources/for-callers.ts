/** Reads what a service says about its callers: the values in `headers` and `env`, and `login`. */
import { cutText, type JsonObject, LOGIN_LIMITS, type LoginKind } from '@rollcall/protocol'
import {
  hasCallerSecret,
  hasCallerValue,
  isCallerValue,
  likeCallerValue,
  splitOff,
  withoutCallerValues,
} from '@rollcall/serving'
import type { Target } from '../target.ts'
import { addressIn } from './addresses.ts'
import { type Members, ServiceError } from './members.ts'

export const LOGIN_MEMBERS = [
  'login',
  'login_hint',
  'client_id',
  'client_secret',
  'scopes',
  'issuer',
  'login_parameters',
] as const

/** Sent as a text, a placeholder would make the server take all callers for one. @param sent has none that is filled in. @throws ServiceError */
export const refuseUnfilled = (member: string, sent: unknown): void => {
  const found = likeCallerValue(JSON.stringify(sent ?? ''))
  if (found !== undefined)
    throw new ServiceError(
      member,
      `${found} in ${member} would not be filled in; write \${caller.id}, \${caller.name}, \${caller.teams} or \${caller.secret}, in a header or as the whole value of a variable in env`,
    )
}

type Described = Pick<Target, 'headers' | 'env' | 'command' | 'isShared'>

/** Moves the headers and variables that depend on the caller out of those that are the same for all. @throws ServiceError */
export const withCallerValues = <T extends Described>(target: T): T & Pick<Target, 'forCallers'> => {
  const { command, isShared } = target
  const [headers, inHeaders] = splitOff(target.headers, hasCallerValue)
  const [env, inEnv] = splitOff(target.env ?? {}, isCallerValue)
  if (isShared === true && Object.keys(inEnv).length > 0)
    throw new ServiceError(
      'env',
      'env has a value of the caller, but with shared all callers use one process; remove one of the two',
    )
  refuseUnfilled('headers', Object.values(target.headers).map(withoutCallerValues))
  refuseUnfilled('env', Object.values(env))
  refuseUnfilled('command', command)
  const lowered = Object.entries(command === undefined ? inHeaders : {}).map(([name, text]) => [
    name.toLowerCase(),
    text,
  ])
  const isAny = lowered.length + Object.keys(inEnv).length > 0
  return {
    ...target,
    headers,
    ...(target.env && { env }),
    ...(isAny && { forCallers: { headers: Object.fromEntries(lowered), env: inEnv } }),
  }
}

/** Adds the kind of login to the offer. @param own the members that are not defaults. @throws ServiceError */
export const withLogin = (
  target: Target,
  entry: Members,
  own: JsonObject,
  nameOf: (member: string) => string,
): Target => {
  const { callable, forCallers, command } = target
  const wanted = entry.choice('login', ['each', 'shared', 'optional', 'none'])
  if (command !== undefined && own.login !== undefined && wanted !== 'none')
    throw new ServiceError(
      'login',
      'login needs a url, because OAuth is for servers over HTTP; for a key, put caller.secret into env',
    )
  const oauth = wanted === 'none' || command !== undefined ? undefined : wanted === 'optional' ? 'shared' : wanted
  const hasKey = Object.values({ ...forCallers?.headers, ...forCallers?.env }).some(hasCallerSecret)
  if (oauth !== undefined && hasKey) throw new ServiceError('login', 'a service has login or caller.secret, not both')
  const login: LoginKind | undefined = hasKey ? 'key' : oauth
  if (login === undefined || callable === undefined) {
    const why = callable === undefined ? 'the service is not callable' : 'the service has no login'
    const idle = LOGIN_MEMBERS.filter((member) => own[member] && own[member] !== 'none').map(nameOf)
    const warnings = [...idle, ...(hasKey ? ['caller.secret'] : [])].map((what) => `${what} has no effect: ${why}`)
    return { ...target, warnings: [...target.warnings, ...warnings] }
  }
  if (login !== 'shared' && target.isShared === true)
    throw new ServiceError(
      'shared',
      'with shared, all callers use one session, in which they cannot each have an account; remove it',
    )
  if (oauth && Object.keys({ ...target.headers, ...forCallers?.headers }).some((name) => /^authorization$/i.test(name)))
    throw new ServiceError('headers', 'login sends the header Authorization itself; remove that header, or login')
  const hint = entry.text('login_hint')
  return {
    ...target,
    callable: { ...callable, login, ...(hint && { login_hint: cutText(hint, LOGIN_LIMITS.hintCharsMax) }) },
    // Without it, the list that a member of the team gets would be hidden from every caller.
    publishesPrivateTools: true,
    ...(oauth && { oauth: { ...oauthOf(entry), ...(wanted === 'optional' && { isOptional: true }) } }),
  }
}

const oauthOf = (entry: Members): NonNullable<Target['oauth']> => {
  const [id, secret] = (['client_id', 'client_secret'] as const).map((member) => {
    const written = entry.text(member)
    const text = written && entry.expand(written)
    // The watcher would otherwise register as another client, or fail each login.
    if (written && !text)
      throw new ServiceError(member, `${member} needs a value: ${[...entry.unset].at(-1) ?? 'it is empty'}`)
    return text
  })
  if (secret && !id) throw new ServiceError('client_secret', 'client_secret needs a client_id')
  const [issuer, parameters] = [addressIn(entry, 'issuer')?.whole, parametersOf(entry)]
  return {
    ...(issuer && { issuer }),
    ...(Object.keys(parameters).length > 0 && { parameters }),
    client: id ? { client_id: id, ...(secret && { client_secret: secret }) } : undefined,
    scope: entry.list('scopes')?.join(' ') || undefined,
  }
}

/** They tie the answer of the provider to this login, or would show a secret to the browser. */
const FIXED_PARAMETERS =
  /^(?:state|code_challenge\w*|redirect_uri|response_(?:type|mode)|client_(?:id|secret)|request(?:_uri)?)$/

const parametersOf = (entry: Members): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(entry.mapping('login_parameters')).map(([name, value]) => {
      const invalid = (why: string): never => {
        throw new ServiceError('login_parameters', `login_parameters.${name} ${why}`)
      }
      if (FIXED_PARAMETERS.test(name)) invalid('cannot be changed, because the safety of the login depends on it')
      if (typeof (value ?? '') === 'object') invalid('is a list or a mapping; expected a text, or "" to leave it out')
      return [name, entry.expand(String(value ?? '')) ?? invalid(`needs a value: ${[...entry.unset].at(-1)}`)]
    }),
  )
