/**
 * A registry without the entities that a principal may not see. Every method is listed, so that a new one does not compile
 * until it is filtered here. The counts and digests of nodes describe all entities.
 */
import type { AuditLink, DeveloperView, EntityView, Registry, SearchAnswerHit, ServiceView } from '@rollcall/core'
import {
  type EntityId,
  fail,
  ok,
  parseEntityId,
  parseServiceId,
  type Result,
  type SearchRequest,
} from '@rollcall/protocol'

/** Items read at once. */
const PAGE = 100

interface Restriction {
  readonly all: Registry
  /** Returns true for the id of a hidden entity or service, and false for other ids and values. */
  readonly isHidden: (id: unknown) => boolean
}

export const restricted = (all: Registry, maySee: (id: EntityId) => boolean): Registry => {
  const isHidden = (text: unknown): boolean => {
    const id = typeof text === 'string' ? (parseEntityId(text) ?? parseServiceId(text)) : undefined
    return id !== undefined && !maySee(id)
  }
  const restriction = { all, isHidden }
  return {
    entities: entitiesOf(restriction),
    heartbeats: heartbeatsOf(restriction),
    developers: developersOf(restriction),
    names: namesOf(restriction),
    services: servicesOf(restriction),
    search: searchOf(restriction),
    cluster: clusterOf(restriction),
    audit: auditOf(restriction),
    events: eventsOf(restriction),
    history: historyOf(restriction),
    tools: toolsOf(restriction),
  }
}

/** The reason why an entity lacks its name can contain the id of the holder. */
const shown = ({ isHidden }: Pick<Restriction, 'isHidden'>, view: EntityView): EntityView =>
  isHidden(view.nameProblem?.details?.holder)
    ? { ...view, nameProblem: fail('conflict_duplicate_name', 'another entity holds this name') }
    : view

const unknown = (id: EntityId): Result<never> => fail('entity_not_found', `${id} is not registered`)

const ifVisible = async (
  restriction: Restriction,
  id: EntityId,
  call: () => Promise<Result<EntityView>>,
): Promise<Result<EntityView>> => {
  if (restriction.isHidden(id)) return unknown(id)
  return shownResult(restriction, await call())
}

const shownResult = (restriction: Restriction, view: Result<EntityView>): Result<EntityView> => {
  if (view.ok) return ok(shown(restriction, view.value))
  return restriction.isHidden(view.details?.holder) ? fail(view.code, 'another entity holds this name') : view
}

/** Yields the visible items of a list. `read` returns the page that follows an item. */
function* visible<T extends { readonly id: EntityId }>(
  { isHidden }: Restriction,
  read: (last: T | undefined) => readonly T[],
): Generator<T> {
  for (let page = read(undefined); ; page = read(page.at(-1))) {
    for (const item of page) if (!isHidden(item.id)) yield item
    if (page.length < PAGE) return
  }
}

const slice = <T>(items: Iterable<T>, offset: number, limit: number): T[] => {
  const taken: T[] = []
  let skipped = 0
  for (const item of items) {
    if (taken.length >= limit) break
    if (skipped++ >= offset) taken.push(item)
  }
  return taken
}

const entitiesOf = (restriction: Restriction): Registry['entities'] => {
  const { entities } = restriction.all
  return {
    // The request is signed with the key of the entity, so its sender may see the entity.
    register: async (operation, context) => shownResult(restriction, await entities.register(operation, context)),
    update: (id, operation, context) => ifVisible(restriction, id, () => entities.update(id, operation, context)),
    deregister: async (id, operation, context) =>
      restriction.isHidden(id) ? unknown(id) : entities.deregister(id, operation, context),
    get: (id, consistency) => ifVisible(restriction, id, () => entities.get(id, consistency)),
    locate: (id) => ifVisible(restriction, id, () => entities.locate(id)),
    list: (filter) => {
      const matches = () =>
        visible<EntityView>(
          restriction,
          (last) => entities.list({ ...filter, after: last?.id ?? filter.after, limit: PAGE, offset: 0 }).entities,
        )
      return {
        entities: slice(matches(), filter.offset, filter.limit).map((view) => shown(restriction, view)),
        // Reads all matches, so only callers that use it pay for it.
        get total() {
          let total = 0
          for (const _ of matches()) total++
          return total
        },
      }
    },
    tombstones: ({ after, limit }) => {
      const read = (last?: { readonly id: EntityId }) => entities.tombstones({ after: last?.id ?? after, limit: PAGE })
      return slice(visible(restriction, read), 0, limit)
    },
  }
}

const heartbeatsOf = ({ all: { heartbeats }, isHidden }: Restriction): Registry['heartbeats'] => ({
  // The answer and its count must be those for an unknown entity.
  receive: (id, beat, source) => heartbeats.receive(isHidden(id) ? NOBODY : id, beat, source),
  openSession: (session) =>
    heartbeats.openSession({ ...session, entities: session.entities.filter((id) => !isHidden(id)) }),
})

/** No known key has this id. */
const NOBODY = `zns:${'0'.repeat(32)}` as EntityId

const withVisibleCount = (restriction: Restriction, developer: DeveloperView): DeveloperView => ({
  ...developer,
  entities: entitiesOf(restriction).list({ developerId: developer.id, limit: 0, offset: 0 }).total,
})

const developersOf = (restriction: Restriction): Registry['developers'] => {
  const { developers } = restriction.all
  const counted = (found: Result<DeveloperView>): Result<DeveloperView> => {
    if (!found.ok) return found
    const developer = withVisibleCount(restriction, found.value)
    if (developer.record !== undefined || developer.entities > 0) return ok(developer)
    return fail('developer_not_found', `${developer.id} is not registered, and no live entity has a proof signed by it`)
  }
  return {
    apply: async (id, operation, context) => counted(await developers.apply(id, operation, context)),
    deregister: (id, operation, context) => developers.deregister(id, operation, context),
    get: async (id) => counted(await developers.get(id)),
    isSignedBy: (id, message, signature) => developers.isSignedBy(id, message, signature),
  }
}

const namesOf = (restriction: Restriction): Registry['names'] => {
  const { names } = restriction.all
  return {
    apply: (id, operation, context) => ifVisible(restriction, id, () => names.apply(id, operation, context)),
    holderOf: (handle) => {
      const holder = names.holderOf(handle)
      return holder && withVisibleCount(restriction, holder)
    },
    resolve: (name) => {
      const view = names.resolve(name)
      return restriction.isHidden(view?.id) ? undefined : view
    },
    under: (developer, { after, offset, limit }) => {
      let pages = 0
      const read = () => names.under(developer, { after, offset: PAGE * pages++, limit: PAGE })
      return slice(visible(restriction, read), offset, limit)
    },
  }
}

const servicesOf = ({ all: { services }, isHidden }: Restriction): Registry['services'] => {
  const masked = (view: ServiceView): ServiceView => (isHidden(view.rival?.id) ? { ...view, rival: undefined } : view)
  const ifShown = (view: ServiceView | undefined) =>
    view === undefined || isHidden(view.id) ? undefined : masked(view)
  const maskedResult = (view: Result<ServiceView>): Result<ServiceView> => (view.ok ? ok(masked(view.value)) : view)
  return {
    // The owner signed these requests, and may see its service.
    apply: async (operation, context) => maskedResult(await services.apply(operation, context)),
    remove: (operation, context) => services.remove(operation, context),
    get: (id) => ifShown(services.get(id)),
    locate: async (id) =>
      isHidden(id)
        ? fail('service_not_found', `the service ${id} does not exist`)
        : maskedResult(await services.locate(id)),
    find: (name) => ifShown(services.find(name)),
    list: ({ offset, limit, ...filter }) => {
      const all = services.list({ ...filter, offset: 0, limit: Number.MAX_SAFE_INTEGER }).services
      const found = all.flatMap((view) => ifShown(view) ?? [])
      return { services: found.slice(offset, offset + limit), total: found.length }
    },
    instances: (id) => (isHidden(id) ? [] : services.instances(id).filter((instance) => !isHidden(instance.id))),
  }
}

const searchOf = ({ all: { search }, isHidden }: Restriction): Registry['search'] => {
  /** Reads all matches, because the index counts hidden ones too. */
  const matches = async (request: SearchRequest): Promise<Result<{ hits: SearchAnswerHit[]; asOfMs: number }>> => {
    const hits: SearchAnswerHit[] = []
    for (let page = { ...request, limit: PAGE, offset: 0 }; ; ) {
      const found = await search.query(page)
      if (!found.ok) return found
      const { nextCursor, asOfMs } = found.value
      hits.push(...found.value.hits.filter(({ entity }) => !isHidden(entity.id)))
      if (nextCursor === undefined) return ok({ hits, asOfMs })
      page = { ...page, cursor: nextCursor }
    }
  }
  return {
    filter: () => fail('forbidden', 'the bloom filter covers entities that you may not see'),
    async query(request) {
      const { cursor, ...fromStart } = request
      const rest = await matches(request)
      if (!rest.ok) return rest
      const whole = cursor === undefined ? rest : await matches(fromStart)
      if (!whole.ok) return whole
      const end = request.offset + request.limit
      const hits = rest.value.hits.slice(request.offset, end)
      const totalFound = whole.value.hits.length
      const isEmpty = totalFound === 0 && request.status === 'active' && cursor === undefined && request.offset === 0
      const inactive = isEmpty ? await matches({ ...request, status: 'inactive' }) : undefined
      return ok({
        hits: hits.map((hit) => ({ ...hit, entity: shown({ isHidden }, hit.entity) })),
        totalFound,
        ...(inactive?.ok === true ? { inactiveFound: inactive.value.hits.length } : {}),
        nextCursor: rest.value.hits.length > end ? hits.at(-1)?.cursor?.() : undefined,
        asOfMs: rest.value.asOfMs,
      })
    },
  }
}

const clusterOf = ({ all: { cluster }, isHidden }: Restriction): Registry['cluster'] => ({
  nodeId: cluster.nodeId,
  self: () => cluster.self(),
  view: () => cluster.view(),
  readiness: (use) => cluster.readiness(use),
  urls: () => cluster.urls(),
  decide: (decision) => cluster.decide(decision),
  tokens: cluster.tokens,
  isClusterKey: (publicKey) => cluster.isClusterKey(publicKey),
  isMember: (node) => cluster.isMember(node),
  forget: (node) => cluster.forget(node),
  bans: () => cluster.bans().filter(({ subject }) => !isHidden(subject)),
  compare: async () => {
    const comparison = await cluster.compare()
    return { ...comparison, differences: comparison.differences.filter(({ id }) => !isHidden(id)) }
  },
})

const auditOf = ({ all: { audit }, isHidden }: Restriction): Registry['audit'] => ({
  verify: () => audit.verify(),
  async links({ after, limit }) {
    const links: AuditLink[] = []
    for (let last: number | undefined = after; last !== undefined && links.length < limit; ) {
      const page: readonly AuditLink[] = await audit.links({ after: last, limit: PAGE })
      links.push(...page.filter(({ fact }) => !isHidden(fact.subject)))
      last = page.length < PAGE ? undefined : page.at(-1)?.number
    }
    return links.slice(0, limit)
  },
})

const eventsOf = ({ all: { events }, isHidden }: Restriction): Registry['events'] => ({
  get cursor() {
    return events.cursor
  },
  subscribe: (options) =>
    events.subscribe({
      ...options,
      listener: (event) => {
        if (isHidden(event.entityId) || isHidden(event.serviceId)) return
        const { holder, ...withoutHolder } = event
        options.listener(isHidden(holder) ? withoutHolder : event)
      },
    }),
})

const toolsOf = ({ all: { tools }, isHidden }: Restriction): Registry['tools'] => ({
  versions: (id) => (isHidden(id) ? [] : tools.versions(id)),
  read: async (id, hash) => (isHidden(id) ? undefined : tools.read(id, hash)),
  removedServers: () => tools.removedServers().filter(({ id }) => !isHidden(id)),
})

const historyOf = ({ all: { history }, isHidden }: Restriction): Registry['history'] => ({
  find: (filter) => {
    const found = history.find({ ...filter, limit: Number.MAX_SAFE_INTEGER })
    const transitions = found.transitions.filter(({ id }) => !isHidden(id))
    const omitted = transitions[filter.limit]
    return {
      transitions: transitions.slice(0, filter.limit),
      completeSinceMs: Math.max(found.completeSinceMs, omitted === undefined ? 0 : omitted.atMs + 1),
    }
  },
  periods: async (id, sinceMs) => (isHidden(id) ? undefined : history.periods(id, sinceMs)),
  summary: (id) => (isHidden(id) ? undefined : history.summary(id)),
})
