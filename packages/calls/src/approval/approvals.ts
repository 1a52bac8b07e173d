/** Finds the definitions that wait for an admin, and plans their approval (Q5). */
import {
  type Definition,
  definitionsOf,
  fingerprintsOf,
  isOfOtherWatcher,
  needsApproval,
  ofKind,
  policyOf,
  scopeOf,
  titleOfScope,
} from '@rollcall/access'
import {
  allows,
  type CatalogService,
  type EntityView,
  isRouted,
  type Principal,
  type Registry,
  type RulePlan,
  titleOf,
} from '@rollcall/core'
import type { CallsPort } from '@rollcall/module'
import {
  compareText,
  type EntityId,
  endRule,
  isJsonObject,
  isTool,
  meaningOfTool,
  ok,
  REFUSED_PATH,
  type Result,
  type RuleDraft,
  type RuleScope,
  type ServiceId,
  setRule,
  type Tool,
} from '@rollcall/protocol'
import { asksForLogin } from '../logins/links.ts'
import type { OfferedServices } from '../offered-services.ts'
import type { Dispatcher } from '../sending/dispatch.ts'
import { deedsOfApproval } from './approval-deeds.ts'

export interface Waiting extends Definition {
  /** An instance that has it. */
  readonly entity: EntityView
  /** Present if only the session of a caller has it, and not the registry. */
  readonly own?: Tool
}

export interface WaitingService {
  readonly service: CatalogService
  readonly waiting: readonly Waiting[]
}

const ASK_MS = 3_000

export class Approvals {
  readonly #registry: Registry
  readonly #offers: OfferedServices
  readonly #dispatcher: Dispatcher

  constructor(registry: Registry, offers: OfferedServices, dispatcher: Dispatcher) {
    this.#dispatcher = dispatcher
    this.#registry = registry
    this.#offers = offers
  }

  /** A copy at a watcher that gets no calls is shown to no model, so it asks for nothing. */
  waitingIn(service: CatalogService, refused: readonly Waiting[] = []): readonly Waiting[] {
    const policy = policyOf(this.#registry, scopeOf(this.#registry, service))
    const known = new Set(this.#approvedIn(service))
    return this.#registry.catalog
      .entities(service.id)
      .filter((entity) => isRouted(entity) && !isOfOtherWatcher(this.#registry, policy, entity))
      .flatMap((entity) =>
        [...definitionsOf(entity), ...refused.filter((one) => one.entity.id === entity.id)].flatMap((one) =>
          known.size < known.add(one.fingerprint).size ? { ...one, entity } : [],
        ),
      )
  }

  /** Asks the watchers of one service, or of all, what they have refused in sessions (Q5a). It can name people, so only admins get it. */
  async refusedIn(caller: Principal, only?: CatalogService): Promise<readonly Waiting[]> {
    if (!needsApproval(this.#registry) || !allows(caller, 'admin')) return []
    const ask = async (entity: EntityView): Promise<readonly Waiting[]> => {
      const told = await this.#dispatcher.askWatcher(entity, REFUSED_PATH, { caller: caller.subject }, ASK_MS)
      const tools = told.ok ? [told.value.tools].flat().filter(isJsonObject).filter(isTool) : []
      const { catalog } = this.#registry
      const instances = catalog.entities(catalog.of(entity.id)?.id as ServiceId)
      // Under approval, a node passes on no call of a name that the registry lacks.
      return tools
        .filter(({ name }) => instances.some((one) => fingerprintsOf(one).has(name)))
        .map((own) => ({ kind: 'tool', name: own.name, fingerprint: meaningOfTool(own), entity, own }))
    }
    const entities = only ? this.#registry.catalog.entities(only.id) : this.#offers.all().flatMap((one) => one.entities)
    const asked = entities.filter((one) => isRouted(one) && asksForLogin(one))
    return (await Promise.all(asked.map(ask))).flat()
  }

  /** Sorted by name. Fails while the search index is incomplete. */
  waiting(refused: readonly Waiting[] = []): Result<readonly WaitingService[]> {
    const services = needsApproval(this.#registry) ? this.#running() : ok([])
    if (!services.ok) return services
    const all = services.value.map((service) => ({ service, waiting: this.waitingIn(service, refused) }))
    const some = all.filter(({ waiting }) => waiting.length > 0)
    return ok(some.sort((one, other) => compareText(titleOf(one.service), titleOf(other.service))))
  }

  awaited(): ReturnType<CallsPort['awaitingApproval']> {
    if (!needsApproval(this.#registry)) return 'off'
    const all = this.waiting()
    const names = (waiting: readonly Waiting[]): string[] => [...new Set(waiting.map(({ kind, name }) => name || kind))]
    return all.ok ? all.value.map(({ service, waiting }) => ({ service, names: names(waiting) })) : 'unknown'
  }

  /** Returns the changes that approve these definitions, and that drop the approvals of services which are gone. */
  approve(service: CatalogService, definitions: readonly Waiting[], refused: readonly Waiting[]): readonly RuleDraft[] {
    return definitions.length === 0 ? [] : this.#withLeftOver([this.#draft(service, definitions, refused)])
  }

  /** Returns the changes that approve all that runs, and then require approval. */
  require(): Result<RulePlan & { readonly services: number; readonly tools: number }> {
    const services = this.#running()
    if (!services.ok) return services
    const drafts = services.value.flatMap((service) => {
      const waiting = this.waitingIn(service)
      return waiting.length === 0 ? [] : this.#draft(service, waiting)
    })
    const toolsIn = ({ id }: CatalogService): number => {
      const running = this.#registry.catalog.entities(id).filter(isRouted).flatMap(definitionsOf)
      return new Set(running.flatMap(({ kind, name }) => (kind === 'tool' ? name : []))).size
    }
    return ok({
      drafts: [...this.#withLeftOver(drafts), setRule({ kind: 'approval' })],
      deeds: services.value.flatMap((service) => deedsOfApproval(service, this.waitingIn(service))),
      services: services.value.length,
      tools: services.value.reduce((count, service) => count + toolsIn(service), 0),
    })
  }

  #approvedIn(service: CatalogService): readonly string[] {
    return this.#registry.rules.get({ kind: 'approved', ...scopeOf(this.#registry, service) })?.fingerprints ?? []
  }

  /**
   * Keeps an earlier approval while an instance that runs has that definition, as during a rollout. Each stopped `rollcall run`
   * leaves an instance, so of those only the one that ran last counts.
   */
  #draft(service: CatalogService, added: readonly Waiting[], refused: readonly Waiting[] = []): RuleDraft {
    const scope = scopeOf(this.#registry, service)
    const ids = new Set([service, ...this.#servicesIn(scope)].map(({ id }) => id))
    const all = [...ids].flatMap((id) => this.#registry.catalog.entities(id))
    const [last] = all.filter((one) => !isRouted(one)).sort((a, b) => (b.lastBeatMs ?? 0) - (a.lastBeatMs ?? 0))
    const present = new Set(
      [...all.filter(isRouted), ...(last ? [last] : [])].flatMap(definitionsOf).map(fingerprintIn),
    )
    for (const { fingerprint } of refused) present.add(fingerprint)
    // Approving what one caller sees must not drop what was approved for other callers.
    const keepsAll = added.every(({ own }) => own !== undefined)
    const fingerprints = [
      ...this.#approvedIn(service).filter((one) => keepsAll || present.has(one)),
      ...added.map(fingerprintIn),
    ]
    return setRule({ kind: 'approved', ...scope, fingerprints, serviceId: service.id })
  }

  /** A name can pass to a service with another id, as when its team creates it. The approvals stay with the name. */
  #servicesIn({ team, service }: RuleScope): readonly CatalogService[] {
    return team === '' ? [] : this.#registry.catalog.resolve({ handle: team, name: service }).services
  }

  #withLeftOver(drafts: readonly RuleDraft[]): readonly RuleDraft[] {
    const { rules, catalog } = this.#registry
    const written = new Set(drafts.map(titleOfScope))
    const gone = ofKind([...rules.all()], 'approved')
      .filter(({ serviceId }) => catalog.get(serviceId as ServiceId) === undefined)
      .filter((rule) => !written.has(titleOfScope(rule)) && this.#servicesIn(rule).length === 0)
    return [...drafts, ...gone.map(endRule)]
  }

  /** Returns the services that have definitions and an instance that runs. */
  #running(): Result<readonly CatalogService[]> {
    const { search, catalog } = this.#registry
    const found = search.tools({ text: '' })
    if (!found.ok) return found
    const lists = new Set(Array.from(found.value.matches, ({ entityIds }) => entityIds))
    const offered = this.#offers.all().flatMap(({ entities }) => entities.filter(isRouted).map(({ id }) => id))
    const ids = new Set<EntityId>([...[...lists].flat(), ...offered])
    const services = [...ids].flatMap((id) => catalog.of(id) ?? [])
    return ok([...new Map(services.map((service) => [service.id, service])).values()])
  }
}

const fingerprintIn = ({ fingerprint }: Definition): string => fingerprint
