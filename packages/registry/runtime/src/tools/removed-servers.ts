/** Remembers the MCP servers that are gone. A tombstone has no name, and mirrors of the MCP registry ask for deletions by name. */
import type { RemovedServer, Store } from '@rollcall/core'
import { fromUtf8, parseJsonObject, utf8 } from '@rollcall/protocol'
import type { RowWriter } from './row-writer.ts'

const SERVERS_MAX = 10_000
const START = 'r/'

const keyOf = (number: number): string => START + String(number).padStart(15, '0')

export class RemovedServers {
  readonly #rows: RowWriter
  readonly #servers = new Map<number, RemovedServer>()
  #next = 0

  constructor(rows: RowWriter) {
    this.#rows = rows
  }

  async load(store: Store): Promise<void> {
    for await (const [key, value] of store.scan('tools', { gte: utf8(START), lt: utf8('r0') })) {
      const number = Number(fromUtf8(key)?.slice(START.length))
      const server: unknown = parseJsonObject(fromUtf8(value) ?? '')
      if (server !== undefined) this.#servers.set(number, server as RemovedServer)
      this.#next = number + 1
    }
  }

  all(): readonly RemovedServer[] {
    return [...this.#servers.values()]
  }

  add(server: RemovedServer): void {
    const number = this.#next++
    const text = JSON.stringify(server)
    // The parsed copy takes a fraction of the memory: it shares its hidden class, and keeps no larger text alive.
    this.#servers.set(number, JSON.parse(text) as RemovedServer)
    this.#rows.set(keyOf(number), utf8(text))
    if (this.#servers.delete(number - SERVERS_MAX)) this.#rows.set(keyOf(number - SERVERS_MAX), undefined)
  }
}
