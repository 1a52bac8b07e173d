/** Incremental parser for server-sent events (HTML standard, 9.2.6). */
export interface ServerSentEvent {
  /** Last `id` so far, which also applies to later events without one. Empty before the first. */
  readonly id: string
  /** `message` if the event has no type. */
  readonly event: string
  readonly data: string
}

/** Maximum length of an incomplete line in characters. */
const PENDING_CHARS_MAX = 1024 * 1024

export class SseParser {
  #pending = ''
  #id = ''
  #lastId = ''
  #event = ''
  #data: string[] = []

  /** Parses a piece of the stream and returns the completed events. @throws Error if a line is too long. */
  push(piece: string): readonly ServerSentEvent[] {
    const text = this.#pending + piece
    // A final carriage return may be the first half of a line ending.
    const whole = text.endsWith('\r') ? text.slice(0, -1) : text
    const lines = whole.split(/\r\n|\n|\r/)
    this.#pending = (lines.pop() ?? '') + text.slice(whole.length)
    if (this.#pending.length > PENDING_CHARS_MAX) throw new Error('a line of the event feed is too long')
    return lines.flatMap((line) => this.#line(line) ?? [])
  }

  /**
   * Last `id` followed by a blank line, even without an event. Empty before the first. The id of an event that was cut off
   * does not count: a feed that resumed after it would lose the event.
   */
  get lastId(): string {
    return this.#lastId
  }

  #line(line: string): ServerSentEvent | undefined {
    if (line === '') return this.#dispatch()
    const colon = line.indexOf(':')
    const field = colon < 0 ? line : line.slice(0, colon)
    const value = colon < 0 ? '' : line.slice(colon + 1).replace(/^ /, '')
    if (field === 'id' && !value.includes('\0')) this.#id = value
    else if (field === 'event') this.#event = value
    else if (field === 'data') this.#data.push(value)
    return undefined
  }

  #dispatch(): ServerSentEvent | undefined {
    this.#lastId = this.#id
    const data = this.#data
    const event = this.#event === '' ? 'message' : this.#event
    this.#event = ''
    this.#data = []
    return data.length === 0 ? undefined : { id: this.#id, event, data: data.join('\n') }
  }
}
