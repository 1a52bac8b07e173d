/**
 * Splits a connection that many requests share into lines. A line that is too long must fail only the request that it answers, so its
 * middle is dropped as it arrives, and a short response that says so takes its place.
 */
import type { McpMessage } from '@rollcall/protocol'

const TOO_LONG = 'rollcall/too-long'
/** A response has three members, so its id stands just before or just after the long one. */
const EDGE_CHARS = 512
const ID = String.raw`"id"\s*:\s*(-?\d+|"(?:[^"\\]|\\.)*")\s*`
const VERSION = String.raw`"jsonrpc"\s*:\s*"2\.0"\s*`
const OPENING = new RegExp(String.raw`^(data: ?)?\s*\{\s*(?:(?:${VERSION}|${ID}),\s*)*"(?:result|error)"`)
const OPENING_ID = new RegExp(String.raw`^[^{]*\{\s*(?:${VERSION},\s*)?${ID}`)
const CLOSING_ID = new RegExp(String.raw`,\s*${ID}(?:,\s*${VERSION})?\}\s*$`)
/** A server that never ends its line is broken. */
const GIVE_UP_FACTOR = 32

export const isTooLong = ({ value }: McpMessage): boolean => value[TOO_LONG] === true

export class ShortLines {
  readonly #charsMax: number
  /** The line so far, or only its end once it is too long. */
  #rest = ''
  /** Present once the line is too long. */
  #head: string | undefined
  #chars = 0

  constructor(charsMax: number) {
    this.#charsMax = charsMax
  }

  /** Returns the lines that this piece completes, or undefined if the connection is of no further use. */
  push(piece: string): readonly string[] | undefined {
    const parts = piece.split('\n')
    const lines: string[] = []
    for (const [at, part] of parts.entries()) {
      this.#add(part)
      if (this.#chars > GIVE_UP_FACTOR * this.#charsMax) return undefined
      if (at === parts.length - 1) break
      const line = this.#head === undefined ? this.#rest : standIn(this.#head, this.#rest)
      if (line === undefined) return undefined
      lines.push(line)
      this.#rest = ''
      this.#head = undefined
      this.#chars = 0
    }
    return lines
  }

  #add(part: string): void {
    this.#rest += part
    this.#chars += part.length
    if (this.#chars <= this.#charsMax) return
    this.#head ??= this.#rest.slice(0, EDGE_CHARS)
    this.#rest = this.#rest.slice(-EDGE_CHARS)
  }
}

/** A notification or a line of a log is dropped. Returns undefined if somebody may wait for the line, and nothing tells who. */
const standIn = (head: string, tail: string): string | undefined => {
  const opening = OPENING.exec(head)
  const id = (OPENING_ID.exec(head) ?? CLOSING_ID.exec(tail))?.[1]
  if (opening === null) return id === undefined ? '' : undefined
  return id && `${opening[1] ?? ''}{"jsonrpc":"2.0","id":${id},"result":{},"${TOO_LONG}":true}`
}
