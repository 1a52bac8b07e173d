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
  nearestName,
  type ProfileField,
  quoteText,
  SERVER_NAME_LABEL,
  type Tool,
  withOpenUrls,
} from '@rollcall/protocol'
import { hasCallerValue, splitOff } from '@rollcall/serving'
import { likelyKeys } from '@rollcall/upstream'
import type { Environment } from '../input.ts'
import { type OptionNames, type Target, WATCH_LABEL } from '../target.ts'
import { type Address, addressIn } from './addresses.ts'
import { offerOf } from './callable.ts'
import { checkOf } from './check.ts'
import { LOGIN_MEMBERS, refuseUnfilled, withCallerValues, withLogin } from './for-callers.ts'
import { idleMembers } from './idle-members.ts'
import { Members, ServiceError, switchIn } from './members.ts'
import { documentIn, withDocument } from './openapi.ts'

export { ServiceError }

/** How a source spells the members of a service. */
export interface Spelling {
  /** Returns how the owner writes a member. */
  readonly nameOf: (member: string) => string
  readonly optionNames: OptionNames
  /** Members that the source has read itself. */
  readonly others?: readonly string[]
  /** The source knows when a program starts. */
  readonly knowsStarts?: boolean
  /** Other variables are withheld. */
  readonly variablePrefix?: string
}

export const IN_FILE: Spelling = {
  nameOf: (member) => member,
  optionNames: {
    name: 'name',
    path: 'url',
    check: 'check',
    headers: 'headers',
    env: 'env',
    wholeUrl: 'set it as both url and connect',
    privateTools: 'private_tools: true',
  },
}

const RECORD_MEMBERS = ['summary', 'category', 'tags', 'version', 'labels', 'transport', 'server_json'] as const
export const MEMBERS: readonly string[] = [
  ...[
    'name',
    'id',
    'team',
    'url',
    'connect',
    'protocol',
    'openapi',
    'detect',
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
/** What goes to a server or its provider, and is the same for all callers. */
const SENT_MEMBERS = ['url', 'connect', 'check', 'openapi', ...LOGIN_MEMBERS.filter((one) => one !== 'login_hint')]
export const KINDS = ['mcp', 'a2a', 'http'] as const

export interface ServiceContext {
  readonly spelling?: Spelling
  /** The members that the service sets itself. Defaults for many services are expected not to suit all. */
  readonly own?: JsonObject
  /** The members of a server that the watcher runs. */
  readonly program?: Partial<Target>
  /** False for an instance that is registered already, and may have no URL. */
  readonly needsUrl?: boolean
  /** Start of relative paths. Without it, the service cannot name a file. */
  readonly folder?: string
}

/**
 * @param environment undefined to leave variables as they are.
 * @throws ServiceError
 */
export const parseService = (
  written: JsonObject,
  environment: Environment | undefined,
  { spelling = IN_FILE, own = written, program, needsUrl = true, folder }: ServiceContext = {},
): Target => {
  const entry = new Members(written, environment, spelling.variablePrefix ?? '')
  const unknown = Object.keys(written).find((member) => !MEMBERS.includes(member) && !member.startsWith('x-'))
  if (unknown !== undefined)
    throw new ServiceError(
      unknown,
      `unknown field ${quoteText(unknown)}; expected one of ${[...(spelling.others ?? []), ...MEMBERS].join(', ')}`,
    )
  for (const member of SENT_MEMBERS) refuseUnfilled(member, written[member])
  const name = entry.text('name')
  if (name === undefined) throw new ServiceError('name', 'name is missing')
  const id = entry.text('id') ?? ''
  const hasConnect = entry.text('connect') !== undefined
  // Beside `connect`, the owner has said which URL is for callers, so an id in its path can stay.
  const url = addressIn(entry, 'url', { hiding: hasConnect ? 'evident' : 'doubtful' })
  if (entry.unset.size > 0) throw new ServiceError('url', `url needs a value: ${[...entry.unset].join('; ')}`)
  const isLocal = entry.choice('transport', ['streamable-http', 'sse', 'stdio']) === 'stdio'
  if ((url ?? written.server_json ?? undefined) === undefined && !hasConnect && !isLocal && needsUrl)
    throw new ServiceError('url', `${quoteText(name)} has no url`)
  const server = addressIn(entry, 'connect') ?? url
  const address = server?.whole
  const isUnread = entry.isOn('detect') === false
  const { check, at: checked } = program === undefined ? checkOf(entry, server, isUnread) : {}
  const isMcp = (entry.text('transport') ?? written.server_json ?? undefined) !== undefined
  const spoken = KINDS.find((kind) => kind !== 'http' && kind === entry.text('check')?.toLowerCase())
  const protocol = entry.choice('protocol', KINDS) ?? spoken ?? (isMcp ? 'mcp' : undefined)
  const given = headersOf(entry)
  const headers = withLoginOf(server, given)
  const hasOwnHeaders =
    typeof check === 'object' && checked !== undefined && checked.authorization !== server?.authorization
  const checkHeaders = hasOwnHeaders ? withLoginOf(checked, given) : undefined
  const { fields, places } = withOpenUrls(fieldsOf(entry, { name, id, url: url?.open, protocol }))
  const document = documentIn(entry, server, folder)
  const addresses = [server, checked, document].flatMap((one) => (one !== undefined && 'whole' in one ? one : []))
  const keys = [headers, checkHeaders ?? {}].flatMap((sent) =>
    likelyKeys(
      addresses.map(({ whole }) => whole),
      splitOff(sent, hasCallerValue)[0],
      addresses.flatMap(({ secrets }) => secrets),
    ),
  )
  const target = {
    name,
    id,
    team: foldHandle(entry.text('team') ?? '') || undefined,
    fields,
    tools: valid('tools', written.tools ?? null) === null ? undefined : (written.tools as readonly Tool[]),
    address,
    isSecretUrl: address !== undefined && hidesMore(address, url?.open),
    secrets: [...new Set(keys)],
    protocol,
    isUnread,
    check: hasOwnHeaders ? { ...check, headers: splitOff(checkHeaders ?? {}, hasCallerValue)[0] } : check,
    headers,
    publishesPrivateTools: entry.isOn('private_tools') === true,
    callable: callableOf(entry),
    ...(own.callable === undefined && written.callable !== undefined && { isCallableByDefault: true }),
    isShared: entry.isOn('shared') === true,
    intervalMs: entry.period('interval'),
    timeoutMs: entry.period('timeout'),
    startPeriodMs: entry.period('start_period'),
    refreshMs:
      isUnread || entry.text('refresh')?.toLowerCase() === 'never' ? Number.POSITIVE_INFINITY : entry.period('refresh'),
    optionNames: spelling.optionNames,
    down: address === undefined && hasConnect ? 'its address is not set' : undefined,
    ...program,
  }
  const unset = [...entry.unset].map((reason) => `${reason}; checks go without it`)
  const bare = [...entry.bare].map(
    (name) => `$${name} is sent as it is; write \${${name}} for the environment variable`,
  )
  const hidden = [
    ...places.map((place) => `${place} looks like a secret, and is not published`),
    ...doubtAbout(entry, url, spelling),
  ]
  const plain = { ...target, warnings: [...unset, ...bare, ...hidden] }
  const whole = document === undefined ? plain : withDocument(plain, document, entry, own)
  const warnings = [...whole.warnings, ...idleMembers(own, whole, spelling)]
  return withLogin(withCallerValues({ ...whole, warnings }), entry, own, spelling.nameOf)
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

/** Words that are meant as a switch. As the name of a tool, they would offer a service that was to be closed. */
const LIKE_SWITCH = /^(?:(?:dis|en)abled?|none|null|nil|never|always|all|nope|[ynft]|-?\d+)$/i

const callableOf = (entry: Members): Target['callable'] => {
  const [resources, roots] = [entry.isOn('resources'), entry.isOn('roots')]
  const word = Array.isArray(entry.written.callable) ? '' : (entry.text('callable') ?? 'false')
  const isOn = switchIn(word)
  if (isOn === false) return undefined
  const isTypo = word.length <= 5 && /^[tf]/i.test(word) && nearestName(word, ['true', 'false']) !== undefined
  if (isOn === undefined && (isTypo || LIKE_SWITCH.test(word)))
    throw new ServiceError(
      'callable',
      `callable is ${quoteText(word)}; expected true, false or names of tools. For a tool of this name, write a comma after it`,
    )
  // An empty `allow:` must not pass for an absent one, which allows more.
  const allowed = entry.list('allow') ?? (Object.hasOwn(entry.written, 'allow') ? [] : undefined)
  const offer = offerOf(isOn ? undefined : entry.list('callable'), allowed, { resources, roots })
  if (typeof offer !== 'string') return offer
  throw new ServiceError(offer.startsWith('cannot allow') ? 'allow' : 'callable', offer)
}

/** A key in a URL is hidden without a word. What may as well be an id gets a warning, because callers may need it. */
const doubtAbout = (entry: Members, url: Address | undefined, { optionNames }: Spelling): readonly string[] => {
  if (url === undefined) return []
  const evident = addressIn(entry, 'url', { hiding: 'evident' })?.open
  if (evident === undefined)
    return ['it is registered without a URL, because a variable in its host has the name of a secret']
  if (url.open === evident) return []
  return [
    `it is registered with ${url.open ?? 'no URL'}, because the rest may be a secret; to publish the whole URL, ${optionNames.wholeUrl}`,
  ]
}

/** HTTP clients send the login of a URL as a header. */
const withLoginOf = (url: Address | undefined, headers: Target['headers']): Target['headers'] => {
  if (url?.authorization === undefined) return headers
  if (Object.keys(headers).some((name) => /^authorization$/i.test(name)))
    throw new ServiceError('headers', 'the login of a URL is sent as the header Authorization; remove one of the two')
  return { ...headers, authorization: url.authorization }
}

/** Leaves out a header whose variable is unset: a server that then asks for a login is still alive. */
const headersOf = (entry: Members): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(entry.mapping('headers')).flatMap(([name, text]) => {
      if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name))
        throw new ServiceError('headers', 'headers is invalid; expected lines of the form NAME: VALUE')
      // To YAML, a value that begins with a brace is a mapping.
      if (typeof text !== 'string')
        throw new ServiceError('headers', `the header ${name} is not a text; put its value in quotes`)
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
