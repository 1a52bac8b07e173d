/**
 * Finds the entity that an argument names: by id, by the start of an id, as the only one of a service, or by the current key.
 * The catalog of the node says which service a name means.
 */
import { type Entity, type RollcallClient, RollcallError } from '@rollcall/client'
import { type Connection, teamInUse } from '@rollcall/connection'
import { nativeSigner, readKeyFile } from '@rollcall/identity/node'
import {
  type EntityId,
  entityIdOf,
  foldText,
  isJsonObject,
  type JsonObject,
  parseEntityId,
  parseFqan,
  parseSubject,
  quoteText,
  type Subject,
} from '@rollcall/protocol'
import { AmbiguousError, CommandError, EXIT, LocalError, type Terminal } from '@rollcall/terminal'
import { nameMeantBy, resolveOrSuggest } from './meant-name.ts'

/** Description of an argument that names an entity. */
export const ENTITY = 'name, id or unique start of the id'
/** Description of an argument that names a service or one of its instances, and can be omitted. */
export const SERVICE_OR_OWN =
  'NAME or TEAM/NAME, or the id of a service or an instance (default: the instance of --key)'
/** Description of an argument that names an entity, and can be omitted. */
export const ENTITY_OR_OWN = `${ENTITY} (default: the entity of the current key)`

/** Shorter texts are names only. With 100,000 entities, four digits match one or two of them. */
const PREFIX = /^(?:zns:(?:svc:)?)?[0-9a-f]{4,32}$/
/** A URL cannot have these as a segment of its path. */
const NO_SEGMENT = /^\.{0,2}$/
/** Entities with the same name to read. */
const NAMES_MAX = 100
/** Candidates to list if several entities match. */
const CANDIDATES_MAX = 10

/**
 * Returns the id of the entity that `text` names, or that of the current key if `text` is undefined. A complete id needs
 * no request. @throws AmbiguousError if several entities match, CommandError if none does.
 */
export const findEntity = async (
  terminal: Terminal,
  connection: Connection,
  text: string | undefined,
  isExact = false,
): Promise<EntityId> => {
  if (text === undefined) return ownEntity(connection)
  const id = parseEntityId(foldText(text))
  if (id !== undefined) return id
  const client = connection.client()
  // Tables show shortened ids with an ellipsis.
  const asked = matches(client, text.trim().replace(/…$/, ''), isExact).catch((error: unknown) =>
    ownMatch(connection, text, error),
  )
  const found = await terminal.progress(`looking for ${text}`, asked)
  const [first, second] = found
  const only = second === undefined ? parseEntityId(String(first?.entity_id)) : undefined
  if (only !== undefined) return only
  if (found.length > 0) throw ambiguous(`${found.length} instances match ${text}: pass the id, or more of it`, found)
  const words = text.startsWith('zns:') ? '' : ` ${text}`
  // Ids have a colon. So have those of tools, which `call` divides only after this error.
  const meant = text.includes(':') ? undefined : await nameMeantBy(client, text)
  const hint = meant === undefined ? '' : `did you mean ${quoteText(meant)}? If not, `
  throw new CommandError({
    code: 'entity_not_found',
    exit: EXIT.notFound,
    message: `nothing has the name or id ${text}; ${hint}it may have been deregistered or removed. Find others with \`rollcall search${words} --status any\`; add --links for linked clusters, whose instances need the complete id`,
  })
}

/**
 * Like `findEntity`, for commands that change or remove. A bare name must be that of exactly one entity. The catalog would prefer a
 * running namesake, or read `My Agent` as `my-agent`, and the operator may mean neither.
 */
export const findEntityToChange = (
  terminal: Terminal,
  connection: Connection,
  text: string | undefined,
): Promise<EntityId> => findEntity(terminal, connection, text, true)

/** Like `findEntityToChange`, but also accepts the complete id of a developer or a node. */
export const findSubjects = (
  terminal: Terminal,
  connection: Connection,
  texts: readonly string[],
): Promise<readonly Subject[]> =>
  Promise.all(texts.map(async (text) => parseSubject(text.trim()) ?? findEntityToChange(terminal, connection, text)))

/** Returns the agent or service of the current key, whichever is registered; the agent if neither is. */
const ownEntity = async (connection: Connection): Promise<EntityId> => {
  const stored = await readKeyFile(connection.keyFile.path)
  if (!stored.ok && stored.code === 'not_found' && !connection.keyFile.isChosen)
    throw new LocalError({
      ...stored,
      message: `name a service or an instance; without a name it needs --key FILE, because the ${stored.message}`,
    })
  const { publicKey, seed } = await connection.keyFile.read()
  const agent = entityIdOf('agent', publicKey)
  const service = entityIdOf('service', publicKey)
  const client = connection.client(nativeSigner(seed))
  if (await isRegistered(client, agent)) return agent
  return (await isRegistered(client, service)) ? service : agent
}

/** Returns a client that has the current key, if there is one. At a private registry, it reads what that key owns. */
export const ownersClient = async (connection: Connection): Promise<RollcallClient> => {
  const team = teamInUse(connection)
  if (team !== undefined) return connection.client(team.signer)
  const pair = await readKeyFile(connection.keyFile.path)
  return connection.client(pair.ok ? nativeSigner(pair.value.seed) : undefined)
}

/** Finds the name of the current key's entity where the caller may not search. @throws `error` otherwise. */
const ownMatch = async (connection: Connection, text: string, error: unknown): Promise<readonly JsonObject[]> => {
  if (!(error instanceof RollcallError) || error.details?.scope === undefined) throw error
  const own = await ownEntity(connection)
    .then(async (id) => (await ownersClient(connection)).get(id))
    .catch(() => Promise.reject(error))
  if (foldText(own.name ?? '') !== foldText(text)) throw error
  return [own]
}

const isRegistered = async (client: RollcallClient, id: EntityId): Promise<boolean> => {
  try {
    await client.get(id, { consistency: 'local' })
    return true
  } catch (error) {
    if (error instanceof RollcallError && error.http === 404) return false
    throw error
  }
}

const matches = async (client: RollcallClient, text: string, isExact: boolean): Promise<readonly JsonObject[]> => {
  const fqan = parseFqan(text)
  const [own, prefixed] = await Promise.all([
    (isExact && fqan === undefined) || NO_SEGMENT.test(text) ? [] : ofService(client, text),
    byPrefix(client, text),
  ])
  // Among several instances, the node chooses the one whose turn it is.
  if (fqan !== undefined) return own.length === 1 && !fqan.version ? own : [await resolveOrSuggest(client, fqan)]
  const named = own.length > 0 ? own : await namesakes(client, text)
  return [...new Map([...named, ...prefixed].map((entity) => [entity.entity_id, entity])).values()]
}

/** Returns none if the name means several services or none. */
const ofService = async (client: RollcallClient, name: string): Promise<readonly JsonObject[]> => {
  try {
    const { instances } = await client.service(name, { limit: NAMES_MAX })
    return instances.flatMap((instance) => {
      const observers = Array.isArray(instance.observers) ? instance.observers : []
      return observers.length === 0 ? instance : observers.map(({ entity_id }) => ({ ...instance, entity_id }))
    })
  } catch (error) {
    if (error instanceof RollcallError && error.http !== undefined && error.http < 500) return []
    throw error
  }
}

const namesakes = async (client: RollcallClient, name: string): Promise<readonly Entity[]> => {
  const { results } = await client.search({ name, status: 'any', limit: NAMES_MAX })
  return results.filter((hit) => foldText(hit.name ?? '') === foldText(name))
}

const byPrefix = async (client: RollcallClient, text: string): Promise<readonly JsonObject[]> => {
  const prefix = text.toLowerCase()
  if (!PREFIX.test(prefix)) return []
  const prefixes = prefix.startsWith('zns:') ? [prefix] : [`zns:${prefix}`, `zns:svc:${prefix}`]
  const pages = await Promise.all(
    prefixes.map((start) => client.read(`/v1/entities?id_prefix=${start}&limit=${CANDIDATES_MAX}`)),
  )
  return pages.flatMap(({ entities }) => (Array.isArray(entities) ? entities.filter(isJsonObject) : []))
}

export const ambiguous = (message: string, entities: readonly JsonObject[]): AmbiguousError =>
  new AmbiguousError(message, entities.slice(0, CANDIDATES_MAX).map(candidate))

const candidate = ({ entity_id, name, status, entity_url }: JsonObject) => ({
  entity_id: String(entity_id),
  name: String(name ?? ''),
  status: String(status ?? ''),
  ...(entity_url ? { entity_url: String(entity_url) } : {}),
})
