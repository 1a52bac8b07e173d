/** Texts to copy: they connect other tools to an agent, or need a key that the page does not have. */
import { EDITORS } from '@rollcall/known-editors'
import type { ClusterNode, Entity, ServiceDetail } from './api.ts'
import { argumentsOf, type Tool } from './tool-arguments.ts'
import { nodeName } from './words.ts'

export interface Snippet {
  readonly label: string
  readonly text: string
}

/** Lists the ways to reach an agent, the protocol that it speaks first. */
export const usesOf = (entity: Entity, origin: string, protocols: readonly string[]): readonly Snippet[] => {
  const { entity_id: id, name } = entity
  const endpoint = httpUrl(entity.service_endpoint ?? entity.entity_url)
  const isA2a = protocols.includes('a2a')
  const isMcp = protocols.includes('mcp')
  const record = `${origin}/v1/entities/${id}`
  return [
    ...(isMcp && endpoint !== undefined ? addCommands(slugOf(name), endpoint) : []),
    ...(isA2a ? [{ label: 'A2A client for JavaScript', text: a2aClient(`${record}/`) }] : []),
    ...(isMcp || isA2a || endpoint === undefined ? [] : [{ label: 'Request', text: curl(endpoint) }]),
    { label: 'Record as JSON', text: curl(record) },
  ]
}

/** Strangers choose names. A command gets only those that are one plain word for any shell, and no option. */
const isPlain = (word: string): boolean => /^\w[\w./:-]*$/.test(word)

type Callable = Pick<
  ServiceDetail,
  'service_id' | 'title' | 'name' | 'holds_name' | 'contested' | 'protocols' | 'entity_url' | 'relay_url' | 'calls'
>

/** Lists the ways to call a service. `tool` serves as the example. */
export const callsOf = (service: Callable, tool: Tool | undefined, origin: string): readonly Snippet[] => {
  const { title, contested, entity_url: url, relay_url: relay } = service
  const isNamed = isPlain(title) && (service.holds_name || title !== service.name)
  const name = isNamed ? title : service.service_id
  const example = tool !== undefined && service.protocols.includes('mcp') ? ` ${toolCall(tool)}` : ''
  const message = service.calls !== undefined && service.protocols.includes('a2a') ? ' "MESSAGE"' : ''
  const call = `rollcall call ${contested ? 'INSTANCE_ID' : name}${example || message} --registry ${origin}`
  const routes = [
    ...(relay === undefined ? [] : [{ label: 'URL through the relay', text: relay }]),
    ...(url === undefined ? [] : [{ label: 'URL of an instance', text: url }]),
    { label: 'Get the address of a healthy instance', text: `curl ${origin}/v1/resolve/${name}` },
  ]
  return [{ label: 'With the command', text: call }, ...(contested ? [] : routes)]
}

const toolCall = (tool: Tool): string => {
  const needed = argumentsOf(tool).filter(({ isRequired }) => isRequired)
  const members = needed.map(({ name }) => `"${isPlain(name) ? name : 'NAME'}":…`)
  return (isPlain(tool.name) ? tool.name : 'TOOL') + (members.length === 0 ? '' : ` --data '{${members.join(',')}}'`)
}

/** Connects tools to this node, which then find every agent that is alive. `hasMcp`: the node answers at `/mcp`. */
export const toolsOf = (origin: string, hasMcp: boolean): readonly Snippet[] => [
  ...(hasMcp ? addCommands('rollcall', `${origin}/mcp`) : []),
  { label: 'Prometheus', text: prometheusConfig(origin) },
]

/** The cluster key signs these decisions, so only its holder can run them. */
export const decisionsOn = (id: string, origin: string): readonly Snippet[] => [
  { label: 'Remove it. It can register again.', text: `rollcall remove ${id} --registry ${origin}` },
  { label: 'Ban it. It cannot return.', text: `rollcall ban ${id} --registry ${origin}` },
]

export const removeNode = (node: Pick<ClusterNode, 'name' | 'node_id'>, origin: string): Snippet => ({
  label: `Remove ${nodeName(node)} from the cluster. This needs the cluster key.`,
  text: `rollcall cluster remove ${node.node_id} --registry ${origin}`,
})

/** @param name `TEAM/NAME` of the service. */
export const allowCommand = (name: string, id: string, origin: string): Snippet => ({
  label:
    'Allow a team, and refuse all that no rule allows. Add :TOOL to the service for one tool, or --remove to undo it.',
  text: `rollcall service allow ${isPlain(name) ? name : id} TEAM --registry ${origin}`,
})

export const tokenCommands = (origin: string): readonly Snippet[] => [
  { label: 'Create a team', text: `rollcall team create TEAM --registry ${origin}` },
  {
    label: 'Create a token of a team',
    text: `rollcall team token TEAM --note NOTE --expires 90d --registry ${origin}`,
  },
  {
    label: 'Create a token of an admin',
    text: `rollcall token mint --scope admin --note NOTE --expires 90d --registry ${origin}`,
  },
  { label: 'Replace a token, and keep its accounts', text: `rollcall token replace ID --registry ${origin}` },
]

export const doctorCommand = (id: string, origin: string): string => `rollcall doctor ${id} --registry ${origin}`

const a2aClient = (url: string): string => `import { ClientFactory } from '@a2a-js/sdk/client'

const client = await new ClientFactory().createFromUrl('${url}')`

/** Without the option, curl expands `{a,b}` and `[1-3]` to several requests. */
const curl = (url: string): string => `curl ${/[{}[\]]/.test(url) ? '--globoff ' : ''}${url}`

const addCommands = (name: string, url: string) =>
  Object.values(EDITORS).flatMap(({ title, addCommand }) =>
    addCommand ? [{ label: title, text: addCommand(name, url) }] : [],
  )

const prometheusConfig = (origin: string): string => `scrape_configs:
  - job_name: agents
    http_sd_configs:
      - url: ${origin}/v1/discovery/prometheus
    relabel_configs:
      - source_labels: [__meta_rollcall_name]
        target_label: agent`

const slugOf = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '') || 'agent'

/**
 * Returns an address as one word for any shell. Strangers register the addresses, and people paste these lines into
 * terminals.
 */
const httpUrl = (text: string): string | undefined => {
  if (!URL.canParse(text)) return undefined
  const { protocol, href } = new URL(text)
  if (protocol !== 'http:' && protocol !== 'https:') return undefined
  const safe = href.replaceAll(/["'`$!\\]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`)
  return /^[\w./:%=@~+,-]+$/.test(safe) ? safe : `"${safe}"`
}
