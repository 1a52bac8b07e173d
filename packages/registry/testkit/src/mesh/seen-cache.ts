import { createHash } from 'node:crypto'
import type { Topic } from '@rollcall/core'

/** Returns the key of a message. As in the real mesh, it depends on topic and bytes. */
export const messageKey = (topic: Topic, message: Uint8Array): string =>
  createHash('sha256').update(topic).update('\0').update(message).digest('base64')

/** Keys of the messages seen in the last `keepMs`. Adding a key removes expired ones. */
export class SeenCache {
  readonly #seenAtMs = new Map<string, number>()
  readonly #keepMs: number

  constructor(keepMs: number) {
    this.#keepMs = keepMs
  }

  /** Adds `key`. Returns true if it is new. */
  add(key: string, nowMs: number): boolean {
    // A Map keeps the order of insertion, so expired keys are at its front.
    for (const [old, atMs] of this.#seenAtMs) {
      if (nowMs - atMs <= this.#keepMs) break
      this.#seenAtMs.delete(old)
    }
    if (this.#seenAtMs.has(key)) return false
    this.#seenAtMs.set(key, nowMs)
    return true
  }
}
