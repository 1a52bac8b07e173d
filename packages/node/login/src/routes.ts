/** What a login needs. These routes are open at every node, and edge nodes answer them themselves. */
import type { Principal, Registry } from '@rollcall/core'
import { isoTime, readDenial, servicePathOf } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { fail, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { holdersRoute } from './holders.ts'
import type { Issuer } from './issuer.ts'
import { METADATA_PATH, resourceOf, resourceScopes } from './resource.ts'
import type { LoginSettings } from './settings.ts'

export interface Provider {
  readonly settings: LoginSettings
  /** The issuer at which people log in. */
  readonly issuer: Issuer
}

const texts = Type.Array(Type.String())
const LoginSchema = Type.Object({
  may_read: Type.Boolean({ description: 'True if the caller may read entities.' }),
  caller: Type.Optional(
    Type.Object(
      {
        subject: Type.String(),
        name: Type.Optional(Type.String({ description: 'The user name of a login, or the note of a token.' })),
        scopes: texts,
        teams: Type.Array(Type.String(), { description: 'Developer ids.' }),
        handles: Type.Object({}, { additionalProperties: Type.String(), description: 'Those teams by their handles.' }),
        expires_at: Type.Optional(Type.String({ format: 'date-time' })),
      },
      { description: 'The holder of a valid token.' },
    ),
  ),
  rejection: Type.Optional(Type.String({ description: 'Reason why the token of the request is not accepted.' })),
  provider: Type.Optional(
    Type.Object(
      {
        issuer: Type.String(),
        authorization_endpoint: Type.Optional(Type.String()),
        token_endpoint: Type.Optional(Type.String()),
        client_id: Type.String(),
        scopes: texts,
        parameters: Type.Object({}, { additionalProperties: Type.String() }),
        token: Type.String({ description: 'access or id: the token to send.' }),
      },
      { description: 'Where the dashboard logs in. The endpoints are missing until the issuer has answered.' },
    ),
  ),
  editor: Type.Optional(
    Type.Object(
      { client_id: Type.Optional(Type.String()), port: Type.Optional(Type.Integer()) },
      { description: "How programs on a person's machine log in. Present if the node has an issuer." },
    ),
  ),
})

export const loginRoutes = (providerNow: () => Provider | undefined): readonly Route[] => [
  route({
    id: 'getLogin',
    endpoint: 'GET /v1/login',
    access: 'public',
    // The dashboard shows nothing without it.
    cost: 'page',
    served: 'local',
    docs: { summary: 'Show what a token allows, and where to log in', tag: 'node', responses: { 200: LoginSchema } },
    handler: ({ context, request, request: { principal } }) => {
      // The token may well be valid, so the dashboard must not forget it.
      if (principal.rejection?.code === 'node_not_ready') return principal.rejection
      const [login, denial] = [providerNow(), readDenial(context, request)]
      if (denial?.code === 'node_not_ready') return denial
      return ok({
        may_read: denial === undefined,
        caller: principal.id === 'holder' ? callerJson(principal, context.registry) : undefined,
        rejection: principal.rejection?.message,
        provider: login && providerJson(login),
        editor: login && {
          client_id: login.settings.editorClientId || undefined,
          port: login.settings.editorPort || undefined,
        },
      })
    },
  }),
  holdersRoute,
  ...(['', '/mcp', '/mcp/:team/:name'] as const).map((path) =>
    route({
      id: `resource metadata ${path}`,
      endpoint: `GET ${METADATA_PATH}${path}`,
      access: 'public',
      cost: 'read',
      served: 'local',
      docs: 'unlisted',
      handler: ({ context: { info, settings }, request: { headers, params } }) => {
        const login = providerNow()
        if (login === undefined) return fail('not_found', 'this node has no issuer; see access.issuers')
        const own = path.includes(':') ? servicePathOf(params) : path
        const dialed = { headers, nodeUrl: info.url, path: own, trustProxy: settings.http.trustProxy }
        return ok(metadataJson(login, resourceOf(login.settings, dialed)))
      },
    }),
  ),
]

/** RFC 3339 has no later year. */
const LAST_MS = Date.UTC(9999, 0)

const callerJson = ({ subject, note, scopes, teams, expiresAtMs }: Principal, { cluster, names }: Registry) => ({
  subject,
  name: note || undefined,
  scopes,
  teams,
  handles: Object.fromEntries(
    teams.flatMap((id) => {
      const handle = names.handleOf(id) ?? cluster.teams.get(id)?.name
      return handle === undefined ? [] : [[handle, id]]
    }),
  ),
  expires_at: expiresAtMs === undefined ? undefined : isoTime(Math.min(expiresAtMs, LAST_MS)),
})

const providerJson = ({ settings, issuer }: Provider) =>
  settings.dashboardClientId === ''
    ? undefined
    : {
        issuer: issuer.settings.issuer,
        authorization_endpoint: issuer.endpoints?.authorization,
        token_endpoint: issuer.endpoints?.token,
        client_id: settings.dashboardClientId,
        scopes: [...new Set(['openid', 'profile', ...settings.loginScopes])],
        parameters: settings.dashboardParameters,
        token: settings.dashboardToken,
      }

export const metadataJson = ({ settings, issuer }: Provider, resource: string) => {
  const scopes = resourceScopes(settings)
  return {
    resource,
    resource_name: 'rollcall',
    authorization_servers: [issuer.settings.issuer],
    bearer_methods_supported: ['header'],
    ...(scopes.length > 0 && { scopes_supported: scopes }),
  }
}
