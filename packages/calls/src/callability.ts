/**
 * Derives whether a call could pass now (R13). Each node does that by itself, from the records and from the tunnels that it
 * knows, because a watcher whose token has ended can write nothing.
 */
import { type EntityView, isFallback, isRouted, type Principal, type Registry, routeRankOf } from '@rollcall/core'
import type { BlockedService, CallState, Obstacle } from '@rollcall/module'
import { callTunnelId, type DeveloperId, type EntityId, type EntityRecord } from '@rollcall/protocol'
import { noTunnel, notRunning, reported } from './obstacles.ts'
import type { OfferedService, Offers } from './offers.ts'
import { callDenial, isOffered } from './refusals.ts'
import type { Relay } from './relay/relay.ts'

const CALLABLE: CallState = { callable: true }

/** The id is a hash, and a list asks for thousands. */
const tunnels = new WeakMap<EntityRecord, EntityId>()

export const tunnelOf = ({ id, record }: EntityView): EntityId => {
  const tunnel =
    tunnels.get(record) ?? callTunnelId(record.profile.watcherProof?.entity_id ?? id, record.developerId as DeveloperId)
  tunnels.set(record, tunnel)
  return tunnel
}

export class Callability {
  readonly registry: Registry
  readonly #relay: Pick<Relay, 'has'>
  readonly #offers: Offers

  constructor(registry: Registry, relay: Pick<Relay, 'has'>, offers: Offers) {
    this.registry = registry
    this.#relay = relay
    this.#offers = offers
  }

  /** Takes an instance that is offered. */
  obstacleOf(entity: EntityView): Obstacle | undefined {
    if (!isRouted(entity)) return notRunning(entity)
    const { developerId, profile } = entity.record
    if (!this.#relay.has(tunnelOf(entity)))
      return isFallback(entity)
        ? notRunning(entity)
        : noTunnel(entity, this.registry.cluster.teams.get(developerId)?.name ?? 'TEAM')
    const reason = profile.callable?.obstacle
    return reason === undefined ? undefined : reported(entity, reason)
  }

  /** Takes the entities of one service. Returns undefined if none is offered. */
  stateOf(entities: readonly EntityView[]): CallState | undefined {
    // An instance that has stopped says nothing about the offer of those that have replaced it.
    const current = entities.some(isRouted) ? entities.filter(isRouted) : entities
    const offered = current.filter((entity) => isOffered(this.registry, entity))
    if (offered.length === 0) return undefined
    const fault = this.faultAmong(offered)
    return fault === undefined ? CALLABLE : { callable: false, ...fault.obstacle }
  }

  /** Returns undefined if a call could pass to one of these offered instances, and else the one that explains best why not. */
  faultAmong(
    entities: readonly EntityView[],
  ): { readonly entity: EntityView; readonly obstacle: Obstacle } | undefined {
    if (entities.some((entity) => this.obstacleOf(entity) === undefined)) return undefined
    const [entity] = entities.toSorted((one, other) => routeRankOf(one) - routeRankOf(other))
    const obstacle = entity && this.obstacleOf(entity)
    return entity && obstacle && { entity, obstacle }
  }

  blocked(): readonly BlockedService[] {
    return this.#offers.all().flatMap(({ service, entities }) => {
      const { entity, obstacle } = this.faultAmong(entities) ?? {}
      if (entity === undefined || obstacle === undefined || routeRankOf(entity) > 0) return []
      return { service, entities, obstacle, origin: obstacle.reason === 'no_tunnel' ? tunnelOf(entity) : service.id }
    })
  }

  /** Returns the services that this caller can use now, each with the instances to which its calls could pass. */
  usableBy(caller: Principal): readonly OfferedService[] {
    return this.#offers.all().flatMap(({ service, entities: all }) => {
      const entities = all.filter((entity) => this.passes(caller, entity, undefined))
      return entities.length === 0 ? [] : { service, entities }
    })
  }

  /** @param tool undefined asks for the use of the service at all. */
  passes(caller: Principal, entity: EntityView, tool: string | undefined): boolean {
    return callDenial(this.registry, caller, entity, tool) === undefined && this.obstacleOf(entity) === undefined
  }

  /** Returns true if some offered service has no instance that runs. */
  hasDown(): boolean {
    return this.#offers.all().some(({ entities }) => !entities.some(isRouted))
  }
}
