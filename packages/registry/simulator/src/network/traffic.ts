import type { NodeId } from '@rollcall/protocol'

/** Traffic between two nodes, in both directions. */
export interface Carried {
  readonly requests: number
  /** Payload of requests, responses and gossip, without framing. */
  readonly bytes: number
}

const NOTHING: Carried = { requests: 0, bytes: 0 }

/** Counts the traffic between each pair of nodes, including lost messages. */
export class Traffic {
  readonly #pairs = new Map<string, Carried>()

  request(from: NodeId, to: NodeId, bytes: number): void {
    this.#add(from, to, { requests: 1, bytes })
  }

  /** Counts a response or a gossip message. */
  sent(from: NodeId, to: NodeId, bytes: number): void {
    this.#add(from, to, { requests: 0, bytes })
  }

  between(a: NodeId, b: NodeId): Carried {
    return this.#pairs.get(pairOf(a, b)) ?? NOTHING
  }

  clear(): void {
    this.#pairs.clear()
  }

  #add(from: NodeId, to: NodeId, more: Carried): void {
    const { requests, bytes } = this.between(from, to)
    this.#pairs.set(pairOf(from, to), { requests: requests + more.requests, bytes: bytes + more.bytes })
  }
}

const pairOf = (a: NodeId, b: NodeId): string => (a < b ? `${a}+${b}` : `${b}+${a}`)
