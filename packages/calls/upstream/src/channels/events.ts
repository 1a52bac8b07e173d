/** Reads and writes server-sent events. Unlike `eventsource-parser`, it keeps all lines of an event as written, to pass them on. */
import { Lines, parseMcpMessage } from '@rollcall/protocol'
import { MESSAGE_BYTES_MAX, tooMuch } from '../message-size.ts'
import type { Part } from './channel.ts'

/** @throws TooMuch */
export async function* eventsIn(
  pieces: AsyncIterable<string>,
  max = MESSAGE_BYTES_MAX,
  collected: Pick<Lines, 'push'> = new Lines(max),
): AsyncGenerator<Part> {
  let [event, chars, endedWithReturn]: [string[], number, boolean] = [[], 0, false]
  for await (const piece of pieces) {
    // The two characters of one line ending can arrive apart.
    const rest = endedWithReturn ? piece.replace(/^\n/, '') : piece
    const lines = collected.push(rest.includes('\r') ? rest.replace(/\r\n?/g, '\n') : rest)
    endedWithReturn = piece.endsWith('\r')
    if (lines === undefined) throw tooMuch(max)
    for (const line of lines) {
      chars += line.length + 1
      if (chars > max) throw tooMuch(max)
      if (line !== '') event.push(line)
      else {
        if (event.length > 0) yield partOf(event)
        ;[event, chars] = [[], 0]
      }
    }
  }
}

/** MCP's reference server answers a subscription with one message in each line, and not with events. @throws TooMuch */
export async function* messagesIn(pieces: AsyncIterable<string>): AsyncGenerator<Part> {
  const collected = new Lines(MESSAGE_BYTES_MAX)
  const partsOf = (piece: string): readonly Part[] => {
    const lines = collected.push(piece)
    if (lines === undefined) throw tooMuch()
    return lines.flatMap((line) => parseMcpMessage(line) ?? []).map((message) => ({ message }))
  }
  for await (const piece of pieces) yield* partsOf(piece)
  yield* partsOf('\n')
}

const isData = (line: string): boolean => line.startsWith('data:')

const partOf = (lines: readonly string[]): Part => {
  const data = lines.filter(isData).map((line) => line.slice('data:'.length))
  const message = data.length === 0 ? undefined : parseMcpMessage(data.join('\n').trimStart())
  const rest = message === undefined ? lines : lines.filter((line) => !isData(line))
  return { message, rest: rest.map((line) => `${line}\n`).join('') }
}

/** Returns the value of a field such as `id`. */
export const fieldOf = ({ rest = '' }: Part, name: string): string | undefined =>
  rest.includes(name) ? new RegExp(`^${name}: ?(.*)$`, 'm').exec(rest)?.[1] : undefined

/** Joining them would copy a large message. */
export const eventPieces = ({ message, rest = 'event: message\n' }: Part): readonly string[] =>
  message === undefined ? [`${rest}\n`] : [`${rest}data: `, message.text, '\n\n']
