/** Finds and reads the card of an A2A agent. */
import { asksForLogin, boundedText, type EndpointRequest } from '@rollcall/client'
import { cardPlaces, describesAgentAt, isJsonObject, type JsonObject, parseJsonObject } from '@rollcall/protocol'
import { agentOf } from '@rollcall/serving'
import { fittingTools, pick, textIn } from '@rollcall/upstream'
import { ANSWERS, failed, resultOfStatus } from './requests.ts'
import type { CheckResult, Detection } from './types.ts'

interface Search {
  readonly result: CheckResult
  readonly found?: { readonly card: JsonObject; readonly url: string }
}

/** Many servers answer every path with some JSON. */
export const looksLikeCard = (card: JsonObject): boolean =>
  typeof card.name === 'string' &&
  (card.skills ?? card.capabilities ?? card.supportedInterfaces ?? card.url) !== undefined

export const findCard = async (request: EndpointRequest, isCard: (json: JsonObject) => boolean): Promise<Search> => {
  const { fetch, signal } = request
  const { search } = new URL(request.url)
  let result = failed('not_a2a', request.url, 'has no agent card')
  for (const place of cardPlaces(request.url)) {
    // The query may select the agent, or admit the caller.
    const url = place.url.includes('?') ? place.url : place.url + search
    const response = await fetch(url, { headers: { accept: 'application/json' }, signal })
    if (!response.ok) {
      await response.body?.cancel()
      if (asksForLogin(response.status) || response.status >= 500) result = resultOfStatus(request.url, response.status)
      continue
    }
    const card = parseJsonObject(await boundedText(response))
    if (card !== undefined && isCard(card) && (!place.isShared || describesAgentAt(card, request.url)))
      return { result: ANSWERS, found: { card, url } }
  }
  return { result }
}

const SKILL_MEMBERS = ['id', 'name', 'description', 'tags', 'examples', 'inputModes', 'outputModes']

/** Returns the URLs at which a card tells clients to call. */
export const urlsInCard = (card: JsonObject): readonly string[] => {
  const interfaces = [card, card.supportedInterfaces, card.additionalInterfaces].flat()
  return [...new Set(interfaces.flatMap((one) => (isJsonObject(one) && typeof one.url === 'string' ? one.url : [])))]
}

export const describeCard = (card: JsonObject): Detection => ({
  ...ANSWERS,
  kind: 'a2a',
  name: textIn(card.name),
  description: textIn(card.description),
  version: textIn(card.version),
  cardUrls: urlsInCard(card),
  agent: agentOf(card),
  ...fittingTools(
    (Array.isArray(card.skills) ? card.skills : [])
      .filter(isJsonObject)
      .map((skill) => pick({ ...skill, name: textIn(skill.name) ?? skill.id }, SKILL_MEMBERS)),
  ),
})
