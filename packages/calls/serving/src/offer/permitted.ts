/** Takes out of the answers of a server what the rules do not show to this caller (Q4). */
import { Permit } from '@rollcall/access/offer'
import {
  isTool,
  itemsIn,
  type JsonObject,
  meaningOfTool,
  objectAt,
  type PermitJson,
  type Tool,
  textAt,
  type WrittenObject,
  withTextAt,
} from '@rollcall/protocol'
import { listedPart, withoutSecrets } from '@rollcall/upstream'
import { forEditors } from '../agents/agent.ts'
import type { Offer } from './offered.ts'

/** The same as that of the tool in the registry. */
export const fingerprintOf = (tool: JsonObject, secrets: readonly string[] | undefined): string =>
  meaningOfTool(registeredFormOf(tool, secrets))

const registeredFormOf = (tool: JsonObject, secrets: readonly string[] | undefined): Tool =>
  withoutSecrets(listedPart(tool), secrets) as Tool

/** Also notes a definition that approval refuses (Q5a). */
export const toolPasses = (tool: JsonObject, { secrets, refused }: Offer, permit: Permit): boolean => {
  const verdict = isTool(tool) && permit.verdict(tool.name, () => fingerprintOf(tool, secrets))
  if (verdict === 'not_approved') refused?.add(registeredFormOf(tool, secrets))
  return verdict === 'passes'
}

/** A list differs between callers, and changes with each rule. */
export const privateCache = (result: JsonObject): JsonObject =>
  result.cacheScope === undefined ? {} : { cacheScope: 'private', ttlMs: 0 }

/** Returns the text of a result as the caller gets it while approval is off. */
export const permittedResult = ({ text, value: result }: WrittenObject, offer: Offer, permit: Permit): string => {
  const { tools: all } = result
  if (!Array.isArray(all)) return text
  const tools = itemsIn(textAt(text, 'tools')).filter((_, at) => toolPasses(objectAt(all[at]), offer, permit))
  return Object.entries(privateCache(result)).reduce(
    (rest, [member, value]) => withTextAt(rest, [member], JSON.stringify(value)),
    withTextAt(text, ['tools'], `[${tools.join(',')}]`),
  )
}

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
