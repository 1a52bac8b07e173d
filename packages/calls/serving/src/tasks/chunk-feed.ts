/**
 * Tells one follower what an agent has added to its artifacts. It compares with what the follower has, and keeps no log, so it goes on
 * from a cursor at any watcher, and from a stored task as well as from a stream.
 */
import { crc32 } from 'node:zlib'
import type { JsonObject } from '@rollcall/protocol'

/** The MCP content of each artifact. */
export type Made = readonly (readonly JsonObject[])[]

/** A cursor has the lengths of this many of the latest artifacts. It takes the earlier ones for complete. */
const OPEN_MAX = 8

const keyOf = (block: JsonObject): string => (typeof block.text === 'string' ? block.text : JSON.stringify(block))

/** UTF-16, because a chunk can end between the halves of a character. */
const checksumOf = (text: string, before: number): number => crc32(Buffer.from(text, 'utf16le'), before)

/** Returns the content without its first characters. */
const contentFrom = (blocks: readonly JsonObject[], chars: number): readonly JsonObject[] => {
  let end = 0
  return blocks.flatMap((block): JsonObject[] => {
    const start = end
    end += keyOf(block).length
    if (end <= chars) return []
    return start < chars && typeof block.text === 'string'
      ? [{ ...block, text: block.text.slice(chars - start) }]
      : [block]
  })
}

export class ChunkFeed {
  #sent: { readonly text: string; readonly checksum: number }[] = []
  /** Of all that was sent. */
  #checksum = 0
  /** The cursor of the follower, until the artifacts have reached it. */
  #after: string | undefined

  constructor(after: string | undefined) {
    this.#after = after || undefined
  }

  /** Yields the events that bring the follower to `made`. @param isFinal else `made` may lag behind what the follower has. */
  *news(made: Made, isFinal: boolean): Generator<JsonObject> {
    const texts = made.map((blocks) => blocks.map(keyOf).join(''))
    const fit = this.#after === undefined ? this.#fit(texts) : this.#resume(texts, this.#after)
    if (fit === 'behind' && !isFinal) return
    this.#after = undefined
    if (fit !== 'continues') {
      ;[this.#sent, this.#checksum] = [[], 0]
      yield { type: 'reset', cursor: this.#cursor() }
    }
    for (const [artifact, text] of texts.entries()) {
      const content = contentFrom(made[artifact] ?? [], this.#sent[artifact]?.text.length ?? 0)
      this.#note(artifact, text)
      if (content.length > 0) yield { type: 'chunk', artifact, content, cursor: this.#cursor() }
    }
  }

  #fit(texts: readonly string[]): 'continues' | 'behind' | 'differs' {
    if (this.#sent.every(({ text }, at) => texts[at]?.startsWith(text))) return 'continues'
    return this.#sent.every(({ text }, at) => text.startsWith((texts[at] ?? '').slice(0, text.length)))
      ? 'behind'
      : 'differs'
  }

  #resume(texts: readonly string[], cursor: string): 'continues' | 'behind' | 'differs' {
    const [checksum, count = 0, ...lengths] = cursor.split('.').map((one) => Number.parseInt(one, 36))
    const first = count - lengths.length
    if (texts.length < count || lengths.some((length, at) => (texts[first + at]?.length ?? 0) < length)) return 'behind'
    for (const [at, text] of texts.slice(0, count).entries()) this.#note(at, text.slice(0, lengths[at - first]))
    return this.#checksum === checksum ? 'continues' : 'differs'
  }

  #note(artifact: number, text: string): void {
    const before = this.#sent[artifact] ?? { text: '', checksum: artifact }
    const checksum =
      text.length === before.text.length ? before.checksum : checksumOf(text.slice(before.text.length), before.checksum)
    this.#checksum = (this.#checksum ^ before.checksum ^ checksum) >>> 0
    this.#sent[artifact] = { text, checksum }
  }

  #cursor(): string {
    const lengths = this.#sent.slice(-OPEN_MAX).map(({ text }) => text.length)
    return [this.#checksum, this.#sent.length, ...lengths].map((one) => one.toString(36)).join('.')
  }
}
