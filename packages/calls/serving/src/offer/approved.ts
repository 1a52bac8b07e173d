/**
 * Under approval, writes anew each result that describes a server (Q5, Q5b). It gets only approved definitions and members with a
 * known shape, so neither a member that we do not know nor one that occurs twice can carry a text past the admin.
 */
import type { Permit } from '@rollcall/access/offer'
import { cutText, type Json, type JsonObject, LIMITS, type McpMessage, methodHas, objectAt } from '@rollcall/protocol'
import { pick, TOOL_MEMBERS, withoutSecrets } from '@rollcall/upstream'
import { bytesIn, digestOf } from '../skills/contents.ts'
import { type ApprovedPaths, pathOf } from '../skills/known-skills.ts'
import type { Offer } from './offered.ts'
import { privateCache, toolPasses } from './permitted.ts'
import { completion, FRAME, list, mimeType, object, resource, type Shape, UNREAD } from './shapes.ts'

const DESCRIPTIONS = [...Object.keys(UNREAD), 'instructions', 'tools', 'resources', 'skills', 'skill', 'completion']
/** What tools, prompts and other resources than skills answer. Approval does not cover that. */
const ANSWERS = ['content', 'structuredContent', 'messages', 'contents']

const SKILL_WAITS =
  'this skill has changed, waits for an admin to approve it, or has no digests; an admin sees what waits with `rollcall service approve`'
const FILE_WAITS =
  'this is no file of an approved skill, or it has changed; `skills/get` shows whether its skill is approved, and an admin sees what waits with `rollcall service approve`'

export type Approved =
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'rewritten'; readonly result: JsonObject }
  | { readonly kind: 'refused'; readonly why: string }

/** @param asked undefined in a stream that a client has resumed. The form of the result then decides alone. */
export const approvedResult = (
  result: JsonObject,
  asked: McpMessage | undefined,
  offer: Offer,
  permit: Permit,
): Approved => {
  const { known } = offer.skills
  const uris = [asked?.params.uri, ...[result.contents].flat().map((item) => objectAt(item).uri)]
  const readsSkill = result.contents !== undefined && uris.some((uri) => known.isOfSkill(uri))
  const mustDescribe = readsSkill || methodHas(asked?.method, 'describes')
  if (!mustDescribe && DESCRIPTIONS.every((member) => result[member] === undefined)) return { kind: 'unchanged' }
  const { file, ...definitions } = definitionShapes(offer, permit)
  const suggestsSkills = known.isOfSkill(objectAt(asked?.params, 'ref').uri)
  const shapes = {
    ...FRAME,
    ...UNREAD,
    ...definitions,
    completion: suggestsSkills ? () => ({ values: [] }) : completion,
    ...(readsSkill && { contents: list(file) }),
  }
  const shown = object(shapes)(result) ?? {}
  if (asked?.method === 'skills/get' && shown.skill === undefined) return { kind: 'refused', why: SKILL_WAITS }
  if (Array.isArray(shown.contents) && shown.contents.length === 0) return { kind: 'refused', why: FILE_WAITS }
  const isAnswer = !mustDescribe && ANSWERS.some((member) => result[member] !== undefined)
  const answer = isAnswer ? Object.entries(result).filter(([member]) => !DESCRIPTIONS.includes(member)) : []
  return { kind: 'rewritten', result: { ...shown, ...Object.fromEntries(answer), ...privateCache(result) } }
}

type Definitions = Readonly<Record<'instructions' | 'tools' | 'skills' | 'skill' | 'resources' | 'file', Shape>>

const definitionShapes = (offer: Offer, permit: Permit): Definitions => {
  const { secrets, skills, viewer } = offer
  const { approved = [] } = permit
  let found: ApprovedPaths | undefined
  const paths = (): ApprovedPaths => {
    found ??= skills.known.approvedPaths(approved)
    return found
  }
  const skill: Shape = (entry) => {
    const noted = skills.known.note(withoutSecrets(entry, secrets), viewer)
    return noted && approved.includes(noted.fingerprint) ? noted.skill : undefined
  }
  return {
    instructions: (told) => {
      const text = typeof told === 'string' ? cutText(withoutSecrets(told, secrets), LIMITS.instructionsCharsMax) : ''
      return text !== '' && permit.shows(text) ? text : undefined
    },
    tools: list((tool) =>
      toolPasses(objectAt(tool), offer, permit)
        ? pick(objectAt(tool), [...TOOL_MEMBERS, 'execution', '_meta'])
        : undefined,
    ),
    skills: list(skill),
    skill,
    resources: list((item) =>
      skills.known.isOfSkill(objectAt(item).uri) ? listedPartOfSkill(objectAt(item), paths()) : resource(item),
    ),
    file: (item) => approvedFile(objectAt(item), paths()),
  }
}

const typeOf = (item: JsonObject): JsonObject | undefined => object({ mimeType })(item)

/** Even the name of a file is a text of its skill, so it is taken from the approved entry. */
const listedPartOfSkill = (item: JsonObject, { files, folders }: ApprovedPaths): Json | undefined => {
  const path = pathOf(String(item.uri))
  const uri = files.get(path)?.[0]?.uri ?? folders.get(path)
  return uri && { uri, name: uri.slice(uri.lastIndexOf('/') + 1), ...typeOf(item) }
}

const approvedFile = (item: JsonObject, { files }: ApprovedPaths): Json | undefined => {
  const bytes = bytesIn(item)
  const digest = digestOf(bytes)
  const file = files.get(pathOf(String(item.uri)))?.find((one) => one.digest === digest)
  // A decoder skips what is no Base64, so the blob is written anew.
  const content = typeof item.text === 'string' ? { text: item.text } : { blob: bytes.toString('base64') }
  return file && { uri: file.uri, ...typeOf(item), ...content }
}
