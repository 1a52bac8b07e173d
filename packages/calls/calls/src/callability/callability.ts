/**
 * Derives whether a call could pass now (R13). Each node does that by itself, from the records and from the tunnels that it
 * knows, because a watcher whose token has ended can write nothing.
 */
import {
  currentAmong,
  decide,
  decideByRules,
  decideService,
  fingerprintsOf,
  isOffered,
  isOnlyExposed,
  policyAt,
  type Refusal,
  refusalOfAll,
  refusedBecause,
  relayRefusalOfAll,
  rightsOf,
  serviceIn,
  toolOrUse,
  UNLIMITED,
} from '@rollcall/access'
import {
  type CatalogService,
  type EntityView,
  isFallback,
  isRouted,
  type Principal,
  type Registry,
  routeRankOf,
} from '@rollcall/core'
import type { BlockedService, CallState, Obstacle } from '@rollcall/module'
import { type EntityId, exposedPathOf, type Guard } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { askerOf } from '../sending/guards.ts'
import { offerOf, tunnelOf } from '../services/offer.ts'
import type { OfferedService, OfferedServices } from '../services/offered-services.ts'
import { usableTools } from '../services/refused-tools.ts'
import type { Tunnels } from '../tunnels/tunnels.ts'
import { guardDown, noLogin, noTunnel, notRunning, reported } from './obstacles.ts'

const CALLABLE: CallState = { callable: true }

/** Callers with different teams whose lists are kept. */
const RIGHTS_MAX = 256

/** What follows from the offered services and their tunnels. It is kept until one of them or a rule changes. */
interface Derived {
  readonly services: readonly OfferedService[]
  readonly tunnels: readonly EntityId[]
  /** A digit for each tunnel, and the version of the rules. */
  readonly open: string
  readonly usable: LruMap<string, readonly OfferedService[]>
  blocked?: readonly BlockedService[]
  hasDown?: boolean
}

export class Callability {
  readonly registry: Registry
  readonly #tunnels: Pick<Tunnels, 'has'>
  readonly #offers: OfferedServices
  readonly #loginLinkOf: (service: CatalogService) => string
  #derived: Derived | undefined

  constructor(
    registry: Registry,
    tunnels: Pick<Tunnels, 'has'>,
    offers: OfferedServices,
    loginLinkOf: (service: CatalogService) => string,
  ) {
    this.registry = registry
    this.#tunnels = tunnels
    this.#offers = offers
    this.#loginLinkOf = loginLinkOf
  }

  /** Takes an instance that is offered, or else exposed. */
  obstacleOf(entity: EntityView): Obstacle | undefined {
    const { registry } = this
    if (!isOffered(registry, entity)) return this.#ownObstacle(entity, relayRefusalOfAll(registry, entity))
    const refusal = refusalOfAll(registry, entity)
    // A guard is meant to take no calls, and that must not hide a fault which keeps the questions of nodes from it.
    const fault = refusal?.reason === 'only_for_nodes' ? this.#ownObstacle(entity, undefined) : undefined
    return fault ?? this.#ownObstacle(entity, refusal) ?? this.#guardObstacle(entity)
  }

  #guardObstacle(entity: EntityView): Obstacle | undefined {
    const { registry } = this
    if (registry.rules.size === 0) return undefined
    const canAsk = ({ guard }: Guard): boolean => {
      const service = serviceIn(registry, guard)
      const answers = (one: EntityView): boolean =>
        service !== undefined &&
        fingerprintsOf(one).has(guard.tool) &&
        decide(registry, askerOf(service), one, { kind: 'guard', name: guard.tool }).ok &&
        this.#ownObstacle(one, undefined) === undefined
      return service !== undefined && registry.catalog.entities(service.id).some(answers)
    }
    const down = policyAt(registry, entity).guards.find((rule) => !canAsk(rule))
    return down && guardDown(down)
  }

  #ownObstacle(entity: EntityView, refusal: Refusal | undefined): Obstacle | undefined {
    const ruled = refusal && { reason: refusal.reason, cause: refusal.message, remedy: refusal.remedy }
    if (ruled?.reason === 'disabled') return ruled
    if (!isRouted(entity)) return notRunning(entity)
    if (ruled !== undefined) return ruled
    if (!this.#tunnels.has(isOffered(this.registry, entity) ? tunnelOf(entity) : entity.id))
      return isFallback(entity)
        ? notRunning(entity)
        : noTunnel(entity, this.registry.cluster.teams.get(entity.record.developerId)?.name ?? 'TEAM')
    const { obstacle: reason, login } = offerOf(entity)?.callable ?? {}
    if (reason === undefined) return undefined
    const service = login && reason.startsWith('login_') && this.registry.catalog.of(entity.id)
    return service ? noLogin(entity, service, reason, this.#loginLinkOf(service)) : reported(entity, reason)
  }

  /** Takes the entities of one service. Returns undefined if none is offered. */
  stateOf(entities: readonly EntityView[], caller?: Principal): CallState | undefined {
    const current = currentAmong(entities)
    const offered = current.filter((entity) => isOffered(this.registry, entity))
    if (offered.length === 0) return undefined
    const state = this.#stateAmong(offered, caller)
    const login = offered.map((entity) => offerOf(entity)?.callable.login).find(Boolean)
    const tools = caller && state.allowed === true ? usableTools(this.registry, offered, caller) : undefined
    return {
      ...state,
      ...(offersDiffer(this.registry, current) && { warning: OFFERS_DIFFER }),
      ...(login && { login }),
      ...(tools && { tools }),
    }
  }

  /** Like `stateOf`, for requests through the relay. Returns undefined unless the service is only exposed. */
  relayStateOf(entities: readonly EntityView[], caller?: Principal): CallState | undefined {
    const current = currentAmong(entities)
    if (!isOnlyExposed(this.registry, current)) return undefined
    const exposed = current.filter(({ record }) => exposedPathOf(record) !== undefined)
    return this.#stateAmong(exposed, caller)
  }

  #stateAmong(entities: readonly EntityView[], caller: Principal | undefined): CallState {
    const fault = this.faultAmong(entities)
    const state: CallState = fault === undefined ? CALLABLE : { callable: false, ...fault.obstacle }
    if (caller === undefined) return state
    const { decision, instances } = decideService(this.registry, caller, entities, undefined)
    if (decision?.ok === false)
      return { ...state, allowed: false, refusal: { cause: refusedBecause(decision), remedy: decision.remedy } }
    // Together with `callable`, this promises a call, so both must hold at the same instance.
    const own = fault === undefined ? this.faultAmong(instances)?.obstacle : undefined
    if (own === undefined) return { ...state, allowed: true, ...(this.areFailing(instances) && { failing: true }) }
    const cause = `no call passes to the instances that allow you (${own.cause})`
    return { ...state, allowed: false, refusal: { cause, remedy: own.remedy } }
  }

  /** Returns undefined if a call could pass to one of these instances, and else the one that explains best why not. */
  faultAmong(
    entities: readonly EntityView[],
  ): { readonly entity: EntityView; readonly obstacle: Obstacle } | undefined {
    if (entities.some((entity) => this.obstacleOf(entity) === undefined)) return undefined
    const [entity] = entities.toSorted((one, other) => routeRankOf(one) - routeRankOf(other))
    const obstacle = entity && this.obstacleOf(entity)
    return entity && obstacle && { entity, obstacle }
  }

  /** Returns true if a call could pass to some of these instances, and all of those are failing. */
  areFailing(entities: readonly EntityView[]): boolean {
    const isOpen = (entity: EntityView): boolean => this.obstacleOf(entity) === undefined
    const failing = entities.filter(({ isFailing }) => isFailing)
    return failing.some(isOpen) && entities.every((entity) => entity.isFailing === true || !isOpen(entity))
  }

  blocked(): readonly BlockedService[] {
    const known = this.#current()
    known.blocked ??= known.services.flatMap(({ service, entities }) => {
      const { entity, obstacle } = this.faultAmong(entities) ?? {}
      if (entity === undefined || obstacle === undefined || routeRankOf(entity) > 0) return []
      return { service, entities, obstacle, origin: obstacle.reason === 'no_tunnel' ? tunnelOf(entity) : service.id }
    })
    return known.blocked
  }

  /**
   * Returns the services that this caller can use now, each with the instances to which its calls could pass. It is the same array
   * until that changes.
   */
  usableBy(caller: Principal): readonly OfferedService[] {
    const { services, usable } = this.#current()
    const passes = (entity: EntityView): boolean => this.passes(caller, entity, undefined)
    return usable.getOrCompute(rightsOf(caller), () =>
      services
        .map((one) => (one.entities.every(passes) ? one : { ...one, entities: one.entities.filter(passes) }))
        .filter(({ entities }) => entities.length > 0)
        .map((one) => this.#withPermitted(caller, one)),
    )
  }

  /** @param tool undefined asks for the use of the service at all. */
  passes(caller: Principal, entity: EntityView, tool: string | undefined): boolean {
    return decide(this.registry, caller, entity, toolOrUse(tool)).ok && this.obstacleOf(entity) === undefined
  }

  /** Returns true if some offered service has no instance that runs. */
  hasDown(): boolean {
    const known = this.#current()
    known.hasDown ??= known.services.some(({ entities }) => !entities.some(isRouted))
    return known.hasDown
  }

  lacksTunnels(): boolean {
    return this.#offers.all().some(({ entities }) => {
      const running = entities.filter(isRouted)
      return running.length > 0 && !running.some((entity) => this.#tunnels.has(tunnelOf(entity)))
    })
  }

  #withPermitted(caller: Principal, usable: OfferedService): OfferedService {
    const { registry } = this
    if (usable.entities.every((entity) => decideByRules(registry, caller, entity, undefined) === UNLIMITED))
      return usable
    const namesAt = (entity: EntityView): readonly string[] =>
      [...fingerprintsOf(entity).keys()].filter((name) => decide(registry, caller, entity, toolOrUse(name)).ok)
    return { ...usable, permitted: new Set(usable.entities.flatMap(namesAt)) }
  }

  #current(): Derived {
    const services = this.#offers.all()
    const before = this.#derived?.services === services ? this.#derived : undefined
    const tunnels = before?.tunnels ?? [...new Set(services.flatMap(({ entities }) => entities.map(tunnelOf)))]
    const open = `${tunnels.map((tunnel) => Number(this.#tunnels.has(tunnel))).join('')} ${this.registry.rules.version}`
    this.#derived = before?.open === open ? before : { services, tunnels, open, usable: new LruMap(RIGHTS_MAX) }
    return this.#derived
  }
}

const OFFERS_DIFFER =
  'its instances allow different callers or tools, and the most open one decides; `rollcall service allow` sets one rule for all'

const offersDiffer = (registry: Registry, entities: readonly EntityView[]): boolean => {
  const offered =
    entities.length < 2 ? [] : entities.filter((entity) => isRouted(entity) && isOffered(registry, entity))
  const terms = offered.map((entity) => {
    const { allow = [], tools } = offerOf(entity)?.callable ?? {}
    return JSON.stringify([allow.toSorted(), tools?.toSorted()])
  })
  return new Set(terms).size > 1 && offered.some((entity) => policyAt(registry, entity).allows === undefined)
}
