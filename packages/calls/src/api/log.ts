/** `GET /v1/audit/calls`: who called which tool, from the logs of all nodes. */
import { ANONYMOUS, isOperator, type Registry } from '@rollcall/core'
import { field, inQuery, isoTime, scopeDenial, serviceFilter, withoutEmpty } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { ok, parseDeveloperId } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { type Filter, PAGE_MAX } from '../log/line.ts'
import type { MergedLog } from '../peers.ts'
import { ID_CHARS_MAX } from '../tool-id.ts'

const NodeSchema = Type.Object({ node_id: Type.String(), name: Type.String() })

const CallSchema = Type.Object({
  at: Type.String({ format: 'date-time' }),
  actor: Type.Object({ subject: Type.String(), note: Type.String(), address: Type.String() }),
  service: Type.String(),
  tool: Type.String(),
  outcome: Type.String({
    description: 'ok, tool_error, canceled or the code of an error. unfinished: it runs, or its node crashed.',
  }),
  duration_ms: Type.Optional(Type.Integer()),
  node: NodeSchema,
})

const LogSchema = Type.Object({
  calls: Type.Array(CallSchema, { description: 'Newest first.' }),
  has_more: Type.Boolean({ description: 'Older calls may match too.' }),
  unanswered: Type.Array(NodeSchema, { description: 'Nodes whose calls are missing.' }),
})

export const logRoute = (find: (filter: Filter) => Promise<MergedLog>): Route =>
  route({
    id: 'listCalls',
    endpoint: 'GET /v1/audit/calls',
    access: 'everyone',
    view: 'audit',
    cost: 'read',
    served: 'forwarded',
    query: inQuery({
      service: field.text(ID_CHARS_MAX, { description: 'NAME or TEAM/NAME, also of a service that was removed.' }),
      since_seconds: field.count({ description: 'Only calls of this many past seconds. Default: all.' }),
      limit: field.limit(100, PAGE_MAX),
    }),
    docs: {
      summary: 'List who called which tool, at all nodes',
      description: 'A token sees its own calls, and those of the services of its teams. Admins see all.',
      tag: 'node',
      responses: { 200: LogSchema },
    },
    handler: async ({ context: { registry, clock }, request: { principal }, query }) => {
      const { id, subject, teams } = principal
      if (id === ANONYMOUS.id)
        return scopeDenial(principal, 'search', 'only its caller, its team and admins see a call')
      const service = query.service === '' ? ok({}) : serviceFilter(registry, query.service)
      if (!service.ok) return service
      const { lines, hasMore, unanswered } = await find({
        ...withoutEmpty(service.value),
        ...(!isOperator(principal) && { reader: { subject, teams: [...teams] } }),
        sinceMs: query.since_seconds === 0 ? 0 : clock.wallMs() - 1_000 * query.since_seconds,
        limit: query.limit,
      })
      return ok({ calls: lines.map((line) => callJson(registry, line)), has_more: hasMore, unanswered })
    },
  })

const callJson = ({ cluster, names }: Registry, line: MergedLog['lines'][number]): Static<typeof CallSchema> => {
  const { atMs, subject, note, address, service, tool, outcome = 'unfinished', durationMs, node } = line
  const id = parseDeveloperId(line.team)
  const team = id && (cluster.teams.get(id)?.name ?? names.handleOf(id))
  return {
    at: isoTime(atMs),
    actor: { subject, note, address },
    service: team === undefined ? service : `${team}/${service}`,
    tool,
    outcome,
    ...(durationMs !== undefined && { duration_ms: durationMs }),
    node,
  }
}
