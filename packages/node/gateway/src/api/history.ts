/** `/v1/history`: recent transitions, and the uptime of one entity or service. */

import { HistorySchema, UptimeSchema } from '@rollcall/answers'
import { type EntityView, HISTORY_MS, type Transition } from '@rollcall/core'
import {
  commaSeparated,
  type Field,
  field,
  filtersInQuery,
  inPath,
  inQuery,
  invalidField,
  isoTime,
  nextIteration,
  PAGE,
  withoutEmpty,
} from '@rollcall/http'
import {
  fail,
  LIMITS,
  ok,
  parseDuration,
  parseEntityId,
  parseServiceId,
  quoteText,
  type Result,
} from '@rollcall/protocol'
import { type Route, route } from '../route.ts'
import { uptimeJson } from '../views/uptime-view.ts'

const LIMIT_DEFAULT = 100
const LIMIT_MAX = 1_000
const IDS_MAX = 100
const LIST_CHARS_MAX = 8_192

const valueSet = (description: string): Field<ReadonlySet<string> | undefined> =>
  field.convert(field.text(LIST_CHARS_MAX, { description }), (text, name) => {
    const values = commaSeparated(text)
    if (values.length > IDS_MAX) return invalidField(name, `at most ${IDS_MAX} values, got ${values.length}`)
    return ok(values.length === 0 ? undefined : new Set(values))
  })

const SINCE_MS = field.convert(field.text(LIMITS.nameCharsMax, { format: 'date-time' }), (text, name) => {
  const sinceMs = text === '' ? 0 : Date.parse(text)
  return Number.isNaN(sinceMs) ? invalidField(name, 'an RFC 3339 time') : ok(sinceMs)
})

/** Reads a duration or a time as a function of the current time. */
const START = field.convert(
  field.text(LIMITS.nameCharsMax, {
    description: 'A duration such as 24h, or an RFC 3339 time. Default and maximum: 30d.',
  }),
  (text, name): Result<(nowMs: number) => number> => {
    const duration = text === '' ? ok(HISTORY_MS) : parseDuration(text)
    if (duration.ok) return ok((nowMs) => nowMs - duration.value)
    // A plus sign that was not escaped arrives as a space.
    const timeMs = /^\d{4}-\d\d-\d\d(?:$|T)/i.test(text) ? Date.parse(text.replace(' ', '+')) : Number.NaN
    if (!Number.isNaN(timeMs)) return ok(() => timeMs)
    return invalidField(name, `a duration such as 24h or 30d, or an RFC 3339 time, got ${quoteText(text)}`)
  },
)

/** After a restart, only the latest goodbye of an entity is known with its reason. */
const goodbyeReasonOf = (transition: Transition, entity: Result<EntityView> | undefined): string | undefined => {
  if (transition.goodbyeReason !== undefined || transition.reason !== 'goodbye') return transition.goodbyeReason
  const isLatest = entity?.ok === true && entity.value.lastBeatMs === transition.changedAtMs
  return isLatest && entity.value.inactiveReason !== 'goodbye' ? entity.value.inactiveReason : undefined
}

export const historyRoutes: readonly Route[] = [
  route({
    id: 'listPastEvents',
    endpoint: 'GET /v1/history',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    query: inQuery({
      entity_id: valueSet(`Up to ${IDS_MAX} ids, separated by commas.`),
      type: valueSet('Transition types, separated by commas.'),
      since: SINCE_MS,
      limit: field.limit(LIMIT_DEFAULT, LIMIT_MAX),
    }),
    docs: {
      summary: 'Recent transitions of entities, newest first',
      description:
        'Covers up to 24 hours and 50,000 transitions. Transitions may be missing before `complete_since`, for example if more than `limit` match, and while the node did not run.',
      tag: 'events',
      responses: { 200: HistorySchema },
    },
    handler: async ({ context, query: { entity_id: ids, type: kinds, since: sinceMs, limit } }) => {
      const filter = { ...withoutEmpty({ ids, kinds }), sinceMs, limit }
      const { transitions, completeSinceMs } = await context.registry.history.find(filter)
      const entities: Result<EntityView>[] = []
      for (const { id } of transitions) {
        entities.push(await context.registry.entities.get(id, 'local'))
        if (entities.length % PAGE === 0) await nextIteration()
      }
      return ok({
        complete_since: isoTime(completeSinceMs),
        transitions: transitions.map((transition, i) => {
          const entity = entities[i]
          return {
            at: isoTime(transition.atMs),
            type: transition.kind,
            entity_id: transition.id,
            name: entity?.ok === true ? entity.value.record.name : transition.name,
            status: entity?.ok === true ? entity.value.status : null,
            from: transition.from,
            to: transition.to,
            reason: transition.reason,
            ...(entity?.ok === true ? withoutEmpty({ service_id: entity.value.record.service?.id }) : {}),
            ...withoutEmpty({ goodbye_reason: goodbyeReasonOf(transition, entity) }),
            home_node: transition.homeNode ?? null,
            last_heartbeat: isoTime(transition.changedAtMs),
          }
        }),
      })
    },
  }),
  route({
    id: 'getUptime',
    endpoint: 'GET /v1/history/:id',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    params: inPath({ id: field.segment({ description: 'Id of an entity or of a service.' }) }),
    query: filtersInQuery({ since: START }),
    docs: {
      summary: 'When an entity or a service was up, for up to 30 days',
      description:
        'Each node answers with what it saw. Time in which it knew nothing counts neither as up nor as down.',
      tag: 'events',
      responses: { 200: UptimeSchema },
    },
    handler: async ({ context, params, query }) => {
      const serviceId = parseServiceId(params.id)
      const id = serviceId ?? parseEntityId(params.id)
      if (id === undefined) return invalidField('id', `the id of an entity or a service, got ${quoteText(params.id)}`)
      const nowMs = context.clock.wallMs()
      const sinceMs = query.since(nowMs)
      if (sinceMs >= nowMs) return invalidField('since', 'a time in the past')
      const periods = await context.registry.history.periods(id, sinceMs)
      if (periods !== undefined) return ok(uptimeJson(id, periods))
      return fail(
        serviceId === undefined ? 'entity_not_found' : 'service_not_found',
        `this node has no history of ${id}`,
      )
    },
  }),
]
