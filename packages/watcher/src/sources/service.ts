/** A service that a watcher lists, and its validation. The file, Docker's labels and `import` all use this form. */
import type { EntityFields } from '@rollcall/client'
import {
  FIELDS,
  foldHandle,
  ID_LABEL,
  isJsonObject,
  type Json,
  type JsonObject,
  LIMITS,
  type ProfileField,
  quoteText,
  SERVER_NAME_LABEL,
  type Tool,
} from '@rollcall/protocol'
import type { Environment } from '../input.ts'
import { offerOf } from '../offers/offer.ts'
import { type OptionNames, type Target, WATCH_LABEL } from '../target.ts'
import { LOGIN_MEMBERS, withCallerValues, withLogin } from './for-callers.ts'
import { idleMembers } from './idle-members.ts'
import { Members, ServiceError } from './members.ts'

export { ServiceError }

/** How a source spells the members of a service. */
export interface Spelling {
  /** Goes before the name of each member. */
  readonly prefix: string
  readonly optionNames: OptionNames
  /** Members that the source has read itself. */
  readonly others?: readonly string[]
  /** Other variables are withheld. */
  readonly variablePrefix?: string
}

export const IN_FILE: Spelling = {
  prefix: '',
  optionNames: { name: 'name', path: 'url', check: 'check', headers: 'headers', privateTools: 'private_tools: true' },
}

const RECORD_MEMBERS = ['summary', 'category', 'tags', 'version', 'labels', 'transport', 'server_json'] as const
const MEMBERS: readonly string[] = [
  ...[
    'name',
    'id',
    'team',
    'url',
    'connect',
    'protocol',
    'check',
    'headers',
    'interval',
    'timeout',
    'start_period',
    'refresh',
    'tools',
    'private_tools',
    'callable',
    'allow',
    'shared',
    'resources',
    'roots',
  ],
  ...LOGIN_MEMBERS,
  ...RECORD_MEMBERS,
]
const KINDS = ['mcp', 'a2a', 'http'] as const

/**
 * @param environment undefined to leave variables as they are.
 * @param own the members that the service sets itself. Defaults for many services are expected not to suit all.
 * @param program the members of a server that the watcher runs.
 * @throws ServiceError
 */
export const parseService = (
  written: JsonObject,
  environment: Environment | undefined,
  {
    spelling = IN_FILE,
    own = written,
    program,
  }: { readonly spelling?: Spelling; readonly own?: JsonObject; readonly program?: Partial<Target> } = {},
): Target => {
  const entry = new Members(written, environment, spelling.variablePrefix ?? '')
  const unknown = Object.keys(written).find((member) => !MEMBERS.includes(member) && !member.startsWith('x-'))
  if (unknown !== undefined)
    throw new ServiceError(
      unknown,
      `unknown field ${quoteText(unknown)}; expected one of ${[...(spelling.others ?? []), ...MEMBERS].join(', ')}`,
    )
  const name = entry.text('name')
  if (name === undefined) throw new ServiceError('name', 'name is missing')
  const id = entry.text('id') ?? ''
  const url = entry.url('url')
  if (entry.unset.size > 0) throw new ServiceError('url', `url needs a value: ${[...entry.unset].join('; ')}`)
  const isLocal = entry.choice('transport', ['streamable-http', 'sse', 'stdio']) === 'stdio'
  if ((url ?? entry.text('connect') ?? written.server_json ?? undefined) === undefined && !isLocal)
    throw new ServiceError('url', `${quoteText(name)} has no url`)
  const address = entry.url('connect') ?? url
  const check = program === undefined ? checkOf(entry, address) : undefined
  const isMcp = (entry.text('transport') ?? written.server_json ?? undefined) !== undefined
  const checked = KINDS.find((kind) => kind !== 'http' && kind === entry.text('check')?.toLowerCase())
  const protocol = entry.choice('protocol', KINDS) ?? checked ?? (isMcp ? 'mcp' : undefined)
  const headers = headersOf(entry)
  const target = {
    name,
    id,
    team: foldHandle(entry.text('team') ?? '') || undefined,
    fields: fieldsOf(entry, { name, id, url, protocol }),
    tools: valid('tools', written.tools ?? null) === null ? undefined : (written.tools as readonly Tool[]),
    address,
    isSecretUrl: address !== undefined && hidesMore(address, url),
    protocol,
    check,
    headers,
    publishesPrivateTools: entry.choice('private_tools', ['true', 'false']) === 'true',
    callable: callableOf(entry),
    ...(own.callable === undefined && written.callable !== undefined && { isCallableByDefault: true }),
    isShared: entry.choice('shared', ['true', 'false']) === 'true',
    intervalMs: entry.period('interval'),
    timeoutMs: entry.period('timeout'),
    startPeriodMs: entry.period('start_period'),
    isUnchecked: check === 'none',
    refreshMs: entry.text('refresh')?.toLowerCase() === 'never' ? Number.POSITIVE_INFINITY : entry.period('refresh'),
    optionNames: spelling.optionNames,
    down: address === undefined && entry.text('connect') !== undefined ? 'its address is not set' : undefined,
    ...program,
  }
  const unset = [...entry.unset].map((reason) => `${reason}; checks go without it`)
  const bare = [...entry.bare].map(
    (name) => `$${name} is sent as it is; write \${${name}} for the environment variable`,
  )
  const warnings = [...unset, ...bare, ...idleMembers(own, target, spelling.prefix)]
  return withLogin(withCallerValues({ ...target, warnings }), entry, own, spelling.prefix)
}

const valid = (field: ProfileField, value: Json, member: string = field): Json => {
  const problem = FIELDS[field].type.problem(value, member)
  if (problem !== undefined) throw new ServiceError(member, problem.message)
  return value
}

const fieldsOf = (
  entry: Members,
  { name, id, url, protocol }: Pick<Target, 'name' | 'id' | 'protocol'> & { readonly url: string | undefined },
): EntityFields => {
  const { tags, server_json: server } = entry.written
  if (server !== undefined && server !== null && !(isJsonObject(server) && typeof server.name === 'string'))
    throw new ServiceError('server_json', 'server_json is not a mapping with a name')
  if (id.length > LIMITS.labelValueCharsMax)
    throw new ServiceError('id', `id has more than ${LIMITS.labelValueCharsMax} characters`)
  const labels = {
    ...entry.mapping('labels'),
    ...(isJsonObject(server) ? { [SERVER_NAME_LABEL]: server.name } : {}),
    ...(id === '' ? {} : { [ID_LABEL]: id }),
    // The watcher sets the value. It counts for the limit.
    [WATCH_LABEL]: '',
  }
  const given = {
    name,
    summary: entry.text('summary'),
    category: entry.text('category') ?? '',
    tags: typeof tags === 'string' ? tags.split(',').flatMap((tag) => tag.trim() || []) : (tags ?? []),
    version: entry.text('version'),
    labels,
    transport: entry.text('transport')?.toLowerCase(),
    server_json: server ?? null,
  }
  const fields = Object.entries(given).flatMap(([field, value]) =>
    value === undefined ? [] : [[field, valid(field as ProfileField, value)]],
  )
  return {
    ...Object.fromEntries(fields),
    entity_url: valid('entity_url', url ?? '', 'url'),
    ...(protocol === undefined ? {} : { capability_summary: { protocols: [protocol] } }),
  }
}

const callableOf = (entry: Members): Target['callable'] => {
  const tools = entry.list('callable')
  const word = Array.isArray(entry.written.callable) ? '' : (tools?.join() ?? 'false')
  if (/^(?:false|no|off|0)$/i.test(word)) return undefined
  // An empty `allow:` must not pass for an absent one, which allows more.
  const allowed = entry.list('allow') ?? (Object.hasOwn(entry.written, 'allow') ? [] : undefined)
  const isOn = (member: string): boolean => entry.choice(member, ['true', 'false']) === 'true'
  const offer = offerOf(/^(?:true|yes|on|1)$/i.test(word) ? undefined : tools, allowed, {
    resources: isOn('resources'),
    roots: isOn('roots'),
  })
  if (typeof offer !== 'string') return offer
  throw new ServiceError(offer.startsWith('cannot allow') ? 'allow' : 'callable', offer)
}

const checkOf = (entry: Members, address: string | undefined): Target['check'] => {
  const text = entry.text('check')
  const word = text?.toLowerCase()
  if (text === undefined || word === undefined) return address === undefined ? 'none' : undefined
  if (word === 'none') return word
  if (word.startsWith('tcp://')) {
    const url = entry.expand(text)
    if (url === undefined) return undefined
    if (URL.canParse(url) && new URL(url).port !== '') return { kind: 'tcp', url }
    throw new ServiceError('check', 'check is not of the form tcp://HOST:PORT')
  }
  if (/^https?:|^\$\{/.test(word)) {
    const url = entry.url('check')
    return url === undefined ? undefined : { kind: 'http', url }
  }
  if (!text.startsWith('/') && ![...KINDS, 'tcp'].includes(word))
    throw new ServiceError('check', 'check is invalid; expected http, tcp, mcp, a2a, none, a path or a URL')
  if (address === undefined || word === 'mcp' || word === 'a2a') return address === undefined ? 'none' : undefined
  const { origin, hostname, port, protocol } = new URL(address)
  if (word === 'tcp') return { kind: 'tcp', url: `tcp://${hostname}:${port || (protocol === 'https:' ? 443 : 80)}` }
  return { kind: 'http', url: word === 'http' ? address : origin + (entry.expand(text) ?? '') }
}

/** Leaves out a header whose variable is unset: a server that then asks for a login is still alive. */
const headersOf = (entry: Members): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(entry.mapping('headers')).flatMap(([name, text]) => {
      if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name) || typeof text !== 'string')
        throw new ServiceError('headers', 'headers is invalid; expected lines of the form NAME: VALUE')
      const value = entry.expand(text)
      if (value !== undefined && /[^\t\x20-\x7e\x80-\xff]/.test(value))
        throw new ServiceError('headers', `the header ${name} has a character that HTTP does not allow`)
      return value === undefined ? [] : [[name, value]]
    }),
  )

const hidesMore = (address: string, url: string | undefined): boolean => {
  if (url === undefined) return true
  const [hidden, open] = [new URL(address), new URL(url)]
  return (
    hidden.search !== open.search || (hidden.pathname !== open.pathname && hidden.pathname.startsWith(open.pathname))
  )
}
