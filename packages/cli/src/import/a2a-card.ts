/** Reads the cards of A2A 0.2 to 1.0. */
import { type JsonObject, LIMITS } from '@rollcall/protocol'
import { type Draft, type NewDraft, objectsIn, textIn, wordsIn } from './found.ts'
import { setUrl } from './secrets.ts'

/** Returns undefined for a file of another kind. */
export const fromCard = (card: JsonObject, newDraft: NewDraft): readonly Draft[] | undefined => {
  const interfaces = objectsIn(card.supportedInterfaces ?? card.supported_interfaces ?? card.additionalInterfaces)
  const isCard = Array.isArray(card.skills) || interfaces.length > 0 || (card.capabilities && card.url)
  if (typeof card.name !== 'string' || !isCard) return undefined
  const draft = newDraft(card.name)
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
  const url = [card, ...interfaces].map((one) => textIn(one.url)).find((text) => /^https?:/i.test(text ?? ''))
  if (url === undefined) draft.skipped = 'its card has no http or https URL'
  else setUrl(draft, url, {})
  return [draft]
}

const pick = (source: JsonObject, members: readonly string[]): JsonObject =>
  Object.fromEntries(Object.entries(source).filter(([member, value]) => members.includes(member) && value !== null))
