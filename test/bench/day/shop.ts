/** The services of a company in a file for watchers, with their deployments and crashes. One server plays them all. */
import { renameSync, writeFileSync } from 'node:fs'
import type { ManyServers } from '../../e2e/support/many-servers.ts'

/** One in this many services is an MCP server with two replicas. Only these are deployed. */
const DEPLOYED_ONE_IN = 20
/** Time for which a replaced program still answers. */
const DRAIN_MS = 20_000

export class Shop {
  /** Services whose instance has crashed at some time. */
  readonly crashed = new Set<string>()
  deployments = 0
  readonly #file: string
  readonly #servers: ManyServers
  readonly #entries: { name: string; id?: string; url: string }[] = []

  constructor(file: string, servers: ManyServers, count: number, others = []) {
    this.#file = file
    this.#servers = servers
    for (let at = 0; at < count; at++) {
      const kind = ['mcp', 'a2a', 'web', 'mcp'][at % 4]
      const entry = { name: `${kind}-${at}`, url: `${servers.url}/${kind}/${at}`, callable: kind === 'mcp' }
      if (at % DEPLOYED_ONE_IN !== 0) this.#entries.push(entry)
      else for (const id of ['a', 'b']) this.#entries.push({ ...entry, id: `${at}${id}`, url: entry.url + id })
    }
    this.#entries.push(...others)
    this.#save()
  }

  get instances(): number {
    return this.#entries.length
  }

  namesOf(kind: 'mcp' | 'web'): string[] {
    return [...new Set(this.#entries.map(({ name }) => name).filter((name) => name.startsWith(kind)))]
  }

  /** Moves the next replica to a new address. The two of one service follow each other. */
  deploy(): void {
    const replicas = this.#entries.filter(({ id }) => id !== undefined)
    const entry = replicas[this.deployments++ % replicas.length]
    const old = new URL(entry.url).pathname
    entry.url = `${this.#servers.url}/mcp/release-${this.deployments}`
    this.#save()
    setTimeout(() => this.#servers.failing.add(old), DRAIN_MS).unref()
  }

  /** Lets a web service fail that has not failed before. */
  crash(forMs: number): void {
    const { name, url } = this.#entries.find(({ name }) => name.startsWith('web') && !this.crashed.has(name))
    const { pathname } = new URL(url)
    this.crashed.add(name)
    this.#servers.failing.add(pathname)
    setTimeout(() => this.#servers.failing.delete(pathname), forMs).unref()
  }

  #save(): void {
    writeFileSync(`${this.#file}.next`, JSON.stringify({ services: this.#entries }))
    renameSync(`${this.#file}.next`, this.#file)
  }
}
