/** What a record says about the protocols of its entity, its tools, and its entry in an MCP registry. */
import { isJsonObject, type Json, type JsonObject, parseJsonObject } from '../encoding/canonical-json.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import { foldText } from '../text/user-text.ts'
import { timedOperations } from './operation.ts'
import { type Profile, protocolsOf } from './profile.ts'
import { type EntityRecord, operationsOf } from './record.ts'

const AGENT_PROTOCOLS = ['mcp', 'a2a'] as const
const MCP_TRANSPORTS: readonly string[] = ['streamable-http', 'sse', 'stdio']
const SERVER_NAME = /^(?=.{3,200}$)[a-zA-Z0-9.-]+\/[a-zA-Z0-9._-]+$/
const VERSION_CHARS_MAX = 255

export const isServerName = (value: Json | undefined): value is string =>
  typeof value === 'string' && SERVER_NAME.test(value)

/** Label with the name in `server_json`. It keeps the time of the claim when a long `server_json` is replaced. */
export const SERVER_NAME_LABEL = 'mcp-name'

/** Returns true if a field marks an MCP server. Other entities have transports too, such as `grpc`. */
export const hasServerFields = ({ transport, serverJson }: Profile): boolean =>
  serverJson !== undefined || (transport !== undefined && MCP_TRANSPORTS.includes(foldText(transport)))

/** Returns the protocols that the owner names. A tag can be a mere topic, so tags count only if no field names one. */
export const declaredProtocols = (profile: Profile): readonly ('mcp' | 'a2a')[] => {
  const named = protocolsOf(profile.capabilitySummary).map(foldText)
  if (hasServerFields(profile)) named.push('mcp')
  const declared = AGENT_PROTOCOLS.filter((protocol) => named.includes(protocol))
  if (declared.length > 0) return declared
  const tags = profile.tags.map(foldText)
  return AGENT_PROTOCOLS.filter((protocol) => tags.includes(protocol))
}

export type ServerJson = JsonObject & { readonly name: string; readonly version: string }

/** Returns the `server_json` of a profile. Fails for one that would make a client reject a whole list. */
export const serverJsonIn = ({ serverJson, version = '0.0.0' }: Profile): Result<ServerJson> | undefined => {
  if (serverJson === undefined) return undefined
  const json = parseJsonObject(serverJson) ?? {}
  const invalid = (what: string): Result<never> => fail('validation_failed', `server_json ${what}`)
  const { name } = json
  if (!isServerName(name)) return invalid('has no name of the form com.example/server')
  for (const member of ['remotes', 'packages', 'icons']) {
    const list = json[member] ?? []
    if (!Array.isArray(list) || !list.every(isJsonObject))
      return invalid(`has ${member} that are not a list of objects`)
  }
  for (const member of ['title', 'description', 'version', 'websiteUrl', '$schema'])
    if (typeof (json[member] ?? '') !== 'string') return invalid(`has a ${member} that is not a text`)
  const written = String(json.version || version)
  if (written.length > VERSION_CHARS_MAX) return invalid(`has a version of more than ${VERSION_CHARS_MAX} characters`)
  return ok({ ...json, name, version: written })
}

/** Returns the time of the operation that set the current tools or instructions of a record. */
export const toolsSetAtMs = (record: EntityRecord): number => {
  const timed = timedOperations(operationsOf(record))
  const operations = timed.ok ? timed.value : []
  const latest = operations.findLast(({ body }) => body.tools !== undefined || body.instructions !== undefined)
  return latest?.timeMs ?? record.registeredAtMs
}

/** Returns the time of the earliest operation in a record that shows the name of its `server_json`. */
export const serverNameClaimMs = (record: EntityRecord, name: string): number => {
  const timed = timedOperations(operationsOf(record))
  const operations = timed.ok ? timed.value : []
  const names = (value: Json | undefined, member: string): boolean => isJsonObject(value) && value[member] === name
  const latest = operations.findLast(({ body }) => body.server_json !== undefined)
  const first = operations.find(
    (one) => one === latest || names(one.body.server_json, 'name') || names(one.body.labels, SERVER_NAME_LABEL),
  )
  return first?.timeMs ?? record.updatedAtMs
}
