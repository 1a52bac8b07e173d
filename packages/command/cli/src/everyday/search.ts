import { type RollcallClient, RollcallError, type SearchHit, type SearchPage, type SearchQuery } from '@rollcall/client'
import {
  type Answer,
  agreement,
  askAll,
  type Connection,
  type Invocation,
  printAnswer,
  type WatchOptions,
  withWatchOption,
} from '@rollcall/connection'
import { cutText, type EntityType, type Status } from '@rollcall/protocol'
import {
  callsInWords,
  countsInWords,
  fullNameOf,
  healthIn,
  listNotes,
  painted,
  serviceTable,
  stateOfService,
} from '@rollcall/services'
import { collect, count, EXIT, type Terminal, table, typeOption } from '@rollcall/terminal'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { searchTools } from './search-tools.ts'

interface Options extends WatchOptions {
  readonly status?: Status | 'any'
  readonly category?: string
  readonly tag?: readonly string[]
  readonly allTags?: readonly string[]
  readonly version?: string
  readonly label?: readonly string[]
  readonly service?: string
  readonly name?: string
  readonly tool?: string
  readonly tools?: boolean
  readonly links?: boolean
  readonly instances?: boolean
  readonly group?: boolean
  readonly type?: EntityType
  readonly limit: number
  readonly allNodes?: boolean
}

/** Default number of hits: fits on one screen. */
const LIMIT = 20
const LISTED_MAX = 1_000
const TOOL_CHARS_MAX = 64
const TOOL_OPTIONS: readonly string[] = ['service', 'limit']
const ONE_TOOL = '--tool takes the whole name of a tool; --tools searches tools by words'
const STATUSES: readonly string[] = ['active', 'inactive', 'any']

/** `rollcall search`: finds entities by words and filters. Lists them if no words are given. */
export const search = (command: Command) => {
  command
    .aliases(['ls', 'list'])
    .description('search by words and filters; without any, list all services, worst first')
    .argument('[words...]', 'search words')
    .addOption(
      new Option('--status <status>', '`inactive` finds what has stopped or failed (default: what runs)')
        .choices(STATUSES)
        .argParser(parseStatus),
    )
    .option('--category <word>', 'filter by category; several separated by commas, any may match')
    .option('--tag <word>', 'filter by tag; repeatable, any may match', collect)
    .option('--all-tags <words>', 'filter by tags, separated by commas; all must match', collect)
    .option('--version <text>', 'filter by version')
    .option('--label <key:value>', 'filter by label, or by its key; repeatable, all must match', collect)
    .option('--service <name>', 'only instances of the service with this NAME, TEAM/NAME or id')
    .option('--name <text>', 'filter by the whole name')
    .option('--tool <name>', 'filter by the name of a tool or skill')
    .addOption(typeOption())
    .addOption(new Option('--links', 'also search the linked registries').conflicts('allNodes'))
    .option('--instances', 'show single instances instead of services')
    .addOption(
      new Option('--group', 'show each service only once, even with --json and --quiet').conflicts('instances'),
    )
    .option('--limit <n>', 'maximum number of results', count, LIMIT)
    .option('--all-nodes', 'query every node and compare the results')
  const ofEntities = command.options.map((one) => one.attributeName()).filter((name) => !TOOL_OPTIONS.includes(name))
  command.addOption(
    new Option('--tools', 'find single tools of running services: 5, or up to 50 with --limit').conflicts(ofEntities),
  )
  withWatchOption(command)
  return ({ terminal, connection }: Invocation, words: readonly string[], options: Options): Promise<number> => {
    const {
      status,
      category,
      tag: tags = [],
      allTags = [],
      label: labels = [],
      version,
      service,
      name,
      tool,
      type,
      limit,
    } = options
    if (options.tools === true) {
      const asked = { words, service, limit: command.getOptionValueSource('limit') === 'default' ? undefined : limit }
      return printAnswer(terminal, options, (signal) => searchTools(terminal, connection, asked, signal))
    }
    // Programs that read the output expect every entity.
    const isGrouped = options.group ?? !(options.instances === true || terminal.json || terminal.quiet)
    const query: SearchQuery = {
      query: words.join(' '),
      tags,
      allTags,
      labels,
      limit,
      ...(status === undefined ? {} : { status }),
      ...(category === undefined ? {} : { category }),
      ...(version === undefined ? {} : { version }),
      ...(service === undefined ? {} : { service }),
      ...(name === undefined ? {} : { name }),
      ...(tool === undefined ? {} : { tool }),
      ...(options.links ? { federated: true } : {}),
      ...(isGrouped ? { group: 'service' } : {}),
      ...(type === undefined ? {} : { type }),
    }
    const client = connection.client()
    const isList = isGrouped && !terminal.json && !terminal.quiet && isUnfiltered(query)
    return printAnswer(terminal, options, async (signal) => {
      if (options.allNodes === true) return everywhere(terminal, connection, query)
      const implied = isGrouped && !terminal.json && !terminal.quiet
      return isList
        ? list(terminal, client, limit, signal)
        : here(terminal, client, { ...query, limit, implied }, signal)
    })
  }
}

const isUnfiltered = ({ limit: _, group: __, ...filters }: SearchQuery): boolean =>
  Object.values(filters).every((value) => String(value) === '')

const list = async (
  terminal: Terminal,
  client: RollcallClient,
  limit: number,
  signal: AbortSignal,
): Promise<Answer> => {
  const query = { implied: true, sort: 'worst', idle: false, limit: Math.min(limit, LISTED_MAX) } as const
  const page = await terminal.progress('listing', client.services(query, { signal }))
  // The node sorts by health, so a long list would end before the healthy services that are not callable.
  const isCut = page.not_callable !== undefined && page.total > page.services.length
  const blocked = isCut ? (await client.services({ ...query, callable: false }, { signal })).services : []
  const isShown = new Set(page.services.map(({ service_id: id }) => id))
  const services = [...page.services, ...blocked.filter(({ service_id: id }) => !isShown.has(id))]
  return {
    exit: EXIT.ok,
    json: {},
    quiet: [],
    human: services.length === 0 ? ['no results'] : serviceTable(terminal, services),
    notes: listNotes({ ...page, services }),
    version: JSON.stringify(
      services.map(({ service_id, state, counts, cause, calls }) => [service_id, state, counts, cause, calls]),
    ),
  }
}

/** The search has its answer, whatever the node says about a service of that name. */
const unlessRefused = (error: unknown): undefined => {
  if (error instanceof RollcallError) return undefined
  throw error
}

/** Accepts the words of Zynd's clients too. */
const parseStatus = (text: string): Status | 'any' => {
  if (['active', 'online'].includes(text)) return 'active'
  if (['inactive', 'offline'].includes(text)) return 'inactive'
  if (['any', 'all'].includes(text)) return 'any'
  throw new InvalidArgumentError(`Allowed choices are ${STATUSES.join(', ')}.`)
}

const here = async (
  terminal: Terminal,
  client: RollcallClient,
  { limit, ...query }: SearchQuery & { readonly limit: number },
  signal: AbortSignal,
): Promise<Answer> => {
  let last: SearchPage | undefined
  let incomplete: SearchPage | undefined
  const hits: SearchHit[] = []
  // A page can have fewer hits than requested, or none, if entities left while the node answered.
  for (let cursor: string | undefined; hits.length < limit; cursor = last.next_cursor) {
    const page = { ...query, limit: limit - hits.length, ...(cursor === undefined ? {} : { cursor }) }
    last = await terminal.progress('searching', client.search(page, { signal }))
    if (!last.complete) incomplete ??= last
    hits.push(...last.results.slice(0, limit - hits.length))
    if (last.next_cursor === undefined || last.next_cursor === cursor) break
  }
  const total = last?.total_found ?? 0
  const { complete = true, links } = incomplete ?? last ?? {}
  const { query: words = '', implied, ...filters } = query
  const isName = hits.length === 0 && implied === true && words !== '' && isUnfiltered(filters)
  // A search finds only what runs, and whoever types the name of a service wants to see that it is down.
  const named = isName ? await client.service(words, { limit: 1 }, { signal }).catch(unlessRefused) : undefined
  const typo = hits.length === 0 && query.tool !== undefined ? [ONE_TOOL] : []
  if (terminal.quiet && !complete)
    terminal.warn('the results are incomplete: a link did not answer, or the node is still indexing tools')
  return {
    exit: EXIT.ok,
    json: {
      results: hits,
      total_found: total,
      complete,
      ...(links === undefined ? {} : { links }),
      ...(last?.weak ? { weak: true } : {}),
    },
    quiet: hits.map(({ entity_id }) => entity_id),
    human: named ? serviceTable(terminal, [named]) : hits.length === 0 ? ['no results'] : hitTable(terminal, hits),
    notes: named ? [] : [...hitNotes(hits.length, last), ...typo, ...(query.federated ? linkNotes(links, hits) : [])],
  }
}

const hitNotes = (shown: number, page: SearchPage | undefined): readonly string[] => {
  const { total_found: total = 0, inactive_found: inactive = 0, complete = true } = page ?? {}
  const isDueToLinks = page?.links !== undefined && page.links.late.length + page.links.failed.length > 0
  const [match, them] = inactive === 1 ? ['instance matches, but is', 'it'] : ['instances match, but are', 'them']
  return [
    ...(page?.weak && shown > 0 ? ['nothing fits well; these are only the nearest'] : []),
    ...(inactive === 0 ? [] : [`${inactive} ${match} not running; --status any shows ${them}`]),
    ...(total > shown ? [`showing ${shown} of ${total}; use --limit to see more`] : []),
    ...(complete || isDueToLinks ? [] : ['results may be incomplete; the node is still indexing tools']),
  ]
}

const linkNotes = (links: SearchPage['links'], hits: readonly SearchHit[]): readonly string[] => {
  if (links === undefined) return ['this registry has no links, or none that you may use']
  const { asked, skipped, late, failed } = links
  return [
    `links: ${asked.length} asked, ${skipped.length} skipped by their filters`,
    ...(hits.some(({ registry }) => registry)
      ? ['a linked registry reports the status of its results, which is not verified']
      : []),
    ...late.map((name) => `incomplete: ${name} did not answer in time`),
    ...failed.map(({ name, reason }) => `incomplete: ${name} failed: ${reason}`),
  ]
}

const hitTable = (terminal: Terminal, hits: readonly SearchHit[]): readonly string[] => {
  const hasTools = hits.some((hit) => hit.matched_tools !== undefined)
  const hasLinks = hits.some((hit) => hit.registry !== undefined)
  return table(
    [
      'NAME',
      ...(hasLinks ? ['REGISTRY'] : []),
      ...(hasTools ? ['TOOLS'] : []),
      'STATUS',
      'CATEGORY',
      'TAGS',
      'URL',
      'ID',
    ],
    hits.map((hit) => [
      marked(terminal, hit.service === undefined ? (hit.name ?? '') : fullNameOf(hit.service), hit.matched),
      ...(hasLinks ? [hit.registry?.name ?? '(this)'] : []),
      ...(hasTools ? [hit.matched_tools?.map(({ name }) => cutText(name, TOOL_CHARS_MAX)).join(',') ?? ''] : []),
      statusText(terminal, hit),
      hit.category ?? '',
      marked(terminal, hit.tags?.join(',') ?? '', hit.matched),
      urlText(hit),
      hit.service?.service_id ?? hit.entity_id,
    ]),
  )
}

const statusText = ({ style }: Terminal, hit: SearchHit): string =>
  hit.service === undefined
    ? painted(style, healthIn(hit).is)
    : painted(style, stateOfService(hit.service), countsInWords(hit.service)) + callsInWords(style, hit.service)

/** For a service: the URL of one instance, and the number of the others to which callers are sent. */
const urlText = ({ entity_url: url, service }: SearchHit): string => {
  const others = Number(service?.instances_total ?? 1) - 1
  return others > 0 ? `${url ?? ''} +${others}` : (url ?? '')
}

/** The text with the words that the query matched in bold. */
const marked = ({ style }: Terminal, text: string, words: readonly string[] = []): string =>
  text.replace(/[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu, (word) => (words.includes(word) ? style.bold(word) : word))

const everywhere = async (terminal: Terminal, connection: Connection, query: SearchQuery): Promise<Answer> => {
  const answers = await askAll(terminal, connection, (client) => client.search(query))
  const { agree, sentence } = agreement(answers, ({ answer, error }) =>
    JSON.stringify(answer?.results.map(hitView) ?? error?.code),
  )
  const { style } = terminal
  return {
    exit: agree ? EXIT.ok : EXIT.failed,
    json: {
      agree,
      summary: sentence,
      nodes: answers.map(({ node, url, answer, error }) => ({
        node,
        url,
        ...(answer === undefined ? { error: error?.code, message: error?.message } : answer),
      })),
    },
    quiet: [agree ? 'agree' : 'differ'],
    human: [
      ...table(
        ['NODE', 'FOUND', 'FIRST', 'URL'],
        answers.map(({ node, url, answer, error }) => [
          node,
          answer === undefined ? style.red(error?.code ?? '') : String(answer.total_found),
          answer?.results[0]?.name ?? '-',
          url,
        ]),
      ),
      agree ? style.green(sentence) : style.red(sentence),
    ],
  }
}

/** F1: all nodes return the same hits in the same order with the same status. */
const hitView = (hit: SearchHit): readonly unknown[] => [hit.entity_id, hit.status, hit.updated_at]
