import type { Entity, RollcallClient, Service } from '@rollcall/client'
import {
  type Answer,
  agreement,
  askAll,
  type Connection,
  type Invocation,
  type NodeAnswer,
  printAnswer,
  type WatchOptions,
  withWatchOption,
} from '@rollcall/connection'
import { type EntityId, isJsonObject } from '@rollcall/protocol'
import {
  findEntity,
  findNamed,
  getAnywhere,
  healthIn,
  healthInWords,
  type Named,
  ownersClient,
  painted,
  SERVICE_OR_OWN,
  showService,
  statusInWords,
  useSentence,
} from '@rollcall/services'
import { ago, EXIT, facts, statusStyle, type Terminal, table } from '@rollcall/terminal'
import { wayOf } from '@rollcall/utils/service-use'
import type { Command } from 'commander'

/** `rollcall info`: prints an entity. With --all-nodes, prints the view of each node and if they agree. */
export const info = (command: Command) => {
  command
    .alias('get')
    .description('show the health and the instances of a service')
    .argument('[service]', SERVICE_OR_OWN)
    .option('--all-nodes', 'query every node for one instance, and compare the answers')
  withWatchOption(command)
  return async (
    { terminal, connection }: Invocation,
    text: string | undefined,
    options: WatchOptions & { readonly allNodes?: boolean },
  ): Promise<number> => {
    // Nodes are compared for one entity.
    const named: Named =
      options.allNodes === true
        ? { id: await findEntity(terminal, connection, text) }
        : await findNamed(terminal, connection, text)
    if (named.id === undefined) return showService(terminal, connection, named.service.service_id, options)
    // Programs that name a service with one instance expect that instance.
    if (named.service !== undefined && named.service.implied !== true && !terminal.json && !terminal.quiet)
      return showService(terminal, connection, named.service.service_id, options)
    const { id } = named
    if (options.allNodes === true && text !== undefined && text !== id) terminal.note(`comparing the instance ${id}`)
    const client = await ownersClient(connection)
    return printAnswer(terminal, options, (signal) =>
      options.allNodes === true
        ? everywhere(terminal, connection, id)
        : here(terminal, connection, id, client, signal, named.service),
    )
  }
}

const here = async (
  terminal: Terminal,
  connection: Connection,
  id: EntityId,
  client: RollcallClient,
  signal: AbortSignal,
  service: Service | undefined,
): Promise<Answer> => {
  const entity = await terminal.progress('fetching the instance', getAnywhere(client, id, signal))
  const isOffered = service !== undefined && wayOf(service) !== undefined && !terminal.json && !terminal.quiet
  // With --watch, the service may have changed since it was looked up.
  const use = isOffered
    ? await useSentence(connection, await client.service(service.service_id, { limit: 1 }, { signal }))
    : undefined
  return {
    exit: EXIT.ok,
    json: entity,
    quiet: [entity.status],
    human: entityFacts(terminal, entity, use),
    // A heartbeat alone is no change.
    version: JSON.stringify({ ...entity, last_heartbeat: null, as_of: null, use }),
  }
}

const entityFacts = (terminal: Terminal, entity: Entity, use: string | undefined): readonly string[] => {
  const lastHeartbeat = entity.last_heartbeat
  const health = healthIn(entity)
  const labels = isJsonObject(entity.labels) ? Object.entries(entity.labels) : []
  return facts([
    ['name', entity.name],
    ['state', painted(terminal.style, health.is, healthInWords(health))],
    ['for you', use],
    ['url', entity.entity_url],
    ['id', entity.entity_id],
    ['type', entity.entity_type],
    [
      'registry',
      entity.registry &&
        `${entity.registry.name} (${entity.registry.url}); it reports the status, which is not verified`,
    ],
    [
      'last heartbeat',
      lastHeartbeat === null || lastHeartbeat === undefined
        ? 'never'
        : `${lastHeartbeat} (${ago(lastHeartbeat, Date.now())})`,
    ],
    ['transport', textIn(entity.transport)],
    ['observed by', textIn(entity.observed_by)],
    ['tools', typeof entity.tools_count === 'number' ? `${entity.tools_count}; rollcall tools lists them` : undefined],
    ['service', typeof entity.service_id === 'string' ? entity.service_id : undefined],
    ['labels', labels.map(([key, value]) => `${key}:${value}`).join(', ')],
    ['category', entity.category],
    ...wrapped('tags', entity.tags?.join(', ')),
    ...wrapped('summary', entity.summary),
    ['public key', entity.public_key],
    ['home node', entity.home_node ?? undefined],
    ['registered', entity.registered_at],
    ['updated', entity.updated_at],
    ['health', entity.health === null || entity.health === undefined ? undefined : JSON.stringify(entity.health)],
    ['warning', textIn(entity.url_warning)],
    ['warning', entity.duplicate_instance === true ? 'two processes send heartbeats with this key' : undefined],
  ])
}

const textIn = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined)

/** Up to 100 characters that end at a space, or else a whole word. */
const LINE = /\S.{0,99}(?=\s|$)|\S+/gu

/** Continues a long value, or one with line breaks, in rows without a name. */
const wrapped = (name: string, text = ''): (readonly [string, string])[] =>
  (text.match(LINE) ?? []).map((line, at) => [at === 0 ? name : '', line])

const everywhere = async (terminal: Terminal, connection: Connection, id: EntityId): Promise<Answer> => {
  // Local reads: with fresh reads every node would return the view of the home node.
  const answers = await askAll(terminal, connection, (client: RollcallClient) =>
    client.get(id, { consistency: 'local' }),
  )
  const { agree, sentence } = agreement(answers, viewOf)
  const { style } = terminal
  return {
    exit: exitOf(agree, answers),
    version: JSON.stringify(answers.map(viewOf)),
    json: { entity_id: id, agree, summary: sentence, nodes: answers.map(nodeJson) },
    quiet: [agree ? 'agree' : 'differ'],
    human: [
      ...table(
        ['NODE', 'STATUS', 'LAST HEARTBEAT', 'UPDATED', 'URL'],
        answers.map((one) => [
          one.node,
          statusStyle(style, statusInWords(one.answer?.status ?? one.error?.code ?? '')),
          one.answer === undefined ? '-' : ago(one.answer.last_heartbeat, Date.now()),
          one.answer?.updated_at ?? '-',
          one.url,
        ]),
      ),
      agree ? style.green(sentence) : style.red(sentence),
    ],
  }
}

const exitOf = (agree: boolean, answers: readonly NodeAnswer<Entity>[]): number => {
  const codes = answers.map(({ error }) => error?.code)
  if (agree && codes.some((code) => code === 'entity_not_found' || code === 'entity_deregistered')) return EXIT.notFound
  return agree ? EXIT.ok : EXIT.failed
}

/** Fields that must be equal on every node. The last heartbeat may differ: gossip carries one per renewal period. */
const viewOf = ({ answer, error }: NodeAnswer<Entity>): string =>
  JSON.stringify(answer === undefined ? error?.code : [answer.status, answer.registered_at, answer.updated_at])

const nodeJson = ({ node, url, answer, error }: NodeAnswer<Entity>) => ({
  node,
  url,
  ...(answer === undefined ? { error: error?.code, message: error?.message } : { entity: answer }),
})
