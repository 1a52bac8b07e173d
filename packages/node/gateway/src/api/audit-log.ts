/** `GET /v1/audit/log`: who changed what, from the audit chains of all nodes (A2). */

import { AuditGapsSchema } from '@rollcall/answers'
import {
  isOperator,
  type LoggedChange,
  membershipsOf,
  type Principal,
  type Registry,
  scopeDenial,
} from '@rollcall/core'
import { FILTER_CHARS_MAX, field, inQuery, isoTime, pageLimit, serviceFilter } from '@rollcall/http'
import type { CallsPort } from '@rollcall/module'
import { base16, ok, tokenIdIn } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { type Route, route } from '../route.ts'
import { instancesOfToken, type TokenInstances } from './token-instances.ts'

const NodeSchema = Type.Object({ node_id: Type.String(), name: Type.String() })

const ChangeSchema = Type.Object({
  at: Type.String({ format: 'date-time' }),
  action: Type.String({ description: 'Such as register, update, rotate_service, mute, grant or revoke.' }),
  subject: Type.String({ description: 'Id of the entity, service, developer, decision or node.' }),
  name: Type.String(),
  developer_id: Type.Optional(Type.String()),
  team: Type.Optional(Type.String({ description: 'Name of the managed team, or else the handle.' })),
  node: NodeSchema,
  link: Type.Integer({ description: 'Number of the link in the audit chain of that node.' }),
  copy: Type.Optional(Type.Boolean({ description: 'That node has not accepted the change itself.' })),
  detail: Type.Optional(Type.String()),
  actor: Type.Optional(
    Type.Object(
      { subject: Type.String(), note: Type.String(), address: Type.String(), salt: Type.String() },
      { description: 'Like detail, only for the team and for admins.' },
    ),
  ),
})

const LogSchema = Type.Object({
  changes: Type.Array(ChangeSchema, { description: 'Newest first.' }),
  has_more: Type.Boolean({ description: 'Older changes may match too.' }),
  unanswered: Type.Array(NodeSchema, { description: 'Nodes whose changes are missing.' }),
  gaps: AuditGapsSchema,
})

export const auditLogRoute: Route = route({
  id: 'listChanges',
  endpoint: 'GET /v1/audit/log',
  access: 'everyone',
  view: 'audit',
  cost: 'read',
  served: 'forwarded',
  query: inQuery({
    service: field.text(FILTER_CHARS_MAX, { description: 'NAME or TEAM/NAME, also of a service that was removed.' }),
    since_seconds: field.count({ description: 'Only changes of this many past seconds. Default: all.' }),
    registered_by: field.text(FILTER_CHARS_MAX, {
      description:
        'For admins: only the registrations by this actor, such as token:ID, that are still in effect and were not taken out of routing. The update with which a watcher changes its token counts as one.',
    }),
    limit: pageLimit(100, 1_000),
  }),
  docs: { summary: 'List who changed what, at all nodes', tag: 'node', responses: { 200: LogSchema } },
  handler: async ({ context: { registry, clock, calls }, request: { principal }, query }) => {
    const registeredBy = query.registered_by || undefined
    if (registeredBy !== undefined && !isOperator(principal))
      return scopeDenial(principal, 'admin', 'registered_by would reveal actors')
    const service = query.service === '' ? ok({}) : serviceFilter(registry, query.service)
    if (!service.ok) return service
    const sinceMs = query.since_seconds === 0 ? 0 : Math.max(0, clock.wallMs() - 1_000 * query.since_seconds)
    const filter = { ...service.value, sinceMs, registeredBy, limit: query.limit }
    const tokenId = tokenIdIn(registeredBy ?? '')
    const ofToken = tokenId === undefined ? undefined : await instancesOfToken({ registry, calls }, tokenId, filter)
    const found = ofToken ?? (await registry.audit.changes(filter))
    return ok({
      changes: found.changes.map((change) => changeJson(registry, change, principal)),
      has_more: found.hasMore,
      unanswered: found.unanswered.map(nodeJson),
      gaps: ofToken?.gone.map(gapJson) ?? gapsJson(calls, sinceMs),
    })
  },
})

export const gapsJson = (calls: CallsPort | undefined, sinceMs = 0): Static<typeof AuditGapsSchema> =>
  (calls?.goneNodes() ?? []).filter(({ goneMs }) => goneMs >= sinceMs).map(gapJson)

const gapJson = ({ nodeId, name, goneMs }: TokenInstances['gone'][number]): Static<typeof AuditGapsSchema>[number] => ({
  node_id: nodeId,
  name,
  gone_at: isoTime(goneMs),
})

const nodeJson = ({ id, name }: LoggedChange['node']): Static<typeof NodeSchema> => ({ node_id: id, name })

const changeJson = (
  { cluster, names }: Registry,
  { atMs, action, subject, name = '', detail, team: id, node, link, isCopy, actor, salt }: LoggedChange,
  caller: Principal,
): Static<typeof ChangeSchema> => {
  const team = id && (cluster.teams.get(id)?.name ?? names.handleOf(id))
  const seesActor = isOperator(caller) || (id !== undefined && membershipsOf(caller).includes(id))
  return {
    at: isoTime(atMs),
    action,
    subject,
    name,
    ...(id && { developer_id: id }),
    ...(team && { team }),
    node: nodeJson(node),
    link,
    ...(isCopy && { copy: true }),
    ...(seesActor && { detail: detail ?? '', actor: { ...actor, salt: base16(salt) } }),
  }
}
