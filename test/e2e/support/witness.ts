/**
 * Follows the event stream of every node, also through restarts. An event shows a status that lasted a millisecond, which
 * polling would miss.
 */

import assert from 'node:assert/strict'
import type { TransitionEvent } from '@rollcall/client'
import { allEvents } from './all-events.ts'
import type { NodeProcess } from './node-process.ts'

export interface Seen {
  /** Name of the node that sent the event. */
  readonly node: string
  readonly type: string
  readonly entityId: string
  readonly from: string
  readonly to: string
  readonly reason: string
  /** Time of arrival on the monotonic clock of this process. */
  readonly atMs: number
}

export class Witness {
  readonly seen: Seen[] = []
  readonly #ends = new AbortController()
  readonly #feeds: Promise<void>[] = []

  constructor(nodes: readonly NodeProcess[]) {
    for (const node of nodes) this.watch(node)
  }

  watch(node: NodeProcess): void {
    this.#feeds.push(this.#follow(node))
  }

  /** Returns the events of these entities, optionally of one type, in order of arrival. */
  of(ids: Iterable<string>, type?: string): Seen[] {
    const wanted = new Set(ids)
    return this.seen.filter((one) => wanted.has(one.entityId) && (type === undefined || one.type === type))
  }

  /** Fails if any node, or any node in `names`, has ever shown one of these entities as inactive. */
  neverInactive(ids: Iterable<string>, names?: readonly string[]): void {
    const fallen = this.of(ids, 'inactive').filter(({ node }) => names?.includes(node) ?? true)
    assert.deepEqual(fallen, [], `${fallen.length} transitions to inactive`)
  }

  async stop(): Promise<void> {
    this.#ends.abort()
    await Promise.all(this.#feeds)
  }

  async #follow(node: NodeProcess): Promise<void> {
    for await (const event of allEvents(node.url, this.#ends.signal)) {
      // A suspicion is no transition, and a busy machine can cause one.
      if (!['suspect', 'recovered'].includes(event.type)) this.seen.push(seen(node.name, event))
    }
  }
}

const seen = (node: string, event: TransitionEvent): Seen => ({
  node,
  type: event.type,
  entityId: event.entity_id ?? '',
  from: String(event.from),
  to: String(event.to),
  reason: String(event.reason),
  atMs: performance.now(),
})
