/**
 * Probes: `GET /health` reports that the process runs, `GET /ready` that it serves requests. `GET /metrics` exports
 * metrics.
 */

import { mapResult, readyOr503 } from '@rollcall/http'
import { fail, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { GatewayInit } from '../init.ts'
import { type Route, route } from '../route.ts'

const HealthSchema = Type.Object({
  status: Type.Literal('ok'),
  not_ready: Type.Optional(Type.String()),
  full: Type.Optional(Type.Literal(true)),
})

export const healthRoutes = ({ metricsText }: GatewayInit): readonly Route[] => [
  route({
    id: 'getHealth',
    endpoint: 'GET /health',
    isOfZynd: true,
    access: 'public',
    cost: 'probe',
    served: 'local',
    docs: {
      summary:
        'Liveness probe. not_ready holds the reason if the node is not ready; full is true if it rejects registrations',
      tag: 'node',
      responses: { 200: HealthSchema },
    },
    handler: ({ context }) => {
      const { cluster } = context.registry
      const readiness = cluster.readiness()
      return ok({
        status: 'ok',
        ...(readiness.ready ? {} : { not_ready: readiness.reason }),
        ...(cluster.self().full ? { full: true } : {}),
      })
    },
  }),
  route({
    id: 'getReadiness',
    endpoint: 'GET /ready',
    access: 'public',
    cost: 'probe',
    served: 'local',
    docs: {
      summary: 'Readiness probe: state loaded, mesh joined and synced',
      tag: 'node',
      responses: { 200: Type.Object({ ready: Type.Literal(true) }) },
    },
    handler: ({ context }) => {
      if (context.isStopping()) return fail('node_not_ready', 'the node is stopping')
      return mapResult(readyOr503(context, 'everything'), () => ({ ready: true }))
    },
  }),
  route({
    id: 'getMetrics',
    endpoint: 'GET /metrics',
    access: 'token',
    cost: 'probe',
    served: 'local',
    hasCors: false,
    disabled: metricsText === undefined ? 'metrics are not enabled on this node' : undefined,
    docs: {
      summary: 'Prometheus metrics',
      description: 'Requires a token of the scope read or admin in Authorization: Bearer.',
      tag: 'node',
      produces: 'text/plain',
      responses: { 200: Type.String() },
    },
    handler: async ({ reply }) => {
      const text = await metricsText?.()
      reply.type('text/plain; version=0.0.4; charset=utf-8')
      return ok(text)
    },
  }),
]
