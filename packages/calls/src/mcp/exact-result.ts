/**
 * Puts the result of a server into an answer of `/mcp` as the server wrote it. The library would round large numbers and drop members
 * that it does not know, so it only gets a placeholder, and says around it what the caller's revision of MCP needs.
 */
import { randomUUID } from 'node:crypto'
import {
  type CallResult,
  isJsonObject,
  itemsIn,
  type Member,
  membersIn,
  objectAt,
  objectText,
  textAt,
  withTextAt,
} from '@rollcall/protocol'
import { adviceOnQuestions } from '../send-call.ts'

const NEW_SESSION =
  'rollcall: for you, this is a new session of the server. What you set up in an earlier one is not in it.'

/** Returns the result of a tool with our notes to the caller, in the form of the caller's revision. */
export const toolResultText = ({ text, value, notes }: CallResult, isStateless: boolean): string => {
  const { content, structuredContent } = value
  const structured = isJsonObject(structuredContent) ? undefined : textAt(text, 'structuredContent')
  const hasText = Array.isArray(content) && content.some((part) => objectAt(part).type === 'text')
  const added = [
    !hasText && structured,
    notes.input_schema !== undefined && `The schema of the arguments: ${JSON.stringify(notes.input_schema)}`,
    typeof notes.address === 'string' && `rollcall: ${adviceOnQuestions(notes.address)}.`,
    typeof notes.warning === 'string' && `rollcall: ${notes.warning}.`,
    notes.new_session === true && NEW_SESSION,
  ].flatMap((note) => (note ? JSON.stringify({ type: 'text', text: note }) : []))
  let shown = text
  if (added.length > 0 || !Array.isArray(content))
    shown = withTextAt(shown, ['content'], `[${[...itemsIn(textAt(text, 'content')), ...added].join(',')}]`)
  // Before revision 2026-07-28, structured content is an object.
  if (structured !== undefined && !isStateless)
    shown = withTextAt(shown, ['structuredContent'], structured === 'null' ? undefined : `{"result":${structured}}`)
  return shown
}

export class ExactResult {
  readonly #isStateless: boolean
  #kept: { readonly mark: string; readonly text: string } | undefined

  constructor(isStateless: boolean) {
    this.#isStateless = isStateless
  }

  /** Returns the text that stands for the result of a tool. */
  keepToolResult(result: CallResult): string {
    return this.keep(toolResultText(result, this.#isStateless))
  }

  keep(text: string): string {
    this.#kept = { mark: randomUUID(), text }
    return this.#kept.mark
  }

  /** Takes a body, or an event of a stream. */
  restore(answer: string): string {
    const kept = this.#kept
    if (kept === undefined || !answer.includes(kept.mark)) return answer
    return answer.replace(/\{.*\}/, (message) => {
      const around = membersIn(textAt(message, 'result')).filter(([, text]) => !text.includes(kept.mark))
      return withTextAt(message, ['result'], withMembers(kept.text, around))
    })
  }
}

/** The added members win, and `_meta` has those of both. */
export const withMembers = (result: string, around: readonly Member[]): string => {
  const members = new Map(membersIn(result))
  for (const [name, text] of around)
    members.set(name, name === '_meta' ? objectText([...membersIn(members.get(name)), ...membersIn(text)]) : text)
  return objectText([...members])
}
