/**
 * An agent that is built with Zynd's SDKs lists itself, and its watcher lists it again to make it callable. Only a signature with the key
 * of the agent shows that both are one. An equal URL does not, and nor does its signed card, which everybody can fetch (R14).
 */
import { type Catalog, type EntityView, isRouted } from '@rollcall/core'
import {
  type EntityId,
  type EntityRecord,
  entityIdOf,
  parseKey,
  parseSignature,
  sameAgentText,
  type Verifier,
} from '@rollcall/protocol'
import type { OfferedService, OfferedServices } from './offered-services.ts'

export class SameAgents {
  readonly #offers: OfferedServices
  readonly #verifier: Verifier
  readonly #proven = new WeakMap<EntityRecord, readonly EntityId[]>()
  readonly #known = new WeakMap<readonly OfferedService[], Promise<ReadonlyMap<EntityId, EntityView>>>()

  constructor(offers: OfferedServices, verifier: Verifier) {
    this.#offers = offers
    this.#verifier = verifier
  }

  /** Returns the callable instances that run, by the id under which their agent lists itself. */
  standIns(): Promise<ReadonlyMap<EntityId, EntityView>> {
    const services = this.#offers.all()
    const known = this.#known.get(services) ?? this.#read(services)
    this.#known.set(services, known)
    return known
  }

  async #read(services: readonly OfferedService[]): Promise<ReadonlyMap<EntityId, EntityView>> {
    const standIns = new Map<EntityId, EntityView>()
    for (const entity of services.flatMap(({ entities }) => entities)) {
      if (entity.record.profile.callable?.same_as === undefined || !isRouted(entity)) continue
      const ids = this.#proven.get(entity.record) ?? (await this.#idsOf(entity))
      this.#proven.set(entity.record, ids)
      for (const id of ids) standIns.set(id, entity)
    }
    return standIns
  }

  async #idsOf({ id, record }: EntityView): Promise<readonly EntityId[]> {
    const proof = record.profile.callable?.same_as
    const [key, signature] = [parseKey(proof?.public_key ?? ''), parseSignature(proof?.signature ?? '')]
    const holds = key && signature && (await this.#verifier.verify(key, sameAgentText(id), signature))
    return holds ? [entityIdOf('agent', key), entityIdOf('service', key)] : []
  }
}

/** Shows an agent that is listed twice as its callable service, at the better of the two places. */
export const onceEach = <Hit extends { readonly entity: EntityView; readonly origin?: unknown }>(
  catalog: Catalog,
  hits: readonly Hit[],
  standIns: ReadonlyMap<EntityId, EntityView>,
  accepts: (entity: EntityView) => boolean,
): readonly Hit[] => {
  const serviceOf = ({ entity, origin }: Hit): string | undefined =>
    origin === undefined ? catalog.of(entity.id)?.id : undefined
  const shown = hits.map((hit) => {
    const entity = hit.origin === undefined ? standIns.get(hit.entity.id) : undefined
    if (entity === undefined || !accepts(entity)) return hit
    const standIn = { ...hit, entity }
    return hits.find((other) => serviceOf(other) === serviceOf(standIn)) ?? standIn
  })
  const isFirst = (hit: Hit, at: number): boolean =>
    serviceOf(hit) === undefined || shown.findIndex((other) => serviceOf(other) === serviceOf(hit)) === at
  return standIns.size === 0 ? hits : shown.filter(isFirst)
}
