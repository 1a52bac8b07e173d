/** The members of a server's answers that have no room for a sentence. Under approval, a member passes only if it has a shape. */
import { isJsonObject, type Json, type JsonObject, MCP_FEATURES, MCP_META, type McpFeature } from '@rollcall/protocol'

/** Returns what passes of a value, or undefined if nothing does. */
export type Shape = (value: Json) => Json | undefined

export const object =
  (members: Readonly<Record<string, Shape>>) =>
  (value: Json): JsonObject | undefined => {
    if (!isJsonObject(value)) return undefined
    const shaped = Object.entries(members).map(([name, shape]) => {
      const member = value[name]
      return [name, member === undefined ? undefined : shape(member)]
    })
    return Object.fromEntries(shaped.filter(([, member]) => member !== undefined))
  }

export const list =
  (shape: Shape): Shape =>
  (value) =>
    [value]
      .flat()
      .map(shape)
      .filter((item) => item !== undefined)

const matching =
  (pattern: RegExp): Shape =>
  (value) =>
    typeof value === 'string' && pattern.test(value) ? value : undefined

const word = matching(/^[\w.:@/+-]{0,64}$/)
const flag: Shape = (value) => (typeof value === 'boolean' ? value : undefined)
const number: Shape = (value) => (typeof value === 'number' || value === null ? value : undefined)
/** A client sends it back to the server or shows it to a person, so it must stay as it is. SECURITY.md lists these. */
const verbatim: Shape = (value) => (typeof value === 'string' ? value : undefined)

export const mimeType: Shape = matching(/^[\w.+-]{1,32}\/[\w.+-]{1,80}(?:; ?[\w-]{1,16}=[\w.-]{1,32})?$/)

/** Clients require both members. */
const serverInfo: Shape = (value) => ({ name: '', version: '', ...object({ name: word, version: word })(value) })

const featureShape = ({ parts = {} }: McpFeature): Shape => {
  const members = object(Object.fromEntries(Object.entries(parts).map(([name, part]) => [name, featureShape(part)])))
  return (value) => flag(value) ?? members(value)
}

export const resource: Shape = object({ name: verbatim, uri: verbatim, mimeType, size: number })

export const completion: Shape = object({ values: list(verbatim), total: number, hasMore: flag })

/** What any result can have. */
export const FRAME: Readonly<Record<string, Shape>> = {
  resultType: word,
  protocolVersion: word,
  supportedVersions: list(word),
  nextCursor: verbatim,
  _meta: object({ [`${MCP_META}serverInfo`]: serverInfo }),
}

/** What describes a server and is in no registry, so that nobody has approved its texts. */
export const UNREAD: Readonly<Record<string, Shape>> = {
  serverInfo,
  capabilities: featureShape(MCP_FEATURES),
  prompts: list(object({ name: verbatim, arguments: list(object({ name: verbatim, required: flag })) })),
  resourceTemplates: list(object({ name: verbatim, uriTemplate: verbatim, mimeType })),
  tasks: list(
    object({ taskId: verbatim, status: word, createdAt: word, lastUpdatedAt: word, ttl: number, pollInterval: number }),
  ),
}
