/**
 * `GET /openapi.json`: the OpenAPI document generated from the declared routes. `GET /docs` renders it. AgentDNS uses the
 * paths `/swagger/` and `/swagger/doc.json`.
 */

import swagger from '@fastify/swagger'
import { SECURITY_SCHEMES } from '@rollcall/http'
import { ok } from '@rollcall/protocol'
import type { FastifyInstance } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { BindingSchema, DeveloperSchema } from '../views/naming-schemas.ts'
import { EntitySchema, ErrorSchema, EventSchema } from '../views/schemas.ts'
import { assetRoute } from './asset.ts'
import { describeRoute } from './describe-route.ts'

/** Registers the OpenAPI generator. Routes registered earlier are missing from the document. */
export const describeRoutes = async (app: FastifyInstance, context: GatewayContext): Promise<void> => {
  app.addSchema(EntitySchema)
  app.addSchema(ErrorSchema)
  app.addSchema(EventSchema)
  app.addSchema(DeveloperSchema)
  app.addSchema(BindingSchema)
  await app.register(swagger, {
    openapi: {
      openapi: '3.1.0',
      info: {
        title: 'rollcall',
        version: context.info.version,
        description: 'Distributed registry for AI agents and services, compatible with unmodified Zynd clients.',
        license: { name: 'MIT', identifier: 'MIT' },
      },
      components: { securitySchemes: SECURITY_SCHEMES },
      servers: [{ url: context.info.url === '' ? '/' : context.info.url }],
      tags: [
        { name: 'entities', description: 'Agents and services' },
        { name: 'search', description: 'Search for agents and services' },
        { name: 'developers', description: 'Developers, their handles, and the names of their entities' },
        { name: 'heartbeat', description: 'Sockets for heartbeats' },
        { name: 'events', description: 'Live registry events' },
        { name: 'node', description: 'This node and its peers' },
      ],
    },
    transform: ({ url, route: { config } }) => ({ url, schema: describeRoute(config?.declared) }),
    refResolver: {
      buildLocalReference: (json, _base, _fragment, index) =>
        typeof json.$id === 'string' ? json.$id : `schema-${index}`,
    },
  })
}

export const openapiRoutes = (): readonly Route[] => [
  ...(['GET /openapi.json', 'GET /swagger/doc.json'] as const).map((endpoint) =>
    route({
      id: `description ${endpoint}`,
      endpoint,
      access: 'public',
      cost: 'read',
      served: 'local',
      docs: 'unlisted',
      handler: ({ request }) => ok(request.server.swagger()),
    }),
  ),
  assetRoute('/docs', 'docs.html'),
  assetRoute('/swagger', 'docs.html'),
  assetRoute('/pages/docs.js', 'docs.js'),
  assetRoute('/pages/page.css', 'page.css'),
]
