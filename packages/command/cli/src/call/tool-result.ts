import type { CallToolResult, Progress } from '@modelcontextprotocol/client'
import { textAt, withTextAt } from '@rollcall/protocol'
import { CommandError, EXIT, type Terminal, WrittenJson } from '@rollcall/terminal'
import { forTerminal } from './call-path.ts'

export const progressText = ({ progress, total, message }: Progress): string =>
  [total === undefined ? progress : `${progress}/${total}`, message].join(' ').trim()

/** Numbers that a parser may round. Other JSON is printed in the usual layout. */
const INEXACT = /[\d.]{16}|\d[eE][+-]?\d{3}/

const printable = (text = ''): unknown => (INEXACT.test(text) ? new WrittenJson(text) : JSON.parse(text))

/** @param text the result in JSON. @throws CommandError after the output, if the tool reports an error. */
export const showResult = async (terminal: Terminal, tool: string, text: string): Promise<void> => {
  // Go writes an empty list as null.
  const whole = (textAt(text, 'content') ?? 'null') === 'null' ? withTextAt(text, ['content'], '[]') : text
  const result: CallToolResult = JSON.parse(whole)
  await print(terminal, result, whole)
  if (result.isError !== true) return
  throw new CommandError({ code: 'tool_error', exit: EXIT.failed, message: `the tool ${tool} reports an error` })
}

export const print = async (terminal: Terminal, result: CallToolResult, written: string): Promise<void> => {
  const { content, structuredContent } = result
  if (terminal.json) return terminal.result({ json: printable(written) as object, quiet: [], human: [] })
  if (content.length === 0 && structuredContent !== undefined)
    return terminal.jsonLine(printable(textAt(written, 'structuredContent')))
  for (const part of content) {
    const text = textOf(part)
    if (text === undefined) terminal.warn(`the result has a part of type ${part.type}; --json prints it`)
    else await terminal.write(`${(terminal.isTerminal ? forTerminal(text) : text).replace(/\n$/, '')}\n`)
  }
}

const textOf = (part: CallToolResult['content'][number]): string | undefined => {
  if (part.type === 'text') return part.text
  if (part.type === 'resource_link') return part.uri
  return part.type === 'resource' && 'text' in part.resource ? part.resource.text : undefined
}
