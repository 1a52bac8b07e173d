/** Where the card of an A2A agent is found. */
import { isJsonObject, type JsonObject } from '../encoding/canonical-json.ts'

// Available in browsers and Node.js, as the declarations in text.ts are.
declare const URL: {
  new (text: string): Record<'href' | 'pathname' | 'search' | 'hash', string>
  canParse(text: string): boolean
}

export const A2A_CARD_PATH = '/.well-known/agent-card.json'
/** Path of A2A before version 0.3. */
const OLDER_PATH = '/.well-known/agent.json'
const ZYND_PATH = '/.well-known/zynd-agent.json'

export interface CardPlace {
  readonly url: string
  /** The place is at the root of the host, above the agent. Its card counts only if `describesAgentAt` agrees. */
  readonly isShared: boolean
}

/**
 * Returns the places to try, in order: below the URL of the agent (zynd-wire.md §8), then at the root of its host (RFC 8615).
 * The URL of a card is its only place, and an invalid URL has none.
 */
export const cardPlaces = (agentUrl: string): readonly CardPlace[] => {
  if (!URL.canParse(agentUrl)) return []
  const url = new URL(agentUrl)
  url.hash = ''
  if (url.pathname.endsWith('.json') || url.pathname.includes('.well-known'))
    return [{ url: url.href, isShared: false }]
  url.search = ''
  const base = url.href.replace(/\/+$/, '')
  url.pathname = '/'
  const root = url.href.slice(0, -1)
  return [
    ...[A2A_CARD_PATH, ZYND_PATH, OLDER_PATH].map((path) => ({ url: base + path, isShared: false })),
    ...(root === base ? [] : [A2A_CARD_PATH, OLDER_PATH]).map((path) => ({ url: root + path, isShared: true })),
  ]
}

/**
 * Returns false if a card names only endpoints beside the agent, and so belongs to another one on its host. Hosts are not
 * compared, because an agent behind a proxy often names its own.
 */
export const describesAgentAt = (card: JsonObject, agentUrl: string): boolean => {
  const interfaces = [card, card.supportedInterfaces, card.additionalInterfaces].flat()
  const paths = interfaces.flatMap((one) => (isJsonObject(one) && typeof one.url === 'string' ? pathsOf(one.url) : []))
  const [own = '/'] = pathsOf(agentUrl)
  return paths.length === 0 || paths.some((path) => path.startsWith(own) || own.startsWith(path))
}

const pathsOf = (url: string): string[] =>
  /^https?:/i.test(url) && URL.canParse(url) ? [new URL(url).pathname.replace(/\/?$/, '/')] : []
