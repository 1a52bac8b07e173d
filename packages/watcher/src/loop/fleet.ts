/** The entries of one source of one watcher. The registry is its only memory: a label finds them, and keys are derived. */
import { createHmac } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { RollcallError, type SearchHit } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { entityIdOf, foldText, type Signer } from '@rollcall/protocol'
import { ID_LABEL, keyOf, type Service, WATCH_LABEL } from '../sources/service.ts'
import { type Surroundings, Watched } from './watched.ts'

export interface FleetInit extends Omit<Surroundings, 'marked' | 'intervalMs'> {
  readonly seed: Uint8Array
  readonly watcher: string
  /** Path of the file, or `docker`. A fleet never deregisters the entries of another source. */
  readonly source: string
}

const INTERVAL_MS = 10_000
/** The default interval grows so that a large fleet makes one check in this time. */
const PER_CHECK_MS = 30
/** A node that was cut off may bring entries that an earlier sweep did not see. */
const SWEEP_MS = 600_000
const SWEEP_RETRY_MS = 10_000
const PAGE = 100

export class Fleet {
  readonly #init: FleetInit
  readonly #mark: string
  readonly #around: Surroundings
  readonly #members = new Map<string, Watched>()
  readonly #leaving = new Map<string, Promise<void>>()
  readonly #end = new AbortController()
  #sweepTimer: NodeJS.Timeout | undefined

  constructor(init: FleetInit) {
    this.#init = init
    // Many deregistrations wait on this signal.
    setMaxListeners(0, this.#end.signal)
    this.#mark = this.#derive('source', init.source).toString('hex', 0, 8)
    this.#around = {
      ...init,
      marked: (fields) => ({
        ...fields,
        observed_by: init.watcher,
        labels: { ...fields.labels, [WATCH_LABEL]: this.#mark },
      }),
      intervalMs: () => Math.max(INTERVAL_MS, this.#members.size * PER_CHECK_MS),
    }
  }

  /** Makes these the only entries. Nothing is deregistered before the first call. */
  apply(services: readonly Service[]): void {
    if (this.#end.signal.aborted) return
    const wanted = new Map(services.map((service) => [keyOf(service), service]))
    for (const [key, member] of this.#members) {
      if (wanted.has(key)) continue
      this.#members.delete(key)
      this.#init.sessions.drop(member)
      this.#deregister(key, member.service.name, member.stop())
    }
    for (const [key, service] of wanted) {
      const member = this.#members.get(key)
      if (member !== undefined) member.change(service)
      else this.#members.set(key, new Watched(service, this.#signerOf(key), this.#around, this.#leaving.get(key)))
    }
    if (this.#sweepTimer === undefined) this.#sweepIn(0)
  }

  async stop(): Promise<void> {
    this.#end.abort()
    clearTimeout(this.#sweepTimer)
    await Promise.all([...this.#members.values()].map((member) => member.stop()))
  }

  #derive(purpose: string, name: string): Buffer {
    const parts = ['rollcall watcher 1', purpose, foldText(this.#init.watcher), name]
    return createHmac('sha256', this.#init.seed).update(JSON.stringify(parts)).digest()
  }

  #signerOf(key: string): Signer {
    return nativeSigner(this.#derive('service', key))
  }

  #deregister(key: string, name: string, after?: Promise<void>): void {
    const { signal } = this.#end
    const signer = this.#signerOf(key)
    const id = entityIdOf('agent', signer.publicKey)
    const done: Promise<void> = Promise.resolve(after)
      .then(() => this.#init.write(signer, (client) => client.deregister(id, { signal })))
      .then(
        () => this.#init.tell({ kind: 'deregistered', name, entity_id: id }),
        (error: unknown) => {
          if (!(error instanceof RollcallError && error.code === 'entity_deregistered')) this.#sweepFailed(error)
        },
      )
      .finally(() => this.#leaving.get(key) === done && this.#leaving.delete(key))
    this.#leaving.set(key, done)
  }

  #sweepIn(ms: number): void {
    clearTimeout(this.#sweepTimer)
    this.#sweepTimer = setTimeout(() => {
      this.#sweepIn(SWEEP_MS)
      this.#sweep().catch((error: unknown) => this.#sweepFailed(error))
    }, ms)
  }

  /** Deregisters the entries that were removed while the watcher or the registry was down. */
  async #sweep(): Promise<void> {
    const query = { labels: { [WATCH_LABEL]: this.#mark }, status: 'any', limit: PAGE } as const
    await this.#init.write(undefined, async (client) => {
      for await (const hit of client.searchAll(query, { signal: this.#end.signal })) this.#removeIfLeftOver(hit)
    })
  }

  #removeIfLeftOver({ name = '', labels, entity_id: id }: SearchHit): void {
    const key = keyOf({ name, id: labels?.[ID_LABEL] ?? '' })
    if (this.#members.has(key) || this.#leaving.has(key)) return
    // Anybody can copy the label.
    if (entityIdOf('agent', this.#signerOf(key).publicKey) === id) this.#deregister(key, name)
  }

  #sweepFailed(error: unknown): void {
    if (this.#end.signal.aborted) return
    const reason = error instanceof Error ? error.message : String(error)
    this.#init.tell({ kind: 'problem', detail: `cannot deregister removed services yet: ${reason}` })
    this.#sweepIn(SWEEP_RETRY_MS)
  }
}
