/** The linked registries of this node, and what it remembers of their answers. */
import { createHash } from 'node:crypto'
import type { Principal } from '@rollcall/core'
import { type EntityId, type EntityRecord, recordChecks, type SignatureCheck } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { Link } from './link.ts'
import type { LinksHost } from './part.ts'

const VERIFIED_MAX = 20_000
const SHOWN_MAX = 50_000
const SHOWN_FOR_MS = 600_000

export class LinkSet {
  readonly #all: readonly Link[]
  readonly #init: LinksHost
  /** Hashes of records whose signatures are valid. */
  readonly #verified = new LruMap<string, true>(VERIFIED_MAX)
  /** By address of the caller and id. */
  readonly #shownUntilMs = new LruMap<string, number>(SHOWN_MAX)

  constructor(init: LinksHost) {
    this.#all = init.config.links.registries.map((one) => new Link(one, init))
    this.#init = init
  }

  openTo(principal: Principal): readonly Link[] {
    return this.#all.filter((link) => link.isOpenTo(principal))
  }

  start(): void {
    for (const link of this.#all) {
      this.#init.registry.cluster.watchFor('link_failing', () => link.problem && `${link.name} (${link.problem})`)
      void link.follow()
    }
  }

  stop(): void {
    for (const link of this.#all) link.stop()
  }

  /** Returns true if all operations and proofs of the record have valid signatures. */
  async verify(record: EntityRecord): Promise<boolean> {
    const hash = createHash('sha256').update(record.bytes).digest('base64')
    if (this.#verified.get(hash)) return true
    const checks = recordChecks(record)
    if (!checks.ok) return false
    for (const check of checks.value) if (!(await this.#passes(check))) return false
    this.#verified.set(hash, true)
    return true
  }

  noteShown(address: string, id: EntityId): void {
    this.#shownUntilMs.set(`${address} ${id}`, this.#init.clock.monotonicMs() + SHOWN_FOR_MS)
  }

  wasShown(address: string, id: EntityId): boolean {
    if (this.#shownUntilMs.size === 0) return false
    return (this.#shownUntilMs.peek(`${address} ${id}`) ?? 0) > this.#init.clock.monotonicMs()
  }

  async #passes({ publicKey, messages, signature }: SignatureCheck): Promise<boolean> {
    for (const message of messages) if (await this.#init.verifier.verify(publicKey, message, signature)) return true
    return false
  }
}
