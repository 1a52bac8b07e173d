/** Takes out of the answers of a server what the rules do not show to this caller (Q4, Q5). */
import { Permit } from '@rollcall/access/offer'
import {
  cutText,
  isJsonObject,
  isTool,
  itemsIn,
  type JsonObject,
  LIMITS,
  MCP_META,
  meaningOfTool,
  objectAt,
  type PermitJson,
  type Tool,
  textAt,
  type WrittenObject,
  withTextAt,
} from '@rollcall/protocol'
import { listedPart, pick, TOOL_MEMBERS, withoutSecrets } from '@rollcall/upstream'
import { forEditors } from '../agents/agent.ts'
import type { OwnDefinitions } from '../own-definitions.ts'

/** The registry has no prompts and resources, so nobody has approved their texts. */
const UNREAD_LISTS = ['prompts', 'resources', 'resourceTemplates']
const PLAIN_WORD = /^[\w.@/+-]{0,64}$/

export const tellsOfServer = (result: JsonObject): boolean =>
  ['tools', 'capabilities', 'instructions', 'serverInfo', ...UNREAD_LISTS].some(
    (member) => result[member] !== undefined,
  )

/** The same as that of the tool in the registry. */
export const fingerprintOf = (tool: JsonObject, secrets: readonly string[] | undefined): string =>
  meaningOfTool(registeredFormOf(tool, secrets))

const registeredFormOf = (tool: JsonObject, secrets: readonly string[] | undefined): Tool =>
  withoutSecrets(listedPart(tool), secrets) as Tool

/** Returns the text of a result as the caller gets it. */
export const permittedResult = (
  written: WrittenObject,
  permit: Permit,
  secrets: readonly string[] | undefined,
  refused?: OwnDefinitions,
): string => {
  const { text, value: result } = written
  const passes = (tool: JsonObject): boolean => {
    const verdict = isTool(tool) && permit.verdict(tool.name, () => fingerprintOf(tool, secrets))
    if (verdict === 'not_approved') refused?.add(registeredFormOf(tool, secrets))
    return verdict === 'passes'
  }
  // The list differs between callers, and changes with each rule.
  const cache = result.cacheScope === undefined ? {} : { cacheScope: 'private', ttlMs: 0 }
  if (permit.approved !== undefined)
    return JSON.stringify({ ...approvedPart(result, permit, secrets, passes), ...cache })
  const { tools: all } = result
  if (!Array.isArray(all)) return text
  const tools = itemsIn(textAt(text, 'tools')).filter((_, at) => passes(objectAt(all[at])))
  return Object.entries(cache).reduce(
    (rest, [member, value]) => withTextAt(rest, [member], JSON.stringify(value)),
    withTextAt(text, ['tools'], `[${tools.join(',')}]`),
  )
}

/** It is written anew, so that a member which occurs twice cannot hide a text from the fingerprint. */
const approvedPart = (
  result: JsonObject,
  permit: Permit,
  secrets: readonly string[] | undefined,
  passes: (tool: JsonObject) => boolean,
): JsonObject => {
  const listed = (member: string, shown: (item: JsonObject) => JsonObject | undefined): JsonObject =>
    result[member] === undefined
      ? {}
      : {
          [member]: [result[member]]
            .flat()
            .filter(isJsonObject)
            .map(shown)
            .filter((item) => item !== undefined),
        }
  const told = typeof result.instructions === 'string' ? result.instructions : ''
  const instructions = cutText(withoutSecrets(told, secrets), LIMITS.instructionsCharsMax)
  const [meta, infoKey] = [objectAt(result, '_meta'), `${MCP_META}serverInfo`]
  return {
    ...result,
    instructions: told !== '' && permit.shows(instructions) ? instructions : undefined,
    ...(result.serverInfo !== undefined && { serverInfo: plainInfo(objectAt(result, 'serverInfo')) }),
    ...(meta[infoKey] !== undefined && { _meta: { ...meta, [infoKey]: plainInfo(objectAt(meta, infoKey)) } }),
    ...listed('tools', (tool) => (passes(tool) ? pick(tool, [...TOOL_MEMBERS, 'execution', '_meta']) : undefined)),
    ...Object.assign({}, ...UNREAD_LISTS.map((member) => listed(member, withoutTexts))),
  }
}

const plainInfo = ({ name, version }: JsonObject): JsonObject => {
  const plain = (text: unknown): string => (typeof text === 'string' && PLAIN_WORD.test(text) ? text : '')
  return { name: plain(name), version: plain(version) }
}

const withoutTexts = (item: JsonObject): JsonObject => ({
  ...pick(item, ['name', 'uri', 'uriTemplate', 'mimeType', 'size', 'required']),
  ...(Array.isArray(item.arguments) && { arguments: item.arguments.filter(isJsonObject).map(withoutTexts) }),
})

/** An editor gets the skills of an agent in another form than the registry has, and some under another name. */
export const permitOfAgent = (approved: NonNullable<PermitJson['approved']>, skills: readonly Tool[]): Permit => {
  const known = new Set(approved)
  const pairs = forEditors(skills).flatMap((shown, at) => {
    const skill = skills[at]
    return skill !== undefined && known.has(meaningOfTool(skill)) ? [{ skill, shown }] : []
  })
  return new Permit({
    only: pairs.flatMap(({ skill, shown }) => [skill.name, shown.name]),
    approved: [...approved, ...pairs.map(({ shown }) => fingerprintOf(shown, undefined))],
  })
}
