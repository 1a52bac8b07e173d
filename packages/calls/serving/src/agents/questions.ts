/** ADK and Strands resume a task only if the answer names their question. This gives a caller's plain answer that form. */
import { isJsonObject, type JsonObject, notRun, objectAt } from '@rollcall/protocol'
import { Refused } from '@rollcall/upstream'
import { type Part, wordIn } from './parts.ts'

export type Question =
  { readonly of: 'adk'; readonly id: string; readonly name: string } | { readonly of: 'strands'; readonly id: string }

const QUESTIONS_MAX = 100
const CONFIRMATION = 'adk_request_confirmation'
const YES = /^(?:y|yes|ok|true|approved?|confirm(?:ed)?)[.!]?$/i
const NO = /^(?:n|no|false|reject(?:ed)?|deny)[.!]?$/i
const UNCLEAR = notRun(
  'validation_failed',
  'the agent waits for a confirmation, so the message was not sent; answer "yes" or "no"',
)

export const questionsIn = (parts: readonly Part[]): readonly Question[] =>
  parts
    .flatMap(({ data, aside }): Question[] => {
      if (!isJsonObject(data)) return []
      if (aside === 'trace')
        return data.response === undefined ? [{ of: 'adk', id: wordIn(data, 'id'), name: wordIn(data, 'name') }] : []
      return [data.interrupts ?? []]
        .flat()
        .filter(isJsonObject)
        .map((one) => ({ of: 'strands', id: wordIn(one, 'interruptId') }))
    })
    .filter(({ id }) => id !== '')
    .slice(0, QUESTIONS_MAX)

/** Both lists of parts are in the JSON of A2A 1.0. @throws Refused if it would have to guess whether a tool may run. */
export const answerTo = (questions: readonly Question[], parts: readonly JsonObject[]): readonly JsonObject[] => {
  const given: JsonObject = Object.assign({}, ...parts)
  const [[first], text, data] = [questions, wordIn(given, 'text'), objectAt(given, 'data')]
  if (first === undefined || data.interruptResponse !== undefined) return parts
  const both = data.message === undefined ? { ...data, message: text } : { data, message: text }
  const structured = given.data === undefined || text === '' ? given.data : both
  // Strands asks again for the others.
  if (first.of === 'strands')
    return [{ data: { interruptResponse: { interruptId: first.id, response: structured ?? text } } }]
  const metadata = { adk_type: 'function_response' }
  const named = data.response === undefined ? undefined : questions.find(({ id }) => id === data.id)
  return (named ? [named] : questions).flatMap((question) => {
    if (question.of !== 'adk') return []
    const { id, name } = question
    const response = named
      ? data.response
      : name === CONFIRMATION
        ? confirmationOf(text.trim(), data)
        : (structured ?? { result: text })
    return { data: { id, name, response }, metadata }
  })
}

const confirmationOf = (text: string, data: JsonObject): JsonObject => {
  if (typeof data.confirmed === 'boolean') return data
  if (!YES.test(text) && !NO.test(text)) throw new Refused(UNCLEAR)
  return { confirmed: YES.test(text), ...(Object.keys(data).length > 0 && { payload: data }) }
}
