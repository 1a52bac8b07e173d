/** Audit chain of this node (A1): `GET /v1/audit` lists its links and `GET /v1/audit/verify` verifies all of it. */

import { AuditReportSchema, deprecated } from '@rollcall/answers'
import type { AuditChain, AuditLink, AuditReport, Clock } from '@rollcall/core'
import { field, inQuery, isoTime, pageLimit } from '@rollcall/http'
import { base16, ok } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { stampOf } from '../views/deprecated.ts'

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
  attendant: deprecated(Type.String(), 'home_node'),
  stamp: deprecated(Type.Union([Type.String(), Type.Null()]), 'changed_at'),
})
const LinksSchema = Type.Object({
  node_id: Type.String(),
  links: Type.Array(LinkSchema),
  next_after: Type.Optional(Type.Integer({ description: 'Value of after that selects the next page.' })),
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
      handler: async ({ context: { registry } }) => {
        const { firstBrokenId, ...report } = await verify(registry.audit)
        return ok({
          node_id: registry.cluster.nodeId,
          ok: report.result === 'ok',
          ...report,
          ...(firstBrokenId === undefined ? {} : { first_broken_id: firstBrokenId }),
        })
      },
    }),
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
  attendant: fact.homeNode,
  stamp: fact.stamp === undefined ? stampOf(fact.changedAtMs) : fact.stamp,
})
