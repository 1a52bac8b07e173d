/**
 * Remembers since when each declared service has had its names in the MCP registry (H8).
 *
 * A claim dates from the instance that made it, and instances come and go. After a deployment, the entries alone cannot tell a
 * service that always had a name from one that has just taken it. So each node stores the earliest claim that it has seen, and
 * asks its peers for theirs. The earliest wins, in whatever order they arrive.
 */
import { type EntityView, type RegistryEvent, serverIdentityOf } from '@rollcall/core'
import { nextIteration } from '@rollcall/http'
import type { Host } from '@rollcall/module'
import {
  compareText,
  type EntityId,
  foldText,
  fromUtf8,
  isJsonObject,
  type Json,
  type NodeId,
  parseJsonObject,
  parseServiceId,
  type ServiceId,
  serverNameClaimMs,
  utf8,
} from '@rollcall/protocol'

export interface KeptName {
  readonly service: ServiceId
  /** Folded. */
  readonly name: string
  readonly claimMs: number
}

const NAMES_PER_SERVICE_MAX = 16
const NAME_CHARS_MAX = 256
const TICK_MS = 1_000
/** The pauses between questions to a peer double up to this time. The first questions can come before the sync of a service. */
const PAUSE_MAX_MS = 600_000
const PAGE = 1_000
const PAGES_MAX = 1_000
const REQUEST = { timeoutMs: 10_000, maxResponseBytes: 512 * 1024 }

export class KeptNames {
  /** Differs after each change. */
  version = 0
  readonly #host: Host<readonly []>
  readonly #byService = new Map<ServiceId, Map<string, KeptName>>()
  /** Services whose instances have changed, and rows that the store lacks. */
  readonly #toReview = new Set<ServiceId>()
  readonly #toWrite = new Map<string, Uint8Array | undefined>()
  #peers = new Map<NodeId, { readonly pauseMs: number; readonly dueMs: number }>()
  #cancelTick = (): void => undefined
  #unsubscribe = (): void => undefined
  #ticking: Promise<void> | undefined
  #isStopped = false

  constructor(host: Host<readonly []>) {
    this.#host = host
  }

  /** Must resolve before the API listens, so that no answer misses a stored claim. */
  async load(): Promise<void> {
    for await (const row of this.#host.rows.values()) {
      const kept = keptIn(parseJsonObject(fromUtf8(row) ?? ''))
      if (kept !== undefined) this.#keep(kept)
    }
    this.#toWrite.clear()
    for (const id of this.#byService.keys()) this.#toReview.add(id)
  }

  all(): readonly KeptName[] {
    return [...this.#byService.values()].flatMap((names) => [...names.values()])
  }

  start(): void {
    const { catalog, events } = this.#host.registry
    this.#unsubscribe = events.subscribe({ listener: (event) => this.#follow(event) })
    for (const { id } of catalog.declared({ limit: Number.MAX_SAFE_INTEGER, offset: 0 }).services)
      this.#toReview.add(id)
    this.#schedule()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTick()
    this.#unsubscribe()
    await this.#write()
  }

  /** Returns the page of claims after a key. */
  answer(body: Uint8Array): Uint8Array {
    const after = String(parseJsonObject(fromUtf8(body) ?? '')?.after ?? '')
    const later = this.all().filter((kept) => compareText(keyOf(kept), after) > 0)
    return utf8(JSON.stringify({ names: later.sort((a, b) => compareText(keyOf(a), keyOf(b))).slice(0, PAGE) }))
  }

  /** Notes a claim at once, because its instance may be gone before the next review. */
  #follow({ type, serviceId, entityId }: RegistryEvent): void {
    if (serviceId === undefined || !CHANGES.has(type)) return
    const claim = entityId && this.#claimOf(entityId)
    if (claim) this.#keep(claim)
    if (this.#byService.has(serviceId)) this.#toReview.add(serviceId)
  }

  #claimOf(id: EntityId): KeptName | undefined {
    const [entity] = this.#host.registry.entities.list({ idPrefix: id, limit: 1, offset: 0 }).entities
    return entity && claimOf(entity)
  }

  #keep(claim: KeptName): void {
    const names = this.#byService.get(claim.service) ?? new Map<string, KeptName>()
    const known = names.get(claim.name)
    if (known === undefined ? names.size >= NAMES_PER_SERVICE_MAX : known.claimMs <= claim.claimMs) return
    this.#byService.set(claim.service, names.set(claim.name, claim))
    this.#toWrite.set(keyOf(claim), utf8(JSON.stringify(claim)))
    this.version++
  }

  /** A service without a `server_json` at the moment keeps its names. One whose instances all have other names gives them up. */
  #review(id: ServiceId, told: readonly KeptName[] = []): void {
    const { catalog } = this.#host.registry
    const service = catalog.get(id)?.declared?.record
    const live = catalog.entities(id).flatMap((entity) => claimOf(entity) ?? [])
    const holds = ({ name, claimMs }: KeptName): boolean =>
      service !== undefined &&
      claimMs > (service.removedAtMs ?? -1) &&
      (live.length === 0 || live.some((claim) => claim.name === name))
    const names = this.#byService.get(id)
    for (const kept of names?.values() ?? []) {
      if (holds(kept) || !names?.delete(kept.name)) continue
      this.#toWrite.set(keyOf(kept), undefined)
      this.version++
    }
    if (names?.size === 0) this.#byService.delete(id)
    for (const claim of [...live, ...told]) if (holds(claim)) this.#keep(claim)
  }

  #schedule(): void {
    this.#cancelTick = this.#host.clock.schedule(TICK_MS, () => {
      this.#ticking ??= this.#tick().finally(() => {
        this.#ticking = undefined
      })
      this.#schedule()
    })
  }

  async #tick(): Promise<void> {
    if (!this.#host.registry.cluster.readiness('reads').ready) return
    for (const id of [...this.#toReview]) {
      this.#toReview.delete(id)
      this.#review(id)
      await nextIteration()
    }
    await this.#write()
    await Promise.all(this.#duePeers().map((peer) => this.#ask(peer)))
  }

  #duePeers(): readonly NodeId[] {
    const { peers, registry, clock } = this.#host
    const nowMs = clock.monotonicMs()
    const full = peers.connected().filter((peer) => registry.vitals.member(peer)?.isEdge !== true)
    this.#peers = new Map(full.map((peer) => [peer, this.#peers.get(peer) ?? { pauseMs: TICK_MS, dueMs: nowMs }]))
    const due = [...this.#peers].filter(([, { dueMs }]) => dueMs <= nowMs)
    for (const [peer, { pauseMs }] of due)
      this.#peers.set(peer, { pauseMs: Math.min(2 * pauseMs, PAUSE_MAX_MS), dueMs: nowMs + pauseMs })
    return due.map(([peer]) => peer)
  }

  async #ask(peer: NodeId): Promise<void> {
    try {
      for (let [after, pages] = ['', 0]; pages < PAGES_MAX && !this.#isStopped; pages++) {
        const answer = await this.#host.peers.request(peer, utf8(JSON.stringify({ after })), REQUEST)
        const names = parseJsonObject(fromUtf8(answer) ?? '')?.names
        const told = Array.isArray(names) ? names.flatMap((one) => keptIn(one) ?? []) : []
        for (const claim of told)
          if (claim.claimMs < (this.#byService.get(claim.service)?.get(claim.name)?.claimMs ?? Infinity))
            this.#review(claim.service, [claim])
        const last = told[PAGE - 1]
        if (last === undefined) return
        after = keyOf(last)
      }
    } catch (error) {
      this.#host.log.debug('asking a peer for its names of MCP servers failed', { peer, error })
    }
  }

  async #write(): Promise<void> {
    const changes = [...this.#toWrite]
    if (changes.length === 0) return
    try {
      await this.#host.rows.write(changes)
      for (const [key, row] of changes) if (this.#toWrite.get(key) === row) this.#toWrite.delete(key)
    } catch (error) {
      this.#host.log.debug('storing names of MCP servers failed; retrying', { error })
    }
  }
}

const CHANGES: ReadonlySet<string> = new Set([
  'registered',
  'updated',
  'deregistered',
  'service_created',
  'service_removed',
])

const keyOf = ({ service, name }: KeptName): string => `${service} ${name}`

const claimOf = ({ record, fqan }: EntityView): KeptName | undefined => {
  const name = record.service && serverIdentityOf(record, fqan)?.declared?.name
  if (record.service === undefined || name === undefined) return undefined
  return { service: record.service.id, name: foldText(name), claimMs: serverNameClaimMs(record, name) }
}

const keptIn = (json: Json | undefined): KeptName | undefined => {
  const { service: id, name, claimMs } = isJsonObject(json) ? json : ({} as Record<string, Json>)
  const service = parseServiceId(String(id))
  const isValid = service !== undefined && typeof name === 'string' && name.length <= NAME_CHARS_MAX
  return isValid && typeof claimMs === 'number' ? { service, name, claimMs } : undefined
}
