/**
 * `GET /openapi.json`: the OpenAPI document generated from the declared routes. `GET /docs` renders it. AgentDNS uses the
 * paths `/swagger/` and `/swagger/doc.json`.
 */

import { EntitySchema, ErrorSchema, EventSchema } from '@rollcall/answers'
import type { DeclaredRoute } from '@rollcall/http'
import { NO_COMPILERS, pathOfRoute, SECURITY_SCHEMES } from '@rollcall/http'
import { ok } from '@rollcall/protocol'
import Fastify from 'fastify'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { BindingSchema, DeveloperSchema } from '../views/naming-schemas.ts'
import { assetRoute } from './asset.ts'
import { describeRoute } from './describe-route.ts'

/** The generator reads the routes of an application. It gets one of its own, because most nodes never need to load it. */
const describeRoutes = async (routes: readonly DeclaredRoute<never>[], context: GatewayContext): Promise<unknown> => {
  const app = Fastify({ schemaController: { compilersFactory: NO_COMPILERS } })
  app.addSchema(EntitySchema)
  app.addSchema(ErrorSchema)
  app.addSchema(EventSchema)
  app.addSchema(DeveloperSchema)
  app.addSchema(BindingSchema)
  await app.register(import('@fastify/swagger'), {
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
  for (const declared of routes) {
    const [method = ''] = declared.endpoint.split(' ')
    app.route({ method, url: pathOfRoute(declared), exposeHeadRoute: false, config: { declared }, handler: () => '' })
  }
  await app.ready()
  return app.swagger()
}

export const openapiRoutes = (allRoutes: () => readonly DeclaredRoute<never>[]): readonly Route[] => {
  let document: Promise<unknown> | undefined
  return [
    ...(['GET /openapi.json', 'GET /swagger/doc.json'] as const).map((endpoint) =>
      route({
        id: `description ${endpoint}`,
        endpoint,
        access: 'public',
        cost: 'read',
        served: 'local',
        docs: 'unlisted',
        handler: async ({ context }) => {
          document ??= describeRoutes(allRoutes(), context)
          return ok(await document)
        },
      }),
    ),
    assetRoute('/docs', 'docs.html'),
    assetRoute('/swagger', 'docs.html'),
    assetRoute('/pages/docs.js', 'docs.js'),
    assetRoute('/pages/page.css', 'page.css'),
  ]
}
