/** Audit chain of this node (A1): `GET /v1/audit` lists its links and `GET /v1/audit/verify` verifies all of it. */

import { AuditReportSchema } from '@rollcall/answers'
import type { AuditChain, AuditLink, AuditReport, Clock } from '@rollcall/core'
import { field, inQuery, invalidField, isoTime, pageLimit } from '@rollcall/http'
import { base16, formatSignature, ok, parseNodeId } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { gapsJson } from './audit-log.ts'

const LinkSchema = Type.Object({
  number: Type.Integer({ description: 'Sequence number; the first link has 1.' }),
  previous: Type.String({ description: 'Hash of the previous link, hexadecimal.' }),
  hash: Type.String(),
  at: Type.String({ format: 'date-time' }),
  kind: Type.String({ description: 'Type of the event.' }),
  subject: Type.String({ description: 'Id of the entity or developer.' }),
  from: Type.String(),
  to: Type.String(),
  reason: Type.String(),
  home_node: Type.String(),
  changed_at: Type.String({ format: 'date-time', description: 'Time of the newest operation or heartbeat.' }),
  stamp: Type.Optional(
    Type.Union([Type.String(), Type.Null()], {
      description: 'Only in a link from store format 1, whose hash covers it.',
    }),
  ),
})
const LinksSchema = Type.Object({
  node_id: Type.String(),
  links: Type.Array(LinkSchema),
  next_after: Type.Optional(Type.Integer({ description: 'Value of after that selects the next page.' })),
})

const HeadsSchema = Type.Object({
  heads: Type.Array(
    Type.Object({
      number: Type.Integer(),
      hash: Type.String(),
      signature: Type.String(),
      seen_at: Type.String({ format: 'date-time' }),
    }),
  ),
  next_since: Type.Optional(Type.String({ description: 'Value of since that selects the next page.' })),
})
const HEADS_AT_ONCE = 1_000

const keptHeadsRoute: Route = route({
  id: 'listKeptHeads',
  endpoint: 'GET /v1/audit/heads',
  access: 'everyone',
  cost: 'read',
  served: 'local',
  query: inQuery({
    node: field.text(64, { description: 'Id of another node.' }),
    since: field.text(64, { description: 'A time as in seen_at.' }),
  }),
  docs: {
    summary: "Old heads of another node's audit chain that this node has kept, oldest first",
    tag: 'node',
    responses: { 200: HeadsSchema },
  },
  handler: async ({ context: { registry }, query }) => {
    const node = parseNodeId(query.node)
    if (node === undefined) return invalidField('node', 'the id of a node')
    const sinceMs = query.since === '' ? 0 : Date.parse(query.since)
    if (!(sinceMs >= 0)) return invalidField('since', 'a time such as 2027-01-31T12:00:00Z')
    const kept = await registry.audit.keptHeads(node, sinceMs, HEADS_AT_ONCE + 1)
    const next = kept[HEADS_AT_ONCE]
    return ok({
      heads: kept.slice(0, HEADS_AT_ONCE).map(({ head: { number, hash, signature }, seenAtMs }) => ({
        number,
        hash: base16(hash),
        signature: formatSignature(signature),
        seen_at: isoTime(seenAtMs),
      })),
      next_since: next && isoTime(next.seenAtMs),
    })
  },
})

/** Time for which a report is reused, in durations of its run. */
const REUSE_FACTOR = 9

/**
 * Verification reads the whole chain, which takes half a minute for a million links. Requests share one run and its report, so
 * that all of them together use at most a tenth of the time. The report names no entity.
 */
const sharedVerification = (clock: Clock): ((audit: AuditChain) => Promise<AuditReport>) => {
  let latest: { readonly report: Promise<AuditReport>; reusedUntilMs: number } | undefined
  return (audit) => {
    const startedMs = clock.monotonicMs()
    if (latest !== undefined && startedMs < latest.reusedUntilMs) return latest.report
    const run = { report: audit.verify(), reusedUntilMs: Number.POSITIVE_INFINITY }
    latest = run
    const end = (): void => {
      const endedMs = clock.monotonicMs()
      run.reusedUntilMs = endedMs + REUSE_FACTOR * (endedMs - startedMs)
    }
    run.report.then(end, end)
    return run.report
  }
}

export const auditRoutes = ({ clock }: GatewayContext): readonly Route[] => {
  const verify = sharedVerification(clock)
  return [
    route({
      id: 'listAuditLinks',
      endpoint: 'GET /v1/audit',
      access: 'everyone',
      cost: 'read',
      served: 'local',
      query: inQuery({ after: field.count(), limit: pageLimit(100, 1_000) }),
      docs: { summary: 'Links of the audit chain, oldest first', tag: 'node', responses: { 200: LinksSchema } },
      handler: async ({ context: { registry }, query }) => {
        const links = await registry.audit.links(query)
        const last = links.at(-1)
        const next = last === undefined || links.length < query.limit ? {} : { next_after: last.number }
        return ok({ node_id: registry.cluster.nodeId, links: links.map(linkJson), ...next })
      },
    }),
    route({
      id: 'verifyAudit',
      endpoint: 'GET /v1/audit/verify',
      access: 'everyone',
      cost: 'read',
      served: 'local',
      docs: {
        summary: 'Verify the audit chain, and that peers confirm its head',
        tag: 'node',
        responses: { 200: AuditReportSchema },
      },
      handler: async ({ context: { registry, calls } }) => {
        const { firstBrokenId, afterMs, ...report } = await verify(registry.audit)
        return ok({
          node_id: registry.cluster.nodeId,
          ok: report.result === 'ok',
          ...report,
          ...(firstBrokenId === undefined ? {} : { first_broken_id: firstBrokenId }),
          ...(afterMs === undefined ? {} : { broken_after: isoTime(afterMs) }),
          gaps: gapsJson(calls),
        })
      },
    }),
    keptHeadsRoute,
  ]
}

const linkJson = ({ number, previous, hash, fact }: AuditLink): Static<typeof LinkSchema> => ({
  number,
  previous: base16(previous),
  hash: base16(hash),
  at: isoTime(fact.atMs),
  kind: fact.kind,
  subject: fact.subject,
  from: fact.from,
  to: fact.to,
  reason: fact.reason,
  home_node: fact.homeNode,
  changed_at: isoTime(fact.changedAtMs),
  ...(fact.stamp !== undefined && { stamp: fact.stamp }),
})

/** A link as a node prints it for a collector: with the actor, and with all that its hashes cover. */
export const auditRecordJson = (link: AuditLink): object => {
  const { stamp: _, ...json } = linkJson(link)
  if (link.change === undefined) return json
  const { action, team, name, detail, actor, salt } = link.change
  return { ...json, action, developer_id: team, name, detail, actor: { ...actor, salt: base16(salt) } }
}
