/** `/v1/audit/calls`: who called which tool, from the logs of all nodes. */

import { CallLogSchema, type CallSummaryJson, CallSummarySchema, type LoggedCallJson } from '@rollcall/answers'
import { ANONYMOUS, isOperator, membershipsOf, type Registry, scopeDenial } from '@rollcall/core'
import {
  field,
  inQuery,
  invalidField,
  isoTime,
  mapResult,
  serviceFilter,
  type Values,
  withoutEmpty,
} from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import { LIMITS, ok, type Result } from '@rollcall/protocol'
import { callJson } from '../log/call-json.ts'
import { AGE_MS_MAX, type Filter, PAGE_MAX, titleIn } from '../log/line.ts'
import { callerFilter } from '../log/matches.ts'
import { FIRST_CURSOR, type Merged, type MergedLines, type MergedLog, parseCursor } from '../log/merge.ts'
import { instancesJson, uncalledJson } from '../log/usage.ts'
import type { OfferedServices } from '../services/offered-services.ts'
import { ID_CHARS_MAX } from '../services/tool-id.ts'

const RULES = { access: 'everyone', view: 'audit', cost: 'read', served: 'forwarded' } as const
const WHO_SEES = 'A token sees its own calls, and those of the services of its teams. Admins see all.'

/** More than any name has, because a page spells out its hidden characters. */
const PASTED_CHARS_MAX = 4_000

const FILTERS = {
  service: field.text(ID_CHARS_MAX, { description: 'NAME or TEAM/NAME, also of a service that was removed.' }),
  tool: field.text(PASTED_CHARS_MAX, { description: 'TOOL or TEAM/NAME:TOOL.' }),
  caller: field.text(PASTED_CHARS_MAX, {
    description:
      'The subject of an actor, the name of a person, or the note or id of a token. Also as the dashboard prints it.',
  }),
  outcome: field.text(100, { description: 'ok, failed, refused, or a single outcome or refusal.' }),
  request_id: field.text(LIMITS.requestIdCharsMax, {
    description: 'As the caller got it, in an error or in X-Request-Id.',
  }),
  since_seconds: field.count({ description: 'Only calls of this many past seconds. Default: all.' }),
}

const CURSOR = field.convert(
  field.text(8_000, {
    description: `${FIRST_CURSOR}, or the last next_cursor. Returns each call when it has ended, and again with the same id when a task that has outlasted it has.`,
  }),
  (text, name) => {
    const cursor = text === '' ? undefined : parseCursor(text)
    return cursor === undefined && text !== '' ? invalidField(name, `${FIRST_CURSOR}, or a next_cursor`) : ok(cursor)
  },
)

/** In seconds. A chart has at most 120 of them. */
const PERIODS = [60, 300, 900, 3_600, 6 * 3_600, 86_400]

export const logRoutes = (log: MergedLog, offers: OfferedServices): readonly Route[] => [
  route({
    ...RULES,
    id: 'listCalls',
    endpoint: 'GET /v1/audit/calls',
    query: inQuery({ ...FILTERS, limit: field.limit(100, PAGE_MAX), cursor: CURSOR }),
    docs: {
      summary: 'List who called which tool, at all nodes',
      description: WHO_SEES,
      tag: 'node',
      responses: { 200: CallLogSchema },
    },
    handler: async (call) => {
      const { limit, cursor } = call.query
      const filter = mapResult(filterOf(call), (one) => ({ ...one, limit }))
      if (!filter.ok) return filter
      const found = await (cursor === undefined ? log.latest(filter.value) : log.after(filter.value, cursor))
      return ok({
        calls: found.lines.map((line) => lineJson(call.context.registry, line)),
        has_more: found.hasMore,
        ...('cursor' in found && { next_cursor: found.cursor }),
        ...missingJson(found),
      })
    },
  }),
  route({
    ...RULES,
    id: 'countCalls',
    endpoint: 'GET /v1/audit/calls/summary',
    query: inQuery(FILTERS),
    docs: {
      summary: 'Count calls by time, service, tool, caller and instance',
      description: WHO_SEES,
      tag: 'node',
      responses: { 200: CallSummarySchema },
    },
    handler: async (call): Promise<Result<CallSummaryJson>> => {
      const filter = filterOf(call)
      if (!filter.ok) return filter
      const seconds = call.query.since_seconds || AGE_MS_MAX / 1_000
      const period = PERIODS.find((one) => seconds / one <= 120) ?? 86_400
      const found = await log.summary(filter.value, 1_000 * period)
      const titleOf = ([team = '', service = '']: readonly string[]): string =>
        titleIn(call.context.registry, { team, service })
      const times = found.times.toSorted((one, other) => Number(one.key[0]) - Number(other.key[0]))
      const uncalled = uncalledJson(offers, filter.value, found)
      return ok({
        period_seconds: period,
        times: times.map(({ key: [ms], ...counts }) => ({ at: isoTime(Number(ms)), ...counts })),
        services: found.services.map(({ key, ...counts }) => ({ service: titleOf(key), ...counts })),
        tools: found.tools.map(({ key, ...counts }) => ({ service: titleOf(key), tool: key[2] ?? '', ...counts })),
        callers: found.callers.map(({ key: [subject = '', note = ''], ...counts }) => ({ subject, note, ...counts })),
        instances: instancesJson(call.context.registry, found),
        ...(uncalled && { uncalled }),
        complete: !found.hasMore,
        ...missingJson(found),
      })
    },
  }),
]

const filterOf = ({
  context: { registry, clock },
  request: { principal },
  query,
}: Call<unknown, Values<typeof FILTERS>>): Result<Filter> => {
  const { id, subject } = principal
  if (id === ANONYMOUS.id) return scopeDenial(principal, 'search', 'only its caller, its team and admins see a call')
  return mapResult(query.service === '' ? ok({}) : serviceFilter(registry, query.service), (service) => ({
    ...withoutEmpty({
      ...withTool(registry, service, query.tool),
      outcome: query.outcome.toLowerCase().replace(/\s+/g, '_'),
      requestId: query.request_id,
    }),
    ...callerFilter(query.caller),
    ...(!isOperator(principal) && { reader: { subject, teams: [...membershipsOf(principal)] } }),
    sinceMs: query.since_seconds === 0 ? 0 : clock.wallMs() - 1_000 * query.since_seconds,
    limit: 0,
  }))
}

type OfService = { readonly team?: string | undefined; readonly name?: string | undefined }

/** Splits `TEAM/NAME:TOOL`. Any other text stays whole, because the name of a tool can have a colon. */
const withTool = (registry: Registry, service: OfService, text: string): OfService & { readonly tool: string } => {
  const [, title, tool = ''] = /^([^:/]+\/[^:]+):(.+)$/s.exec(text) ?? []
  const named = title === undefined ? undefined : serviceFilter(registry, title)
  if (!named?.ok) return { ...service, tool: text }
  const { team, name } = { ...named.value, ...service }
  const isOther = team !== named.value.team || name !== named.value.name
  return { team, name, tool: isOther ? text : tool }
}

const missingJson = ({ unanswered, gaps }: Merged): Pick<CallSummaryJson, 'unanswered' | 'gaps'> => ({
  unanswered: [...unanswered],
  gaps: gaps.map(({ nodeId, name, goneMs }) => ({ node_id: nodeId, name, gone_at: isoTime(goneMs) })),
})

const lineJson = (registry: Registry, line: MergedLines['lines'][number]): LoggedCallJson => ({
  ...callJson(registry, line),
  // Release 0.3 wrote no id.
  id: line.id ?? `${line.node.node_id.slice(-10)}-${line.number}`,
  node: line.node,
})
