import { Readable } from 'node:stream'
import { AnyObject } from '@rollcall/answers'
import {
  field,
  inOpenQuery,
  inPath,
  jsonAnswer,
  jsonText,
  pagesOf,
  payForList,
  type Values,
  warn,
} from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import { isSelected, ok, type Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { ALL_INSTANCES, ALL_SERVICES, type ServiceCatalog } from '../instances/catalog.ts'
import { catalogEntry, checkEntry, healthEntry, type Shown } from '../instances/consul-entry.ts'
import type { InstanceIndex } from '../instances/instance-index.ts'
import { SELECTION, selectorIn, selectsAll } from '../selection.ts'
import type { BlockingQueries } from './blocking-queries.ts'
import { type Filter, SELECTORS } from './filter.ts'
import { type Accepts, allInstances, instancesOf, nodesOf, servicesOf } from './listing.ts'
import { COMMON, filterOf, NOT_APPLIED, PASSING, serviceAskedFor } from './query.ts'

const INSTANCE_ROUTES = [
  {
    id: 'listConsulInstances',
    endpoint: 'GET /v1/health/service/:service',
    summary: 'List the instances of a service with their status, as Consul does',
    entryOf: healthEntry,
    selectors: SELECTORS.health,
    hasState: true,
  },
  {
    id: 'listConsulCatalog',
    endpoint: 'GET /v1/catalog/service/:service',
    summary: 'List the passing instances of a service, as Consul does',
    entryOf: catalogEntry,
    selectors: SELECTORS.catalog,
    hasState: false,
  },
  {
    id: 'listConsulChecks',
    endpoint: 'GET /v1/health/checks/:service',
    summary: 'List the checks of a service, as Consul does',
    entryOf: checkEntry,
    selectors: SELECTORS.check,
    hasState: true,
  },
] as const

const RULES = {
  access: 'everyone',
  cost: 'read',
  served: 'forwarded',
  needsReady: true,
  endless: { with: 'index' },
} as const

const STATE = field.choice({ any: undefined, passing: 'passing', warning: 'warning', critical: 'critical' })

const listDocs = (summary: string) => ({ summary, tag: 'search', responses: { 200: Type.Array(AnyObject) } }) as const

interface Listing {
  /** Name of the service whose changes end a wait. */
  readonly watched: (catalog: ServiceCatalog) => string
  readonly brackets: '[]' | '{}'
  /** Yields the texts of the members. */
  readonly members: (catalog: ServiceCatalog, watched: string) => AsyncIterable<readonly string[]>
}

export const consulRoutes = (instanceIndex: InstanceIndex, queries: BlockingQueries): readonly Route[] => {
  /** Sends a list, after a change if the client waits for one. */
  const answer = async (
    { context, request, reply, query }: Call<unknown, Values<typeof COMMON>>,
    { watched, brackets, members }: Listing,
  ): Promise<Result<unknown>> => {
    const catalog = await instanceIndex.catalog()
    const service = watched(catalog)
    const { callerAddress: address } = request
    const paid = payForList(context, address, catalog.sizeOf(service))
    if (!paid.ok) return paid
    const { index, wait: waitMs } = query
    if (index > 0) {
      const rejection = await queries.wait({ catalog, service, index, waitMs, address, response: reply.raw })
      if (rejection !== undefined) return rejection
      if (reply.raw.closed) {
        reply.hijack()
        return ok(undefined)
      }
    }
    const current = watched(catalog)
    reply.header('x-consul-index', catalog.indexOf(current))
    reply.header('x-consul-knownleader', 'true')
    reply.header('x-consul-lastcontact', '0')
    warn(
      reply,
      NOT_APPLIED.filter((name) => query[name]).map((name) => `${name} was ignored`),
    )
    if (query['node-meta'].length > 0) return jsonAnswer(reply, brackets, 'application/json')
    const text = jsonText(brackets, members(catalog, current), (texts) => texts)
    return jsonAnswer(reply, Readable.from(text), 'application/json')
  }
  const services = route({
    id: 'listConsulServices',
    endpoint: 'GET /v1/catalog/services',
    ...RULES,
    query: inOpenQuery({ ...COMMON, ...SELECTION, filter: filterOf(SELECTORS.catalog) }),
    docs: {
      summary: 'List the names and tags of active services, as Consul does',
      tag: 'search',
      responses: { 200: Type.Record(Type.String(), Type.Array(Type.String())) },
    },
    handler: (call) => {
      const { context, query } = call
      const isAll = query.filter === undefined && selectsAll(selectorIn(query))
      const accepts = isAll ? undefined : acceptsOf(query, (shown) => catalogEntry(shown, context.ports.cards))
      const watched = (): string => (isAll ? ALL_SERVICES : ALL_INSTANCES)
      return answer(call, { watched, brackets: '{}', members: (catalog) => servicesOf(catalog, accepts) })
    },
  })
  const instances = INSTANCE_ROUTES.map(({ id, endpoint, summary, entryOf, selectors, hasState }) =>
    route({
      id,
      endpoint,
      ...RULES,
      params: inPath({ service: field.segment() }),
      query: inOpenQuery({ ...COMMON, ...SELECTION, passing: PASSING, filter: filterOf(selectors) }),
      docs: listDocs(summary),
      handler: (call) => {
        const { context, params, query } = call
        const entry = (shown: Shown): object => entryOf(shown, context.ports.cards)
        const isWanted = acceptsOf(query, entry)
        const accepts: Accepts = (shown) =>
          (shown.state === 'passing' || (hasState && !query.passing)) && isWanted(shown)
        return answer(call, {
          watched: (catalog) => serviceAskedFor(params.service, catalog),
          brackets: '[]',
          async *members(catalog, name) {
            for await (const page of pagesOf(await instancesOf(catalog.find(name), name, accepts)))
              yield textsOf(page.map(entry), undefined)
          },
        })
      },
    }),
  )
  const checks = route({
    id: 'listConsulChecksInState',
    endpoint: 'GET /v1/health/state/:state',
    ...RULES,
    params: inPath({ state: { ...STATE, schema: Type.String({ enum: ['any', 'passing', 'warning', 'critical'] }) } }),
    query: inOpenQuery({ ...COMMON, filter: filterOf(SELECTORS.check) }),
    docs: listDocs('List the checks in a state, as Consul does'),
    handler: (call) =>
      answer(call, {
        watched: () => ALL_INSTANCES,
        brackets: '[]',
        async *members(catalog) {
          const { context, params, query } = call
          for await (const page of allInstances(catalog)) {
            const found = page.filter(({ state }) => state === (params.state ?? state))
            yield textsOf(
              found.map((shown) => checkEntry(shown, context.ports.cards)),
              query.filter,
            )
          }
        },
      }),
  })
  const nodes = route({
    id: 'listConsulNodes',
    endpoint: 'GET /v1/catalog/nodes',
    ...RULES,
    query: inOpenQuery({ ...COMMON, filter: filterOf(SELECTORS.node) }),
    docs: listDocs('List the hosts of all instances, as Consul does for its nodes'),
    handler: (call) =>
      answer(call, {
        watched: () => ALL_INSTANCES,
        brackets: '[]',
        async *members(catalog) {
          for await (const page of nodesOf(catalog)) yield textsOf(page, call.query.filter)
        },
      }),
  })
  return [services, ...instances, checks, nodes]
}

const acceptsOf = (
  query: Values<typeof SELECTION> & { readonly filter: Filter | undefined },
  entryOf: (shown: Shown) => object,
): Accepts => {
  const selector = selectorIn(query)
  return (shown) => {
    const { version, labels, tags, category } = shown.entity.record.profile
    // Consul's clients see the category as a tag.
    const selectable = { version, labels, tags: [...tags, category] }
    return isSelected(selectable, selector) && (query.filter?.(entryOf(shown)) ?? true)
  }
}

const textsOf = (entries: readonly object[], filter: Filter | undefined): readonly string[] =>
  entries.filter((entry) => filter?.(entry) ?? true).map((entry) => JSON.stringify(entry))
