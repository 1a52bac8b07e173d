import type { Readable, Writable } from 'node:stream'

/** Each write costs a system call and, between nodes, a frame of three protocols. Node.js would pause after 16 KiB. */
const BATCH_BYTES = 128 * 1024

export interface PumpOptions {
  /** Called before each chunk is written. A promise holds the chunk back until it resolves. */
  readonly onChunk?: (bytes: number) => Promise<void> | undefined
  /** Called when all was read. Default: ends the destination. */
  readonly onEnd?: () => void
  /** Called instead of `onEnd` if the source broke. */
  readonly onBroken: () => void
}

/** What arrived together leaves together. The source reports its end one tick after its last chunk. */
const corkForNow = (to: Writable): void => {
  if (to.writableCorked > 0) return
  to.cork()
  process.nextTick(() => process.nextTick(() => to.uncork()))
}

/**
 * Copies a body with backpressure. Unlike `pipe`, it tells a reset HTTP/2 stream from a complete one: Node.js emits `end`
 * for both. It discards what arrives after the destination has closed.
 */
export const pump = (from: Readable & { readonly rstCode?: number }, to: Writable, options: PumpOptions): void => {
  const { onChunk, onEnd = () => to.end(), onBroken } = options
  let held: Promise<void> | undefined
  let isComplete = false
  const isOpen = (): boolean => !to.destroyed && !to.writableEnded
  const write = (chunk: Buffer): boolean => {
    if (!isOpen()) return true
    corkForNow(to)
    return to.write(chunk) || to.writableLength < BATCH_BYTES
  }
  const resume = (): void => void (held === undefined && from.resume())
  to.on('drain', resume).once('close', resume)
  from.on('data', (chunk: Buffer) => {
    const wait = onChunk?.(chunk.length)
    if (wait === undefined && write(chunk)) return
    from.pause()
    held = wait?.then(() => {
      held = undefined
      if (write(chunk)) resume()
    })
  })
  // Comes before the listener with which Node.js destroys a complete stream.
  from.prependOnceListener('end', () => {
    isComplete = !from.destroyed && !from.rstCode
    if (!isComplete) return
    if (held === undefined) onEnd()
    else void held.then(onEnd)
  })
  from.once('close', () => isComplete || onBroken())
}
