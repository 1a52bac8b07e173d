/**
 * `GET /v1/discovery/prometheus`: active entities as targets of Prometheus (`http_sd_configs`).
 *
 * Prometheus replaces its targets by each response. A node that is not ready returns 503, and Prometheus keeps them.
 */

import { Readable } from 'node:stream'
import { type EntityView, isFallback, onePerInstance } from '@rollcall/core'
import {
  countOf,
  filtersInQuery,
  jsonAnswer,
  jsonText,
  LIST_FILTERS,
  listFilterOf,
  liveEntities,
  pagesOf,
  payForList,
  withoutEmpty,
} from '@rollcall/http'
import { type HeldCards, protocolOf, type Route, route } from '@rollcall/module'
import { formatHostPort, isSelected, parseJsonObject, type Selector } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { endpointOf } from './instances/address.ts'
import { SELECTION, selectorIn } from './selection.ts'

const GroupSchema = Type.Object({
  targets: Type.Array(Type.String()),
  labels: Type.Record(Type.String(), Type.String()),
})

export const prometheusRoutes: readonly Route[] = [
  route({
    id: 'listPrometheusTargets',
    endpoint: 'GET /v1/discovery/prometheus',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    query: filtersInQuery({ ...LIST_FILTERS, ...SELECTION }),
    docs: {
      summary: 'List active entities as Prometheus targets',
      tag: 'search',
      responses: { 200: Type.Array(GroupSchema) },
    },
    handler: ({ context, request, reply, query }) => {
      const paid = payForList(context, request.callerAddress, countOf(context.registry))
      if (!paid.ok) return paid
      const pages = selected(liveEntities(context.registry, listFilterOf(query)), selectorIn(query))
      const text = jsonText('[]', pages, (entities) =>
        entities.flatMap((entity) => targetOf(entity, context.ports.cards) ?? []).map((group) => JSON.stringify(group)),
      )
      // Prometheus accepts only this spelling.
      return jsonAnswer(reply, Readable.from(text), 'application/json; charset=utf-8')
    },
  }),
]

type Pages = AsyncIterable<readonly EntityView[]>

/** Yields the entities of several watchers last, because those of one instance are on different pages. */
async function* selected(pages: Pages, selector: Selector): Pages {
  const observed: EntityView[] = []
  for await (const page of pages) {
    const found = page.filter(({ record }) => isSelected(record.profile, selector))
    observed.push(...found.filter(({ coObservers }) => coObservers !== undefined))
    yield found.filter(({ coObservers }) => coObservers === undefined)
  }
  yield* pagesOf(onePerInstance(observed))
}

/** Returns the target for an entity, or undefined if it has no HTTP address. */
const targetOf = (entity: EntityView, cards: HeldCards) => {
  const url = endpointOf(entity)
  if (url === undefined) return undefined
  const { profile } = entity.record
  const summary = profile.capabilitySummary === undefined ? undefined : parseJsonObject(profile.capabilitySummary)
  const path = summary?.metrics_path
  return {
    targets: [formatHostPort(url)],
    labels: {
      __scheme__: url.scheme,
      ...(typeof path === 'string' ? { __metrics_path__: path } : {}),
      __meta_rollcall_entity_id: entity.id,
      __meta_rollcall_name: profile.name,
      __meta_rollcall_category: profile.category,
      __meta_rollcall_protocol: protocolOf(entity, cards),
      // Separators at both ends let a regular expression match a whole tag, as with other discovery services.
      __meta_rollcall_tags: profile.tags.length === 0 ? '' : `,${profile.tags.join(',')},`,
      // Prometheus treats a missing label as empty.
      ...withoutEmpty({
        __meta_rollcall_suspect: isFallback(entity) ? 'true' : '',
        __meta_rollcall_version: profile.version,
        __meta_rollcall_service: entity.record.service?.name,
        __meta_rollcall_developer_handle: entity.developerHandle,
      }),
      ...Object.fromEntries(Object.entries(profile.labels ?? {}).map(labelOf)),
    },
  }
}

/** Prometheus rejects the whole list for one invalid name. */
const labelOf = ([key, value]: readonly [string, string]): readonly [string, string] => [
  `__meta_rollcall_label_${key.replace(/\W/g, '_')}`,
  value,
]
