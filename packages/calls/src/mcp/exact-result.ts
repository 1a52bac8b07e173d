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

const NOTES: readonly string[] = ['new_session', 'warning', 'input_schema', 'needs_input', 'address']

/**
 * Returns the result of a tool in the form of the caller's revision. Scripts parse its content, so that is the server's alone. Our
 * notes go into `_meta`, under the names that they have in the API, as in `rollcall/new_session`.
 */
export const toolResultText = ({ text, value, notes }: CallResult, isStateless: boolean): string => {
  const { content, structuredContent } = value
  const structured = isJsonObject(structuredContent) ? undefined : textAt(text, 'structuredContent')
  const hasText = Array.isArray(content) && content.some((part) => objectAt(part).type === 'text')
  // As the MCP library does, for clients that read structured content only if it is an object.
  const added = hasText || structured === undefined ? [] : [JSON.stringify({ type: 'text', text: structured })]
  let shown = text
  if (added.length > 0 || !Array.isArray(content))
    shown = withTextAt(shown, ['content'], `[${[...itemsIn(textAt(text, 'content')), ...added].join(',')}]`)
  for (const name of NOTES)
    if (name in notes) shown = withTextAt(shown, ['_meta', `rollcall/${name}`], JSON.stringify(notes[name]))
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
