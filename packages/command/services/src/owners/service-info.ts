import type { ServiceRulesJson } from '@rollcall/answers'
import { type Entity, type RollcallClient, RollcallError, type ServiceDetail } from '@rollcall/client'
import { type Connection, type Invocation, printAnswer, type WatchOptions, withWatchOption } from '@rollcall/connection'
import { routable } from '@rollcall/core/routes'
import { firstSentence, isJsonObject, revealed, textsIn } from '@rollcall/protocol'
import { collect, count, counted, EXIT, facts, span, type Terminal, table } from '@rollcall/terminal'
import { wayOf } from '@rollcall/utils/service-use'
import type { Command } from 'commander'
import { ownersClient } from '../find/find-entity.ts'
import { useSentence } from '../find/service-use.ts'
import { rulesOf } from '../rules/rules.ts'
import { callsInWords, countsInWords, healthIn, healthInWords, painted, stateOfService } from '../words/health.ts'
import { ruleFacts, unofferedWarning } from '../words/rules.ts'
import { fullNameOf, rivalLine, SERVICE_ARGUMENT } from '../words/service.ts'
import { briefToolLines, type ToolsAnswer } from '../words/tools.ts'

interface Options extends WatchOptions {
  readonly version?: string
  readonly label?: readonly string[]
  readonly offset?: number
}

const PAGE = 1_000
const SUMMARY_CHARS_MAX = 200

/** `rollcall service info`: shows a service and its instances. */
export const serviceInfo = (command: Command) => {
  withWatchOption(
    command
      .description('show a service and its instances')
      .argument('<service>', SERVICE_ARGUMENT)
      .option('--version <text>', 'only instances of this version')
      .option('--label <key:value>', 'only instances with this label; repeatable', collect)
      .option('--offset <n>', `instances to skip, for a service with more than ${PAGE}`, count),
  )
  return ({ terminal, connection }: Invocation, name: string, options: Options): Promise<number> =>
    showService(terminal, connection, name, options)
}

/** Returns the exit code. */
export const showService = async (
  terminal: Terminal,
  connection: Connection,
  name: string,
  options: Options,
): Promise<number> => {
  const client = await ownersClient(connection)
  return printAnswer(terminal, options, async (signal) => {
    const service = await client.service(name, { ...options, labels: options.label ?? [], limit: PAGE }, { signal })
    const { instances, instances_total: total } = service
    const rules = service.developer_handle === undefined ? undefined : await rulesOf(client, service.service_id)
    const hasRules = ruleFacts(rules).length > 0
    const isFiltered = options.version !== undefined || options.label !== undefined
    const unoffered = isFiltered ? undefined : unofferedWarning(service, rules)
    const offer = terminal.json || terminal.quiet ? [] : await offerFacts(terminal, connection, client, service)
    return {
      exit: EXIT.ok,
      json: hasRules ? { ...service, rules } : service,
      quiet: [service.status],
      human: [
        headline(terminal, service),
        ...(instances.length === 0 ? [] : ['', ...instanceTable(terminal, instances)]),
        '',
        ...facts([...offer, ...serviceFacts(service, rules, unoffered)]),
      ],
      notes: instances.length < total ? [`${instances.length} of ${total} instances; --offset shows others`] : [],
    }
  })
}

const headline = ({ style }: Terminal, service: ServiceDetail): string =>
  `${fullNameOf(service)}  ${painted(style, stateOfService(service))}${callsInWords(style, service)}, ${countsInWords(service)}${service.instances.length === 0 && service.cause ? `; ${service.cause}` : ''}`

type Fact = readonly [name: string, value: string | undefined]

/** What a caller wants to know: the purpose, whether they can use the service, and its tools. */
const offerFacts = async (
  terminal: Terminal,
  connection: Connection,
  client: RollcallClient,
  service: ServiceDetail,
): Promise<readonly Fact[]> => {
  const [use, tools] = await Promise.all([useSentence(connection, service), toolsOf(terminal, client, service)])
  return [
    ['summary', revealed(firstSentence(service.summary ?? '', SUMMARY_CHARS_MAX))],
    ['for you', use],
    ...tools.map((line, at): Fact => [at === 0 ? 'tools' : '', line]),
  ]
}

const toolsOf = async (
  { style }: Terminal,
  client: RollcallClient,
  { service_id: id, tools_count: count }: ServiceDetail,
): Promise<readonly string[]> => {
  if (!count) return []
  try {
    return briefToolLines((await client.read(`/v1/tools/${id}`)) as unknown as ToolsAnswer, style)
  } catch (error) {
    // An owner can read its own service on a private node, but not this route.
    if (error instanceof RollcallError) return [`${count}; rollcall tools lists them`]
    throw error
  }
}

const serviceFacts = (
  service: ServiceDetail,
  rules: ServiceRulesJson | undefined,
  unoffered: string | undefined,
): readonly Fact[] => [
  ['id', service.service_id],
  service.developer_handle ? ['team', service.developer_handle] : ['key', service.developer_id],
  ['uptime', typeof service.uptime_percent === 'number' ? `${service.uptime_percent} % in 30 days` : undefined],
  ['calls', callsFact(service)],
  ['remedy', wayOf(service)?.remedy],
  ['warning', service.calls?.warning],
  ...ruleFacts(rules),
  ['offered to', offeredTo(service)],
  ['warning', unoffered],
  ['versions', service.versions.join(', ')],
  [
    'expiry',
    service.implied
      ? undefined
      : `stopped and failed instances disappear after ${span(service.expire_seconds)}, unless a team's watcher keeps them registered`,
  ],
  [
    'earlier secrets',
    service.keys.flatMap(({ until }) => (until === undefined ? [] : `valid until ${until}`)).join(', '),
  ],
  ['MCP name', service.mcp_name],
  ['name', service.contested ? 'anybody can register under it; call an instance by its id' : rivalLine(service)],
]

const callsFact = (service: ServiceDetail): string | undefined => {
  const way = wayOf(service)
  if (way === undefined) return undefined
  if (!way.callable) return `not callable: ${way.cause}`
  return way === service.relay
    ? 'through the relay'
    : `callable; rollcall connect EDITOR ${fullNameOf(service)} prints its entry`
}

/** What the instances themselves allow. A call must pass that as well as the rules. */
const offeredTo = ({ instances }: ServiceDetail): string | undefined => {
  const offers = routable(instances)
    .map(({ callable }) => callable)
    .filter(isJsonObject)
  const texts = offers.map(({ allow, tools }) => {
    const who = textsIn(allow).map((team) => (team === 'callers' ? 'every caller' : team))
    return `${who.join(', ')}${tools === undefined ? '' : ` (${counted(textsIn(tools).length, 'tool')})`}`
  })
  const distinct = [...new Set(texts)]
  return distinct.join() === 'every caller' ? undefined : distinct.join('; by another instance to ') || undefined
}

const observersOf = ({ observers }: Entity): string =>
  (Array.isArray(observers) ? observers.filter(isJsonObject) : [])
    .map(({ name, state }) => (state === 'unknown' ? `${name} (gone)` : name))
    .join(', ')

/** The labels of watchers have columns of their own. */
const labelsOf = ({ labels }: Entity): string =>
  Object.entries(labels ?? {})
    .flatMap(([key, value]) => (key.startsWith('rollcall.') ? [] : `${key}:${value}`))
    .join(', ')

/** Leaves out the columns that no instance fills. */
const instanceTable = ({ style }: Terminal, instances: readonly Entity[]): readonly string[] => {
  const all: Readonly<Record<string, (instance: Entity) => string>> = {
    URL: ({ entity_url: url }) => url ?? '',
    STATE: (instance) => painted(style, healthIn(instance).is, healthInWords(healthIn(instance))),
    CONTAINER: ({ container }) => String(container ?? ''),
    VERSION: ({ version }) => version ?? '',
    'OBSERVED BY': observersOf,
    LABELS: labelsOf,
    ID: ({ entity_id: id }) => id,
  }
  const columns = Object.entries(all).filter(([, cell]) => instances.some((instance) => cell(instance) !== ''))
  return table(
    columns.map(([heading]) => heading),
    instances.map((instance) => columns.map(([, cell]) => cell(instance))),
  )
}
