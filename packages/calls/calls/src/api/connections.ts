/** `/v1/connections`: the accounts and keys with which a caller's calls run. */
import type { Viewer } from '@rollcall/access'
import { ConnectingSchema, ConnectionListSchema, ConnectionSchema } from '@rollcall/answers'
import { allows, type Principal, scopeDenial } from '@rollcall/core'
import {
  type Field,
  field,
  inBody,
  inQuery,
  invalidField,
  mapResult,
  readDenial,
  requestContext,
  SUBJECT_CHARS_MAX,
} from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import {
  CLIENT_DOCUMENT_PATH,
  clientDocumentOf,
  type Failure,
  fail,
  LOGIN_LIMITS,
  loginClientOf,
  ok,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { endsOf } from '../logins/ended.ts'
import type { Connections } from '../sending/connections.ts'
import { ID_CHARS_MAX } from '../services/tool-id.ts'
import { texts } from './rules.ts'

const RULES = { access: 'everyone', admitsCallers: true, served: 'forwarded', needsReady: true } as const
const OF_CALLER = 'Requires a token or a login with the scope call.'
const SERVICE = field.text(ID_CHARS_MAX, { description: 'Id, NAME or TEAM/NAME of a service.' })

const ALSO = field.flag({
  description: "Keeps the caller's connections at the other instances. Calls then use any of them.",
})

/** Its failure quotes nothing. */
const secret = (description: string): Field<string> => ({
  schema: Type.Optional(Type.String({ description })),
  read: (value = '', name) =>
    typeof value === 'string' && value.length <= LOGIN_LIMITS.secretCharsMax
      ? ok(value.trim())
      : invalidField(name, `a text of at most ${LOGIN_LIMITS.secretCharsMax} characters`),
})

const denialOf = (caller: Principal): Failure | undefined => {
  if (!allows(caller, 'call')) return scopeDenial(caller, 'call', 'a connection belongs to a caller')
  // No watcher could learn that such a token has ended, and would keep its credentials.
  return (
    caller.isLocal && fail('forbidden', 'a token of a single node has no connections; use one of `rollcall team token`')
  )
}

const viewerOf = ({ context, request }: Pick<Call, 'context' | 'request'>): Viewer => ({
  caller: request.principal,
  sees: readDenial(context, request, undefined) === undefined ? 'all' : 'usable',
})

export const connectionRoutes = (connections: Connections): readonly Route[] => [
  route({
    ...RULES,
    id: 'listConnections',
    endpoint: 'GET /v1/connections',
    cost: 'read',
    query: inQuery({ service: SERVICE }),
    docs: {
      summary: 'List the services that ask for a login or a key, and whether the caller has connected them',
      description: OF_CALLER,
      tag: 'search',
      responses: { 200: ConnectionListSchema },
    },
    handler: async (call) => {
      const [{ principal }, { service }] = [call.request, call.query]
      const denial = denialOf(principal)
      if (denial !== undefined) return denial
      const caller = principal.subject
      if (service === '') return ok({ caller, connections: [...(await connections.list(principal))] })
      return mapResult(await connections.show(viewerOf(call), service), (one) => ({ caller, connections: [one] }))
    },
  }),
  route({
    ...RULES,
    id: 'addConnection',
    endpoint: 'POST /v1/connections',
    cost: 'write',
    body: inBody({
      service: SERVICE,
      instance: field.text(ID_CHARS_MAX, {
        description: 'As the list has shown it, so that no other one gets the credential.',
      }),
      key: secret('For a service that asks for a key. Without one, a login by OAuth begins.'),
      also: ALSO,
    }),
    docs: {
      summary: "Give the caller's key to the watcher of a service, or begin a login",
      description: OF_CALLER,
      tag: 'search',
      responses: { 200: ConnectingSchema },
    },
    handler: async (call) =>
      denialOf(call.request.principal) ?? connections.connect(viewerOf(call), call.body, requestContext(call.request)),
  }),
  route({
    ...RULES,
    id: 'finishConnection',
    endpoint: 'POST /v1/connections/callback',
    cost: 'write',
    body: inBody({
      state: secret('Like the others, as the provider has sent it to the redirect URI.'),
      code: secret('It counts once.'),
      iss: secret('Required if the provider announces it.'),
      error: secret('In place of a code.'),
      error_description: secret('Beside an error.'),
      also: ALSO,
    }),
    docs: {
      summary: 'Complete a login with the answer of the provider',
      description: `Only the caller who has begun the login can complete it. ${OF_CALLER}`,
      tag: 'search',
      responses: { 200: ConnectionSchema },
    },
    handler: async ({ request, body: { error_description: reason, also, ...answer } }) => {
      const error = answer.error && reason ? `${answer.error}: ${reason}` : answer.error
      return (
        denialOf(request.principal) ??
        connections.finish(request.principal, { ...answer, error }, also, requestContext(request))
      )
    },
  }),
  route({
    ...RULES,
    id: 'endConnection',
    endpoint: 'DELETE /v1/connections',
    cost: 'write',
    query: inQuery({ service: SERVICE }),
    docs: {
      summary: "Delete the caller's login or key at the watchers of a service",
      description: OF_CALLER,
      tag: 'search',
      responses: { 200: ConnectionSchema },
    },
    handler: async (call) =>
      denialOf(call.request.principal) ??
      connections.end(viewerOf(call), call.query.service, requestContext(call.request)),
  }),
  route({
    id: 'findEndedCallers',
    endpoint: 'POST /v1/connections/ended',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    body: inBody({
      callers: texts(LOGIN_LIMITS.callersMax, 'Subjects, such as token:4f0c9a1e77b2.', SUBJECT_CHARS_MAX),
    }),
    docs: {
      summary: 'Find the callers whose tokens or logins are no longer valid',
      description: 'Watchers ask this, and then delete the credentials of those callers. Requires the scope register.',
      tag: 'search',
      responses: {
        200: Type.Object({
          ended: Type.Record(Type.String(), Type.Number(), { description: 'By subject, in milliseconds since 1970.' }),
        }),
      },
    },
    handler: ({ context: { registry, clock }, request: { principal }, body }) => {
      if (!allows(principal, 'register')) return scopeDenial(principal, 'register', 'only watchers ask this')
      return ok({ ended: endsOf(registry, body.callers, clock.wallMs()) })
    },
  }),
]

/** A provider fetches it without a token. It says nothing but the address of the dashboard. */
export const clientDocumentRoute = (redirectUri: string): Route =>
  route({
    id: 'getClientDocument',
    endpoint: `GET ${CLIENT_DOCUMENT_PATH}`,
    access: 'public',
    cost: 'read',
    served: 'local',
    docs: {
      summary: 'Describe the OAuth client of watchers, for a provider that takes this URL as its id',
      tag: 'search',
      responses: {
        200: Type.Object({
          client_id: Type.String(),
          client_name: Type.String(),
          redirect_uris: Type.Array(Type.String()),
          grant_types: Type.Array(Type.String()),
          response_types: Type.Array(Type.String()),
          token_endpoint_auth_method: Type.String(),
        }),
      },
    },
    handler: () =>
      redirectUri.startsWith('https:')
        ? ok({
            client_id: clientDocumentOf(redirectUri),
            ...loginClientOf(redirectUri),
            token_endpoint_auth_method: 'none',
          })
        : fail('not_found', 'the document of a client needs an https URL in http.dashboard_url'),
  })
