/** Reads the cards of A2A 0.2 to 1.0. */
import { type JsonObject, LIMITS } from '@rollcall/protocol'
import { type Draft, objectsIn, type Reading, textIn, wordsIn } from './found.ts'
import { setUrl } from './secrets.ts'

const LISTS = ['supportedInterfaces', 'supported_interfaces', 'additionalInterfaces', 'additional_interfaces']
const BINDINGS = ['protocolBinding', 'protocol_binding', 'transport', 'preferredTransport', 'preferred_transport']

/** An address of gRPC also starts with https. JSON-RPC is the default. */
const isHttp = (one: JsonObject): boolean =>
  BINDINGS.every((member) => /^(?:json-?rpc|http|rest|$)/i.test(textIn(one[member]) ?? ''))

/** Returns undefined for a file of another kind. */
export const fromCard = (card: JsonObject, reading: Reading): readonly Draft[] | undefined => {
  const interfaces = LISTS.flatMap((member) => objectsIn(card[member]))
  const isCard = Array.isArray(card.skills) || interfaces.length > 0 || (card.capabilities && card.url)
  if (typeof card.name !== 'string' || !isCard) return undefined
  const draft = reading.draft(card.name)
  const skills = objectsIn(card.skills)
  // The watcher replaces the skills with those of the running agent.
  const tools = skills.flatMap((skill) => {
    const name = textIn(skill.name ?? skill.id)
    return name === undefined ? [] : [{ ...pick(skill, ['id', 'description', 'tags', 'examples']), name }]
  })
  const tags = [...new Set(skills.flatMap((skill) => wordsIn(skill.tags)))]
  Object.assign(draft.members, {
    protocol: 'a2a',
    summary: textIn(card.description),
    tags:
      tags.length === 0 ? undefined : tags.filter((tag) => tag.length <= LIMITS.tagCharsMax).slice(0, LIMITS.tagsMax),
    tools: tools.length === 0 ? undefined : tools,
  })
  const addressed = [card, ...interfaces].filter((one) => /^https?:/i.test(textIn(one.url) ?? ''))
  const chosen = addressed.find(isHttp) ?? addressed[0]
  if (chosen === undefined) draft.skipped = 'its card has no http or https URL'
  else setUrl(draft, String(chosen.url))
  if (chosen !== undefined && !isHttp(chosen)) {
    draft.members.check = 'tcp'
    draft.notes.push('has no interface for HTTP, so the watcher checks only its port')
  }
  return [draft]
}

const pick = (source: JsonObject, members: readonly string[]): JsonObject =>
  Object.fromEntries(Object.entries(source).filter(([member, value]) => members.includes(member) && value !== null))
