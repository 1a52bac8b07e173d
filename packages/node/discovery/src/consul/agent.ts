/** Answers that Consul's clients need before they read services, and the rejection of their registrations. */

import { jsonAnswer } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { fail, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { DATACENTER } from '../instances/consul-entry.ts'

const AgentSchema = Type.Object({ Config: Type.Object({ Datacenter: Type.String(), NodeName: Type.String() }) })

const rejectionRoute = (id: string, endpoint: Route['endpoint']): Route =>
  route({
    id,
    endpoint,
    access: 'everyone',
    cost: 'write',
    served: 'local',
    headers: { allow: '' },
    docs: 'unlisted',
    handler: () =>
      fail(
        'method_not_allowed',
        'registrations must be signed, and clients of Consul cannot sign them; use `rollcall run`',
      ),
  })

export const consulAgentRoutes: readonly Route[] = [
  route({
    id: 'getConsulAgent',
    endpoint: 'GET /v1/agent/self',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    docs: { summary: 'Get the name of this node, as Consul does', tag: 'search', responses: { 200: AgentSchema } },
    handler: ({ context }) => ok({ Config: { Datacenter: DATACENTER, NodeName: context.info.name } }),
  }),
  route({
    id: 'getConsulLeader',
    endpoint: 'GET /v1/status/leader',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    docs: {
      summary: 'Get the address of this node, as Consul does for its leader',
      tag: 'search',
      responses: { 200: Type.String() },
    },
    // Every node can answer. Without a leader, clients would wait for one.
    handler: ({ context: { info }, reply }) =>
      jsonAnswer(reply, JSON.stringify(URL.canParse(info.url) ? new URL(info.url).host : info.name)),
  }),
  route({
    id: 'listConsulDatacenters',
    endpoint: 'GET /v1/catalog/datacenters',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    docs: {
      summary: 'List the only datacenter, as Consul does',
      tag: 'search',
      responses: { 200: Type.Array(Type.String()) },
    },
    handler: () => ok([DATACENTER]),
  }),
  rejectionRoute('rejectConsulAgentWrite', 'PUT /v1/agent/*'),
  rejectionRoute('rejectConsulCatalogWrite', 'PUT /v1/catalog/*'),
]
