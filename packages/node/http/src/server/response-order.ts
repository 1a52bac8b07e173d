import type { ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'

interface Entry {
  readonly response: ServerResponse
  /** Resolves once the previous responses are complete; undefined if there were none. */
  readonly earlier: Promise<void> | undefined
}

/**
 * Processes the pipelined requests of a connection one at a time. Node starts all requests of a packet at once,
 * although it must respond in order. A single packet with 1,600 requests for long lists would occupy the CPU and memory
 * of the node.
 */
export class ResponseOrder {
  readonly #latest = new WeakMap<Duplex, Entry>()

  /** Resolves once all previous responses are complete or the connection is closed. Returns undefined if they are. */
  enter(socket: Duplex, response: ServerResponse): Promise<void> | undefined {
    const latest = this.#latest.get(socket)
    const earlier = latest === undefined || latest.response.closed ? undefined : completion(latest, socket)
    this.#latest.set(socket, { response, earlier })
    // Yields to other connections.
    return earlier?.then(() => new Promise((resolve) => setImmediate(resolve)))
  }
}

const completion = async ({ response, earlier }: Entry, socket: Duplex): Promise<void> => {
  await earlier
  // Node emits `close` only on the response that owns the socket if a connection breaks.
  if (response.closed || socket.destroyed) return
  await new Promise((resolve) => response.once('close', resolve))
}
