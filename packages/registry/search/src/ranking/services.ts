/** Lets each service take one place in the results, however many of its instances match (F1f). */
import type { EntityId, ServiceId } from '@rollcall/protocol'
import { idOrder } from './id-order.ts'
import type { Ranking } from './ranking.ts'
import { placed } from './score.ts'
import { seniority, standingOf } from './standing.ts'

/** A matching instance. */
export interface Instance {
  readonly document: number
  /** Score before the standing counts. */
  readonly relevance: number
  readonly isActive: boolean
  readonly isSuspect: boolean
  readonly registeredAtMs: number
  readonly provider: number
}

/** Returns the time at which a service was created; undefined if it is unknown. */
export type CreatedMs = (service: ServiceId) => number | undefined

interface Group {
  best: Instance
  readonly documents: number[]
}

const healthOf = ({ isActive, isSuspect }: Instance): number => (isActive ? 2 - Number(isSuspect) : 0)

export class ServiceGroups {
  readonly #groups = new Map<ServiceId, Group>()
  readonly #idOf: (document: number) => EntityId

  constructor(idOf: (document: number) => EntityId) {
    this.#idOf = idOf
  }

  /** Each instance may be added once. The healthiest stands for its service; of those the most relevant, then the oldest. */
  add(service: ServiceId, instance: Instance): void {
    const group = this.#groups.get(service)
    if (group === undefined) {
      this.#groups.set(service, { best: instance, documents: [instance.document] })
      return
    }
    group.documents.push(instance.document)
    const { best } = group
    const lead =
      healthOf(instance) - healthOf(best) ||
      instance.relevance - best.relevance ||
      best.registeredAtMs - instance.registeredAtMs
    if (lead > 0 || (lead === 0 && this.#idOf(instance.document) < this.#idOf(best.document))) group.best = instance
  }

  /**
   * Offers the services with their own age and id, so that they keep their places while instances are replaced. `day`: of which
   * standings count; undefined for a search without words.
   */
  rank(to: Ranking, day: number | undefined, createdMs: CreatedMs | undefined): void {
    for (const [service, { best }] of this.#groups) {
      const sinceMs = createdMs?.(service) ?? best.registeredAtMs
      const score = best.relevance * (day === undefined ? 1 : standingOf(sinceMs, true, day))
      const second = day === undefined ? sinceMs : seniority(sinceMs)
      to.found += 1
      to.offer(placed(score, best.isSuspect), second, idOrder(service), best.document, best.provider)
    }
  }

  /** Returns the matching instances of a service, in no order. */
  instancesOf(service: ServiceId): EntityId[] {
    return this.#groups.get(service)?.documents.map(this.#idOf) ?? []
  }
}
