/** Services and their instances, derived from the entries. */
import {
  compareText,
  type DeveloperId,
  type EntityId,
  type Entry,
  type ServiceId,
  type ServiceRecord,
} from '@rollcall/protocol'
import { TimeBuckets } from '../liveness/time-buckets.ts'
import { BareNames } from './bare-names.ts'
import { ImpliedServices } from './implied.ts'
import { WatchIndex } from './watch-index.ts'

const NONE: ReadonlySet<EntityId> = new Set()

export class ServiceIndex {
  readonly names: BareNames
  readonly implied: ImpliedServices = new ImpliedServices()
  readonly watches: WatchIndex = new WatchIndex()
  /** Instances by the time at which their key or their life may end (O3, O4). */
  readonly checks: TimeBuckets = new TimeBuckets()
  readonly #services = new Map<ServiceId, ServiceRecord>()
  readonly #instances = new Map<ServiceId, Set<EntityId>>()
  readonly #counts = new Map<DeveloperId, number>()
  #sorted: readonly ServiceRecord[] | undefined

  /** @param entries returns all entries that were added */
  constructor(entries: () => Iterable<{ readonly entry: Entry }>) {
    this.names = new BareNames(entries)
  }

  add(entry: Entry): void {
    this.names.add(entry)
    this.implied.add(entry)
    this.watches.add(entry)
    if (entry.kind === 'service') {
      this.#services.set(entry.id, entry)
      this.#changed(entry, 1)
    } else if (entry.kind === 'record' && entry.service !== undefined) {
      const { id } = entry.service
      this.#instances.set(id, (this.#instances.get(id) ?? new Set<EntityId>()).add(entry.id))
      this.checks.set(entry.id, 0)
    }
  }

  remove(entry: Entry): void {
    this.names.remove(entry)
    this.implied.remove(entry)
    this.watches.remove(entry)
    if (entry.kind === 'service') {
      this.#services.delete(entry.id)
      this.#changed(entry, -1)
    } else if (entry.kind === 'record' && entry.service !== undefined) {
      const instances = this.#instances.get(entry.service.id)
      instances?.delete(entry.id)
      if (instances?.size === 0) this.#instances.delete(entry.service.id)
      this.checks.delete(entry.id)
    }
  }

  get(id: ServiceId): ServiceRecord | undefined {
    return this.#services.get(id)
  }

  instances(id: ServiceId): ReadonlySet<EntityId> {
    return this.#instances.get(id) ?? NONE
  }

  /** Returns all services in ascending order of name, then of id. */
  all(): readonly ServiceRecord[] {
    this.#sorted ??= [...this.#services.values()].sort((a, b) => compareText(a.name, b.name) || compareText(a.id, b.id))
    return this.#sorted
  }

  countOf(developer: DeveloperId): number {
    return this.#counts.get(developer) ?? 0
  }

  #changed({ id, developerId }: ServiceRecord, change: 1 | -1): void {
    const count = this.countOf(developerId) + change
    if (count === 0) this.#counts.delete(developerId)
    else this.#counts.set(developerId, count)
    this.#sorted = undefined
    for (const instance of this.instances(id)) this.checks.set(instance, 0)
  }
}
