/** `/v1/alerts`: deliveries, mutes and test messages. */

import { AlertsSchema, DeliverySchema, MuteSchema } from '@rollcall/answers'
import { adminOrTeamDenial, allows } from '@rollcall/core'
import { field, inBody, inPath, inQuery, invalidField, loggedCaller, requestContext, warn } from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import { fail, foldText, ok, parseDeveloperId, parseServiceId, quoteText, type Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { deliveryJson, muteJson } from './json.ts'
import { findMutable, type Mutable, ownerOf } from './mutable.ts'
import { type Alerts, MUTE_MAX_MS, MUTE_REASON_CHARS_MAX } from './views.ts'

const tag = 'node'
const description = 'Requires an admin token in Authorization: Bearer, and a full node with receivers.'
const OPERATED = { access: 'admin', cost: 'write', served: 'local' } as const

const MUTING = { access: 'team', cost: 'write', served: 'local' } as const
const WHO_MUTES = 'Requires an admin token or one of the team of the service, and a full node with receivers.'

const NOT_STORED = fail(
  'timeout',
  'the disk of this node is full or faulty; the change is in effect, but a restart may lose it until the disk works again',
)

/** Runs a mute or its end if the caller may, and logs who that was. */
const onBehalf = async <T>(
  { context: { registry, log }, request }: Call,
  alerts: Alerts,
  { id, name, service }: Mutable,
  { action, detail }: { readonly action: 'mute' | 'unmute'; readonly detail?: string },
  work: () => Promise<T>,
): Promise<Result<T>> => {
  const { principal } = request
  const team = service?.developerId
  const hasTokens = registry.cluster.teams.get(team) !== undefined
  const denial = adminOrTeamDenial(principal, { id: team, title: `the team of ${name}`, hasTokens })
  if (denial !== undefined) return denial
  if (!allows(principal, 'admin') && alerts.mutes().some(({ serviceId, isOfAdmin }) => serviceId === id && isOfAdmin))
    return fail('forbidden', `an admin has muted ${name}, so only an admin can change that`, { scope: 'admin' })
  const result = await work()
  log.info(`alerts ${action}d`, { ...loggedCaller(request), id, detail })
  registry.audit.record({ action, subject: id, team, name: service?.name ?? name, detail }, requestContext(request))
  return alerts.isStoreFailing() ? NOT_STORED : ok(result)
}

const SERVICE = inPath({ id: field.segment({ description: 'Id or name of a service, a watcher or a node.' }) })

const SECONDS = field.convert(field.count({ description: 'Duration of the mute. Required.' }), (seconds, name) =>
  seconds >= 1 && seconds <= MUTE_MAX_MS / 1_000
    ? ok(seconds)
    : invalidField(name, `1 to ${MUTE_MAX_MS / 1_000} (30 days)`),
)

/** A mistyped handle would filter out every alert, while the test message still arrives. */
const warnOfUnknownTeams = ({ context, reply }: Call, alerts: Alerts | undefined): void => {
  const isUnknown = (team: string): boolean =>
    parseDeveloperId(team) === undefined && context.registry.names.holderOf(team) === undefined
  const warnings = (alerts?.receivers() ?? []).flatMap(({ name, teams }) =>
    teams
      .map(foldText)
      .filter(isUnknown)
      .map((team) => `the receiver ${name} gets nothing for ${quoteText(team)}: no team has this name`),
  )
  warn(reply, warnings)
}

/** @param current returns undefined while the node has no receivers */
export const alertRoutes = (current: () => Alerts | undefined, isEdge: boolean): readonly Route[] => {
  const problem = isEdge
    ? 'an edge node sends no alerts; ask a full node'
    : 'this node has no alert receivers; set alerts.webhook_url, or ask a node that has them'
  const withAlerts = async <T>(work: (alerts: Alerts) => Promise<Result<T>>): Promise<Result<T>> => {
    const alerts = current()
    return alerts === undefined ? fail('not_found', problem) : work(alerts)
  }
  return [
    route({
      id: 'getAlerts',
      endpoint: 'GET /v1/alerts',
      access: 'everyone',
      view: 'events',
      cost: 'read',
      served: 'forwarded',
      query: inQuery({ limit: field.limit(50, 200) }),
      docs: { summary: 'List receivers of alerts, mutes and recent deliveries', tag, responses: { 200: AlertsSchema } },
      handler: (call) => {
        const { query } = call
        const alerts = current()
        warnOfUnknownTeams(call, alerts)
        return ok({
          receivers: alerts?.receivers() ?? [],
          mutes: alerts?.mutes().map(muteJson) ?? [],
          deliveries: alerts?.deliveries(query.limit, call.request.principal).map(deliveryJson) ?? [],
        })
      },
    }),
    route({
      ...OPERATED,
      id: 'testAlerts',
      endpoint: 'POST /v1/alerts/test',
      query: inQuery({ receiver: field.text(64, { description: 'Name of one receiver. Default: all.' }) }),
      docs: {
        summary: 'Send a test message from this node to its receivers',
        description,
        tag,
        responses: { 200: Type.Object({ deliveries: Type.Array(DeliverySchema) }) },
      },
      handler: (call) =>
        withAlerts(async (alerts) => {
          const { receiver } = call.query
          warnOfUnknownTeams(call, alerts)
          const deliveries = await alerts.test(receiver || undefined)
          if (deliveries.length > 0) return ok({ deliveries: deliveries.map(deliveryJson) })
          const names = alerts.receivers().map(({ name }) => name)
          return fail('not_found', `no receiver is named ${quoteText(receiver)}; this node has ${names.join(', ')}`)
        }),
    }),
    route({
      ...MUTING,
      id: 'muteService',
      endpoint: 'PUT /v1/alerts/mutes/:id',
      params: SERVICE,
      body: inBody({ seconds: SECONDS, reason: field.text(MUTE_REASON_CHARS_MAX) }),
      docs: {
        summary: 'Mute the alerts of a service and its instances',
        description: WHO_MUTES,
        tag,
        responses: { 200: MuteSchema },
      },
      handler: (call) =>
        withAlerts(async (alerts) => {
          const { seconds, reason } = call.body
          const found = await findMutable(call.context.registry, call.params.id)
          if (!found.ok) return found
          const { id, name } = found.value
          const isOfAdmin = allows(call.request.principal, 'admin')
          const detail = `for ${seconds} s${reason && `: ${reason}`}`
          return onBehalf(call, alerts, found.value, { action: 'mute', detail }, async () =>
            muteJson(await alerts.mute(id, { name, forMs: 1_000 * seconds, reason, isOfAdmin })),
          )
        }),
    }),
    route({
      ...MUTING,
      id: 'unmuteService',
      endpoint: 'DELETE /v1/alerts/mutes/:id',
      params: SERVICE,
      docs: {
        summary: 'End the mute of a service',
        description: WHO_MUTES,
        tag,
        responses: { 200: Type.Object({ service_id: Type.String(), was_muted: Type.Boolean() }) },
      },
      handler: (call) =>
        withAlerts(async (alerts) => {
          const [{ registry }, text] = [call.context, call.params.id]
          // A mute can outlast its service.
          const muted = alerts
            .mutes()
            .find(({ serviceId, name }) => serviceId === text || foldText(name) === foldText(text))
          const known = muted?.serviceId ?? parseServiceId(text)
          const found =
            known === undefined
              ? await findMutable(registry, text)
              : ok({ id: known, name: muted?.name ?? known, ...ownerOf(registry, known) })
          if (!found.ok) return found
          const { id } = found.value
          return onBehalf(call, alerts, found.value, { action: 'unmute' }, async () => ({
            service_id: id,
            was_muted: await alerts.unmute(id),
          }))
        }),
    }),
  ]
}
