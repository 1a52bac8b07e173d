/** Finds the definitions that wait for an admin, and plans their approval (Q5). */
import {
  type Definition,
  definitionsOf,
  isOfOtherWatcher,
  needsApproval,
  ofKind,
  policyOf,
  scopeOf,
  titleOfScope,
} from '@rollcall/access'
import {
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
  ok,
  type Result,
  type RuleDraft,
  type RuleScope,
  type ServiceId,
  setRule,
  type Tool,
} from '@rollcall/protocol'
import type { Dispatcher } from '../sending/dispatch.ts'
import type { OfferedServices } from '../services/offered-services.ts'
import { deedsOfApproval } from './approval-deeds.ts'
import { keptApprovals } from './kept.ts'
import { askWatchers, NOTHING_REPORTED, type Reported, type ReportedSkill } from './reported.ts'

export interface Waiting extends Omit<Definition, 'kind'> {
  readonly kind: Definition['kind'] | 'skill'
  /** An instance that has it. */
  readonly entity: EntityView
  /** Present if only the session of a caller has it, and not the registry. */
  readonly own?: Tool
  readonly skill?: ReportedSkill
}

export interface WaitingService {
  readonly service: CatalogService
  readonly waiting: readonly Waiting[]
}

type Counts = Readonly<Record<'services' | 'tools' | 'skills', number>>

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
  waitingIn(service: CatalogService, { definitions }: Reported = NOTHING_REPORTED): readonly Waiting[] {
    const policy = policyOf(this.#registry, scopeOf(this.#registry, service))
    const known = new Set(this.#approvedIn(service))
    return this.#registry.catalog
      .entities(service.id)
      .filter((entity) => isRouted(entity) && !isOfOtherWatcher(this.#registry, policy, entity))
      .flatMap((entity) =>
        [...definitionsOf(entity), ...definitions.filter((one) => one.entity.id === entity.id)].flatMap((one) =>
          known.size < known.add(one.fingerprint).size ? { ...one, entity } : [],
        ),
      )
  }

  /**
   * Asks the watchers of one service, or of all, for the definitions that no record has.
   * @param withTexts also gets the files of skills. A watcher keeps those, so that it can show a difference later.
   */
  reported(caller: Principal, only: CatalogService | undefined, withTexts: boolean): Promise<Reported> {
    const entities = only ? this.#registry.catalog.entities(only.id) : this.#offers.all().flatMap((one) => one.entities)
    return askWatchers({ registry: this.#registry, dispatcher: this.#dispatcher, caller, withTexts }, entities)
  }

  /** Sorted by name. Fails while the search index is incomplete. */
  waiting(reported: Reported = NOTHING_REPORTED): Result<readonly WaitingService[]> {
    const services = needsApproval(this.#registry) ? this.#running() : ok([])
    if (!services.ok) return services
    const all = services.value.map((service) => ({ service, waiting: this.waitingIn(service, reported) }))
    const some = all.filter(({ waiting }) => waiting.length > 0)
    return ok(some.sort((one, other) => compareText(titleOf(one.service), titleOf(other.service))))
  }

  awaited(): ReturnType<CallsPort['awaitingApproval']> {
    if (!needsApproval(this.#registry)) return 'off'
    const all = this.waiting()
    const names = (waiting: readonly Waiting[]): string[] => [...new Set(waiting.map(({ kind, name }) => name || kind))]
    return all.ok ? all.value.map(({ service, waiting }) => ({ service, names: names(waiting) })) : 'unknown'
  }

  /**
   * Returns the changes that approve these definitions, and that drop the approvals of services which are gone.
   * @param earlier the definitions that the service has had, the latest first.
   */
  approve(
    service: CatalogService,
    added: readonly Waiting[],
    reported: Reported,
    earlier: readonly Definition[],
  ): readonly RuleDraft[] {
    return added.length === 0 ? [] : this.#withLeftOver([this.#draft(service, added, reported, earlier)])
  }

  /** Returns the changes that approve all that runs, and then require approval. */
  require({ definitions, unlisted }: Reported): Result<RulePlan & Counts> {
    const services = this.#running()
    if (!services.ok) return services
    // The rest was seen at some earlier time, so it may no longer run.
    const skills = definitions.filter(({ kind, entity }) => kind === 'skill' && !unlisted.has(entity.id))
    const reported = { definitions: skills, unlisted }
    const all = services.value.map((service) => ({ service, waiting: this.waitingIn(service, reported) }))
    const some = all.filter(({ waiting }) => waiting.length > 0)
    const drafts = some.map(({ service, waiting }) => this.#draft(service, waiting, reported, []))
    const { catalog } = this.#registry
    const toolsIn = ({ id }: CatalogService): number => {
      const running = catalog.entities(id).filter(isRouted).flatMap(definitionsOf)
      return new Set(running.flatMap(({ kind, name }) => (kind === 'tool' ? name : []))).size
    }
    return ok({
      drafts: [...this.#withLeftOver(drafts), setRule({ kind: 'approval' })],
      deeds: some.flatMap(({ service, waiting }) => deedsOfApproval(service, waiting)),
      services: services.value.length,
      tools: services.value.reduce((count, service) => count + toolsIn(service), 0),
      skills: new Set(skills.map(({ entity, name }) => `${catalog.of(entity.id)?.id} ${name}`)).size,
    })
  }

  #approvedIn(service: CatalogService): readonly string[] {
    return this.#registry.rules.get({ kind: 'approved', ...scopeOf(this.#registry, service) })?.fingerprints ?? []
  }

  /** Each stopped `rollcall run` leaves an instance, so of those only the one that ran last keeps its approvals. */
  #draft(
    service: CatalogService,
    added: readonly Waiting[],
    reported: Reported,
    earlier: readonly Definition[],
  ): RuleDraft {
    const scope = scopeOf(this.#registry, service)
    const ids = new Set([service, ...this.#servicesIn(scope)].map(({ id }) => id))
    const all = [...ids].flatMap((id) => this.#registry.catalog.entities(id))
    const running = all.filter(isRouted)
    const [last] = all.filter((one) => !isRouted(one)).sort((a, b) => (b.lastBeatMs ?? 0) - (a.lastBeatMs ?? 0))
    const kept = keptApprovals({
      approved: this.#approvedIn(service),
      added,
      running: [
        ...running.flatMap(definitionsOf),
        ...reported.definitions.filter(({ entity }) => running.some(({ id }) => id === entity.id)),
      ],
      stopped: last ? definitionsOf(last) : [],
      earlier,
      hasAllSkills: !running.some(({ id }) => reported.unlisted.has(id)),
    })
    const fingerprints = [...kept, ...added.map(({ fingerprint }) => fingerprint)]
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
