/** Without a handshake, a server asks its questions in a result, and the client repeats the request with the answers. */
import { changedMessage, type McpMessage, objectAt } from '@rollcall/protocol'

/** Returns undefined if the response is final, or if it asks for something that only a person or a model could give. */
export const nextRound = (
  request: McpMessage,
  response: McpMessage,
  roots?: readonly string[],
): McpMessage | undefined => {
  const { resultType, inputRequests, requestState } = objectAt(response.value, 'result')
  if (resultType !== 'input_required') return undefined
  const questions = Object.entries(objectAt(inputRequests))
  const next = changedMessage(request, ['params', 'requestState'], JSON.stringify(requestState))
  if (questions.length === 0) return typeof requestState === 'string' ? next : undefined
  if (roots === undefined || questions.some(([, one]) => objectAt(one).method !== 'roots/list')) return undefined
  const answers = questions.map(([key]) => [key, { roots: roots.map((uri) => ({ uri })) }])
  return changedMessage(next, ['params', 'inputResponses'], JSON.stringify(Object.fromEntries(answers)))
}
