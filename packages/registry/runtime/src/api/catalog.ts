/** Implements the port of the catalog on the rules in `core/src/catalog`. */
import {
  addressOf,
  type Catalog,
  type CatalogPage,
  type CatalogQuery,
  type CatalogService,
  type Claimant,
  type Clock,
  type Effects,
  type EntityView,
  endMsOf,
  type FullName,
  type Instance,
  impliedIdOf,
  instanceOf,
  instancesOf,
  isImplied,
  isOpenToAll,
  isWatcherGone,
  type RegistryState,
  type Resolved,
  routable,
  type ServiceFilter,
  type ServiceHealth,
  serviceHealth,
  titleOf,
  type WatcherView,
} from '@rollcall/core'
import {
  compareText,
  type EntityId,
  type EntityRecord,
  fail,
  foldText,
  isServiceId,
  ok,
  quoteText,
  type Result,
  recordIn,
  type ServiceId,
  watcherProofCheck,
} from '@rollcall/protocol'
import type { OwnedServices } from '../api/services.ts'
import type { Views } from '../api/views.ts'
import { QuietChanges } from '../catalog/changes.ts'
import type { Directory } from '../catalog/directory.ts'
import { headOf, headOfEntity, memberIdsOf } from '../catalog/members.ts'
import { declaredHolderOf, liveliest, meaningOf } from '../catalog/names.ts'
import { Ranking } from '../catalog/ranking.ts'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import type { UptimeRecorder } from '../uptime/recorder.ts'

export interface CatalogInit {
  readonly state: RegistryState
  readonly clock: Clock
  readonly signatures: SignatureVerifier
  readonly directory: Directory
  readonly views: Views
  readonly services: Pick<OwnedServices, 'view'>
  readonly uptime: Pick<UptimeRecorder, 'lastOf' | 'review'>
}

const CANDIDATES_MAX = 10

export class ServiceCatalog implements Catalog {
  readonly #init: CatalogInit
  readonly #ranking: Ranking
  readonly #changes: QuietChanges
  readonly #listeners = new Set<(id: EntityId) => void>()
  readonly #proofs = new WeakMap<EntityRecord, Promise<boolean>>()

  constructor(init: CatalogInit) {
    this.#init = init
    this.#ranking = new Ranking(init.state, init.clock, (head) => this.#healthOf(head))
    this.#changes = new QuietChanges(init.state, init.clock)
  }

  get(id: ServiceId): CatalogService | undefined {
    const head = headOf(this.#init.state, id)
    return head && this.#service(head)
  }

  of(entity: EntityId): CatalogService | undefined {
    const head = headOfEntity(this.#init.state, entity)
    return head && this.#service(head)
  }

  isAlone(entity: EntityId): boolean {
    const [, second] = memberIdsOf(this.#init.state, headOfEntity(this.#init.state, entity))
    return second === undefined
  }

  resolve(name: string | FullName): Resolved {
    const { state, directory, views } = this.#init
    const { heads, boundName } = meaningOf(state, directory, name)
    const view = heads[0] && boundName !== undefined ? views.find(heads[0].id, boundName) : undefined
    const bound = view?.ok ? view.value : undefined
    const entities = (): readonly EntityView[] => (bound === undefined ? this.#entitiesOf(heads) : [bound])
    return { services: heads.map((head) => this.#service(head)), bound, entities }
  }

  holderOf(label: string): Claimant | undefined {
    const { state } = this.#init
    return declaredHolderOf(state, label) ?? state.services.implied.holderOf(label)
  }

  declared({ name, developerId, offset, limit }: ServiceFilter): Omit<CatalogPage, 'counts'> {
    const wanted = name === undefined ? undefined : foldText(name)
    const found = this.#init.state.services
      .all()
      .filter((one) => (wanted ?? one.name) === one.name && (developerId ?? one.developerId) === one.developerId)
    return { services: found.slice(offset, offset + limit).map((head) => this.#service(head)), total: found.length }
  }

  find(text: string): Result<CatalogService> {
    const { state, directory } = this.#init
    const found = liveliest(state, meaningOf(state, directory, text).heads)
    const services = found.slice(0, CANDIDATES_MAX).map((head) => this.#service(head))
    const [first] = services
    if (first === undefined) return fail('service_not_found', `no service has the name ${quoteText(text)}`)
    if (found.length === 1) return ok(first)
    const candidates = services.map((one) => (one.developerHandle === undefined ? one.id : titleOf(one))).sort()
    return fail(
      'ambiguous',
      `${found.length} services have the name ${quoteText(text)}; use ${candidates.join(' or ')}`,
      {
        candidates,
      },
    )
  }

  entities(id: ServiceId): readonly EntityView[] {
    return this.#entitiesOf([headOf(this.#init.state, id)])
  }

  instances(id: ServiceId): readonly Instance[] {
    return this.#instancesOf(headOf(this.#init.state, id))
  }

  instanceOf(entity: EntityId): Instance | undefined {
    return instanceOf(this.#init.state, entity, this.#init.clock.wallMs())
  }

  health(id: ServiceId): ServiceHealth | undefined {
    const head = headOf(this.#init.state, id)
    return head && this.#healthOf(head)
  }

  async isContested(id: ServiceId): Promise<boolean> {
    const { state } = this.#init
    const head = headOf(state, id)
    if (head === undefined || head.developerId !== undefined || !isOpenToAll(state.policy)) return false
    const entities = this.entities(id)
    const addresses = new Set(routable(entities).map(({ record }) => addressOf(record)))
    if (addresses.size < 2) return false
    const claimed = new Map<EntityId, Map<string, EntityRecord[]>>()
    for (const { record } of entities) {
      const [watcher, address] = [state.services.watches.get(record.id)?.watcher, addressOf(record)]
      if (watcher === undefined || !addresses.has(address)) continue
      const known = claimed.get(watcher) ?? new Map<string, EntityRecord[]>()
      claimed.set(watcher, known.set(address, [...(known.get(address) ?? []), record]))
    }
    for (const known of claimed.values()) {
      if (known.size < addresses.size) continue
      const proofs = [...known.values()].map((records) => Promise.all(records.map((one) => this.#isVouched(one))))
      if ((await Promise.all(proofs)).every((valid) => valid.includes(true))) return false
    }
    return true
  }

  async list(query: CatalogQuery): Promise<CatalogPage> {
    const { heads, ...page } = await this.#ranking.page(query)
    return { ...page, services: heads.map((head) => this.#service(head)) }
  }

  watchers(): readonly WatcherView[] {
    const all = [...this.#init.state.services.watches.watchers].flatMap((id) => this.watcher(id) ?? [])
    return all.sort((a, b) => compareText(a.name, b.name) || compareText(a.entity.id, b.entity.id))
  }

  watcher(id: EntityId): WatcherView | undefined {
    const { state, views } = this.#init
    const { watches } = state.services
    const [held, view] = [state.entities.get(id), views.find(id)]
    if (held === undefined || !view.ok || !watches.watchers.has(id)) return undefined
    const isPresent = !isWatcherGone(state, id)
    const [services, unobserved] = [new Set<string>(), new Set<string>()]
    let stopped = 0
    for (const entry of watches.entriesOf(id)) {
      const head = headOfEntity(state, entry)
      const service = head?.kind === 'record' ? impliedIdOf(head) : head?.id
      if (service === undefined || services.size === services.add(service).size || isPresent) continue
      const isItsOwn = ({ health, entityIds }: Instance): boolean =>
        health.is === 'unknown' && entityIds.some((one) => watches.get(one)?.watcher === id)
      const instances = this.#instancesOf(head)
      if (instances.some(isItsOwn)) unobserved.add(service)
      else if (instances.every(({ health }) => health.is === 'stopped')) stopped++
    }
    const { name, profile } = view.value.record
    return {
      entity: view.value,
      name: profile.observedBy ?? name,
      isPresent,
      sinceMs: isPresent ? undefined : endMsOf(state, held),
      services: services.size,
      unobserved: unobserved.size,
      stopped,
    }
  }

  subscribe(listener: (id: EntityId) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  observe(effects: Effects): void {
    const { state } = this.#init
    if (state.isEdge()) return
    this.#announce(this.#changes.after(effects))
    if (!this.#ranking.isKept) return
    for (const record of effects.replaced) if (isImplied(record)) this.#ranking.touch(record)
    for (const { id, serviceId } of [...effects.transitions, ...effects.suspicions])
      this.#ranking.touch(serviceId === undefined ? headOfEntity(state, id) : state.services.get(serviceId))
    for (const { id, labels } of effects.transitions) {
      if (!isServiceId(id)) continue
      // The record of a removed service is gone, and its place follows from these members alone.
      this.#ranking.touch(state.services.get(id) ?? ({ kind: 'service', id, ...labels } as Claimant))
    }
  }

  /** Notes that the history of a declared service has changed. */
  onHistory(id: ServiceId): void {
    this.#ranking.touch(this.#init.state.services.get(id))
  }

  prepareList(): void {
    if (!this.#init.state.isEdge()) this.#ranking.prepare()
  }

  tick(): void {
    this.#announce(this.#changes.due())
  }

  #announce(ids: ReadonlySet<EntityId>): void {
    if (ids.size === 0) return
    this.#init.uptime.review(ids)
    for (const id of ids) {
      this.#ranking.touch(headOfEntity(this.#init.state, id))
      for (const listener of this.#listeners) listener(id)
    }
  }

  #service(head: Claimant): CatalogService {
    const { directory, services } = this.#init
    const { name, developerId } = head
    return {
      id: head.kind === 'service' ? head.id : impliedIdOf(head),
      name,
      developerId,
      developerHandle: developerId && directory.handleOf(developerId),
      declared: head.kind === 'service' ? services.view(head) : undefined,
    }
  }

  #entitiesOf(heads: readonly (Claimant | undefined)[]): readonly EntityView[] {
    const { state, views } = this.#init
    const ids = heads.flatMap((head) => [...memberIdsOf(state, head)])
    return ids.sort(compareText).flatMap((id) => {
      const view = views.find(id)
      return view.ok ? [view.value] : []
    })
  }

  #instancesOf(head: Claimant | undefined): readonly Instance[] {
    const { state, clock } = this.#init
    return instancesOf(state, memberIdsOf(state, head), clock.wallMs())
  }

  #healthOf(head: Claimant): ServiceHealth {
    const { uptime, clock } = this.#init
    const last = head.kind === 'service' ? uptime.lastOf(head.id) : undefined
    return serviceHealth(this.#instancesOf(head), { createdAtMs: head.registeredAtMs, last }, clock.wallMs())
  }

  /** Nodes of earlier releases admit any value as a proof, so it is verified where it matters (H7). */
  async #isVouched(record: EntityRecord): Promise<boolean> {
    const { state, signatures } = this.#init
    const proof = record.profile.watcherProof
    const watcher = proof && recordIn(state.entities.get(proof.entity_id)?.entry)
    if (proof === undefined || watcher === undefined) return false
    const isValid =
      this.#proofs.get(record) ?? signatures.verify(watcherProofCheck(proof, watcher.publicKey, record.publicKey))
    this.#proofs.set(record, isValid)
    return isValid
  }
}
