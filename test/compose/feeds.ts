/**
 * Follows the event stream of every node, also through restarts. An event shows a status that lasted a millisecond, which
 * polling would miss.
 */

import type { TransitionEvent } from '@rollcall/client'
import { allEvents } from '../e2e/support/all-events.ts'
import type { NodeName } from './nodes.ts'

interface Transition {
  readonly node: NodeName
  readonly entityId: string
  readonly name: string
  readonly reason: string
  /** Time of the event on the clock of the node. */
  readonly atMs: number
}

export class Feeds {
  readonly #fallen: Transition[] = []
  readonly #ends = new AbortController()
  readonly #following = new Map<NodeName, Promise<void>>()
  #failure: { readonly error: unknown } | undefined

  follow(node: NodeName, url: string): void {
    const failed = (error: unknown): void => {
      this.#failure ??= { error }
    }
    if (!this.#following.has(node)) this.#following.set(node, this.#follow(node, url).catch(failed))
  }

  /** Returns a description of each transition of these entities to inactive. Throws if an event stream failed. */
  becameInactive(
    ids: Iterable<string>,
    where: { readonly nodes: readonly NodeName[]; readonly sinceMs: number },
  ): string[] {
    if (this.#failure !== undefined) throw this.#failure.error
    const wanted = new Set(ids)
    return this.#fallen
      .filter(({ node, entityId, atMs }) => wanted.has(entityId) && where.nodes.includes(node) && atMs >= where.sinceMs)
      .map(({ node, name, reason, atMs }) => `${node}: ${name} inactive at ${new Date(atMs).toISOString()} (${reason})`)
  }

  async stop(): Promise<void> {
    this.#ends.abort()
    await Promise.all(this.#following.values())
  }

  async #follow(node: NodeName, url: string): Promise<void> {
    for await (const event of allEvents(url, this.#ends.signal)) {
      if (event.type === 'inactive') this.#fallen.push(transitionOf(node, event))
    }
  }
}

const transitionOf = (node: NodeName, event: TransitionEvent): Transition => ({
  node,
  entityId: event.entity_id ?? '',
  name: String(event.name),
  reason: String(event.reason),
  atMs: Date.parse(String(event.at)),
})
