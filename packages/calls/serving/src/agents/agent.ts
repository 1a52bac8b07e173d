/** What the card of an A2A agent says about calls, and the tools that its skills are. */
import {
  AGENT_TOOL,
  cutText,
  isJsonObject,
  type JsonObject,
  LIMITS,
  objectAt,
  type Tool,
  textsIn,
} from '@rollcall/protocol'
import { fittingTools, textIn } from '@rollcall/upstream'
import type { Agent, AgentInterface, ServedTarget, ServerDescription } from '../types.ts'

const LOCAL_HOST = /^(?:localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])$/
const BINDINGS = ['JSONRPC', 'HTTP+JSON']

export const agentOf = (card: JsonObject): Agent => {
  const listed = (member: string): readonly JsonObject[] => [card[member] ?? []].flat().filter(isJsonObject)
  const current = listed('supportedInterfaces')
  const older = [{ url: card.url, transport: card.preferredTransport }, ...listed('additionalInterfaces')]
  const all = (current.length > 0 ? current : older).map(
    (one: JsonObject): AgentInterface => ({
      url: textIn(one.url),
      binding: (textIn(one.protocolBinding ?? one.transport) ?? 'JSONRPC').toUpperCase(),
      version: current.length === 0 || textIn(one.protocolVersion)?.startsWith('0.') ? '0.3' : '1.0',
      tenant: textIn(one.tenant) ?? '',
    }),
  )
  const usable = all.filter(({ binding }) => BINDINGS.includes(binding))
  return {
    via: usable.find(({ version }) => version === '1.0') ?? usable[0],
    streams: objectAt(card, 'capabilities').streaming === true,
    zyndKey: textIn(objectAt(card, 'x-zynd').publicKey),
    dataSchema: dataSchemaOf(card),
    requiredExtensions: [objectAt(card, 'capabilities').extensions ?? []]
      .flat()
      .flatMap((one) => (objectAt(one).required === true && textIn(objectAt(one).uri)) || []),
  }
}

/**
 * How an agent is asked to answer a message: with a stream, at once with a task whose state is then read, or only when its work has
 * stopped. Some agents wait although they are asked not to.
 */
export type Manner = 'stream' | 'at_once' | 'wait'

export const mannerFor = ({ streams, zyndKey, via }: Agent, isFirstOfTask: boolean): Manner => {
  // Zynd's SDKs take an answer that comes as a stream for a second start of the task.
  if (zyndKey !== undefined) return streams && isFirstOfTask ? 'stream' : 'at_once'
  if (streams) return 'stream'
  // Python's SDK for A2A 0.3 tells an agent's exception only to a request that waits, and shows the task as running for ever (decision 049).
  return via?.version === '0.3' ? 'wait' : 'at_once'
}

/** Returns an extension without which the agent refuses each message. The watcher knows none, but its owner can name one in a header. */
export const missingExtension = (
  { requiredExtensions }: Agent,
  headers: ServedTarget['headers'],
): string | undefined => {
  const named = Object.entries(headers).flatMap(([name, value]) =>
    /^(?:x-)?a2a-extensions$/i.test(name) ? value.split(/\s*,\s*/) : [],
  )
  return requiredExtensions.find((uri) => !named.includes(uri))
}

const dataSchemaOf = (card: JsonObject): JsonObject | undefined => {
  const schema = objectAt(card, 'x-zynd', 'inputSchema')
  // An agent without a schema of its own shows that of Zynd's envelope, which a caller need not fill.
  return schema.title !== 'AgentPayload' && Object.keys(objectAt(schema, 'properties')).length > 0 ? schema : undefined
}

/**
 * Returns the URL to which messages go, and another one for the case that no agent is there. A card names the address for the public, often that of a load balancer, or `localhost` inside a
 * container. A task must stay at the instance that the watcher observes, so only the path comes from the card.
 * @param listed the URL in the registry, which a proxy may map to `address`.
 */
export const endpointsOf = (
  { url }: AgentInterface,
  {
    address,
    listed,
    isTrusted,
  }: { readonly address: string; readonly listed?: string | undefined; readonly isTrusted: boolean },
): readonly [url: string, other?: string] => {
  const own = new URL(address)
  const named = url !== undefined && URL.canParse(url, address) ? new URL(url, address) : undefined
  const front = listed !== undefined && URL.canParse(listed) ? new URL(listed) : undefined
  // An owner who lists the URL of the card itself may keep it on another host than the agent.
  const isApart = isTrusted && own.pathname.endsWith('.json') && (front ?? own).origin === own.origin
  if (isApart && named !== undefined && named.origin !== own.origin && !LOCAL_HOST.test(named.hostname))
    return [named.href]
  const base = baseOf(own)
  const path = named?.pathname ?? (base || '/')
  // The registry has only the beginning of an address with a part that may be a secret, such as the id of LangGraph's assistant.
  const isCut = front?.origin === own.origin && isBelow(base, baseOf(front))
  const isMapped = front?.origin === named?.origin && front !== undefined && !isCut && isBelow(path, baseOf(front))
  own.pathname = isMapped ? base + path.slice(baseOf(front).length) : path
  const isElsewhere = !isMapped && named?.origin !== own.origin && !isBelow(path, base)
  if (isElsewhere) own.pathname = base + path
  // The query of the address may select the agent, or admit the watcher.
  own.search ||= named?.search ?? ''
  // A proxy can put its own prefix before the path of the agent, as in `/public/clerk/rpc` for an agent below `/clerk`.
  const at = isElsewhere ? `${path}/`.indexOf(`${base}/`) : -1
  return at < 0 ? [own.href] : [own.href, Object.assign(new URL(own), { pathname: path.slice(at) }).href]
}

const baseOf = ({ pathname }: URL): string => pathname.replace(/(?:\/\.well-known\/.*|\/[^/]*\.json|\/)$/, '')

const isBelow = (path: string, base: string): boolean => `${path}/`.startsWith(`${base}/`)

/** A2A has no schema for a skill, so all take the same arguments. */
export const toolsOfAgent = ({ fields: { tools: skills, summary } }: ServerDescription['value']): readonly Tool[] => {
  const only = { name: AGENT_TOOL.onlyName, description: textIn(summary) ?? 'Gives the agent a task.' }
  const all = (skills?.length ? skills : [only]).map((skill) => ({ ...skill, inputSchema: AGENT_TOOL.inputSchema }))
  return fittingTools(all).tools ?? []
}

/**
 * Returns undefined unless the agent has a schema of its own. That is no part of its tools, because a tool whose definition changes
 * cannot be called until an admin has approved it again.
 */
export const instructionsOfAgent = ({ fields: { summary }, agent }: ServerDescription['value']): string | undefined => {
  if (agent?.dataSchema === undefined) return undefined
  const schema = `The argument "data" of its tools has this schema: ${JSON.stringify(agent.dataSchema)}`
  return cutText([textIn(summary) ?? [], schema].flat().join('\n'), LIMITS.instructionsCharsMax)
}

/** What the interfaces of models accept as the name of a tool. */
const PLAIN_NAME = /^[\w-]{1,64}$/
const PLAIN_CHARS_MAX = 60

/** Returns the tools as an editor gets them. Skills mostly have names with spaces, so their ids stand in for those. */
export const forEditors = (tools: readonly Tool[]): readonly Tool[] => {
  const taken = new Set(tools.map(({ name }) => name).filter((name) => PLAIN_NAME.test(name)))
  const given = new Set<string>()
  return tools.map(({ name: title, id, description, examples, inputSchema }) => {
    const stem = PLAIN_NAME.test(title) ? title : plain(textIn(id) ?? '') || plain(title) || AGENT_TOOL.onlyName
    let name = stem
    for (let count = 2; given.has(name) || (name !== title && taken.has(name)); count++)
      name = `${stem.slice(0, PLAIN_CHARS_MAX)}_${count}`
    given.add(name)
    const asked = textsIn(examples).map((example) => `Example: ${example}`)
    return { name, title, description: [description ?? title, ...asked].join('\n'), inputSchema }
  })
}

const plain = (text: string): string =>
  text
    .replace(/[^\w-]+/g, '_')
    .replace(/^_+|_+$/g, '')
    .slice(0, PLAIN_CHARS_MAX)
