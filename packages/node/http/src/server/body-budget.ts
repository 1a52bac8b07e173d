/** Limits the heap that the bodies of open requests take, from their first byte until they are answered. A call can run for minutes. */
import { isAscii } from 'node:buffer'
import type { ServerResponse } from 'node:http'

/** A smaller body costs about as much as its connection, and their number has its own limit. So small requests pass in a flood. */
export const FREE_BYTES = 4 * 1024

/** A body lives on as its text, the parsed value, the message for the server, and the envelope around that. */
const COPIES = 6
/** Bytes that V8 needs for an empty object or list, and for one more item. `[{},{},…]` grows twentyfold. */
const CONTAINER_BYTES = 64
const ITEM_BYTES = 24
const [BRACE, BRACKET, COMMA] = Buffer.from('{[,')

/** Returns the heap that a body of this length takes at least. */
export const leastHeapOf = (bytes: number): number => COPIES * bytes

/** Estimates the heap that a body takes. One character beyond Latin-1 doubles the size of a whole string. */
export const heapOf = (body: Buffer): number => {
  let bytes = (isAscii(body) ? 1 : 2) * leastHeapOf(body.length)
  for (let at = 0; at < body.length; at++) {
    const byte = body[at]
    if (byte === COMMA) bytes += ITEM_BYTES
    else if (byte === BRACE || byte === BRACKET) bytes += CONTAINER_BYTES
  }
  return bytes
}

export class BodyBudget {
  readonly #bytesMax: number
  readonly #ofRequest = new WeakMap<ServerResponse, number>()
  readonly #ofCaller = new Map<string, number>()
  #total = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /**
   * Sets what a request holds until its response closes. Returns false if there is no room. One caller gets half of the budget, so
   * that others are served meanwhile, and a request that is alone is never refused.
   */
  hold(response: ServerResponse, caller: string, bytes: number): boolean {
    if (response.closed) return false
    const before = this.#ofRequest.get(response)
    const held = before ?? 0
    const [others, own] = [this.#total - held, (this.#ofCaller.get(caller) ?? 0) - held]
    if (others > 0 && others + bytes > this.#bytesMax) return false
    if (own > 0 && own + bytes > this.#bytesMax / 2) return false
    this.#ofRequest.set(response, bytes)
    this.#count(caller, bytes - held)
    if (before === undefined) response.once('close', () => this.#count(caller, -(this.#ofRequest.get(response) ?? 0)))
    return true
  }

  #count(caller: string, bytes: number): void {
    const sum = (this.#ofCaller.get(caller) ?? 0) + bytes
    this.#total += bytes
    if (sum === 0) this.#ofCaller.delete(caller)
    else this.#ofCaller.set(caller, sum)
  }
}
