/** Audit chain of this node (A1): `GET /v1/audit` lists its links and `GET /v1/audit/verify` verifies all of it. */
import type { AuditLink, AuditReport } from '@rollcall/core'
import { base16 } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { deprecated, stampOf } from '../views/deprecated.ts'
import { isoTime } from '../views/entity-view.ts'
import { responseSchemas } from '../views/schemas.ts'
import { countField, parsePage } from './parse-search.ts'
import { queryFields } from './query.ts'
import { sendResult } from './send-result.ts'

const LINKS = { defaultLimit: 100, maxLimit: 1_000 }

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
const ReportSchema = Type.Object({
  node_id: Type.String(),
  ok: Type.Boolean({ description: 'True if the chain is intact and a peer confirms its head.' }),
  result: Type.Union([Type.Literal('ok'), Type.Literal('broken'), Type.Literal('tail_unwitnessed')]),
  length: Type.Integer(),
  oldest: Type.Integer({ description: 'Number of the oldest stored link; earlier ones were pruned.' }),
  first_broken_id: Type.Optional(Type.Integer()),
  reason: Type.Optional(Type.String()),
  witnesses: Type.Array(Type.String(), { description: 'Nodes that store a signed head of this chain.' }),
})

/** Time for which a report is reused, in durations of its run. */
const REUSE_FACTOR = 9

export const auditRoutes = (app: FastifyInstance, context: GatewayContext): void => {
  const { registry, clock } = context
  app.get<{ Querystring: Record<string, string | string[]> }>(
    '/v1/audit',
    {
      schema: {
        summary: 'Links of the audit chain, oldest first',
        tags: ['node'],
        querystring: Type.Object({
          after: Type.Optional(Type.Integer()),
          limit: Type.Optional(Type.Integer({ maximum: LINKS.maxLimit })),
        }),
        response: responseSchemas({ 200: LinksSchema }),
      },
    },
    async (request, reply) => {
      const fields = queryFields(request.query)
      const after = countField(fields, ['after'])
      if (!after.ok) return sendResult(reply, after, () => undefined)
      const page = parsePage(fields, LINKS)
      if (!page.ok) return sendResult(reply, page, () => undefined)
      const { limit } = page.value
      const links = await registry.audit.links({ after: after.value, limit })
      const last = links.at(-1)
      const next = last === undefined || links.length < limit ? {} : { next_after: last.number }
      return { node_id: registry.cluster.nodeId, links: links.map(linkJson), ...next }
    },
  )

  // Verification reads the whole chain, which takes half a minute for a million links. Requests share one run and its
  // report, so that all of them together use at most a tenth of the time.
  let latest: { readonly report: Promise<AuditReport>; reusedUntilMs: number } | undefined
  const verify = (): Promise<AuditReport> => {
    const startedMs = clock.monotonicMs()
    if (latest !== undefined && startedMs < latest.reusedUntilMs) return latest.report
    const run = { report: registry.audit.verify(), reusedUntilMs: Number.POSITIVE_INFINITY }
    latest = run
    const end = (): void => {
      const endedMs = clock.monotonicMs()
      run.reusedUntilMs = endedMs + REUSE_FACTOR * (endedMs - startedMs)
    }
    run.report.then(end, end)
    return run.report
  }
  app.get(
    '/v1/audit/verify',
    {
      schema: {
        summary: 'Verify the audit chain, and that peers confirm its head',
        tags: ['node'],
        response: responseSchemas({ 200: ReportSchema }),
      },
    },
    async () => {
      const { firstBrokenId, ...report } = await verify()
      return {
        node_id: registry.cluster.nodeId,
        ok: report.result === 'ok',
        ...report,
        ...(firstBrokenId === undefined ? {} : { first_broken_id: firstBrokenId }),
      }
    },
  )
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
