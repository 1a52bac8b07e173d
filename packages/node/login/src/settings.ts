/** Settings for the tokens of OpenID Connect issuers. */
import { LIMITS, LOGIN_SCOPES } from '@rollcall/protocol'
import type { ConfigOf, Setting } from '@rollcall/settings'

const ISSUER_FIELDS = [
  {
    key: 'issuer',
    kind: 'text',
    default: '',
    required: true,
    reason: 'URL of the issuer, exactly as in the claim iss.',
  },
  {
    key: 'audiences',
    kind: 'list',
    default: [],
    max: 64,
    required: true,
    reason:
      'The claim aud must contain one of these. Use the URL at which clients reach the cluster; for Entra, the client id of the API.',
  },
  {
    key: 'keys_url',
    kind: 'text',
    default: '',
    reason: 'URL of the key set. By default, the discovery document of the issuer names it.',
  },
  {
    key: 'keys_file',
    kind: 'text',
    default: '',
    path: true,
    reason: 'File with the JSON Web Key Set, for an issuer that the node cannot reach.',
  },
  {
    key: 'ca_file',
    kind: 'text',
    default: '',
    path: true,
    reason: 'Certificates (PEM) that the node trusts for this issuer, in place of the public ones.',
  },
  {
    key: 'token_file',
    kind: 'text',
    default: '',
    secretFile: true,
    reason: 'File with a bearer token that the node sends when it fetches the keys, as Kubernetes requires.',
  },
] as const satisfies readonly Setting[]

const GRANT_FIELDS = [
  { key: 'issuer', kind: 'text', default: '', reason: 'Issuer of the tokens. Required if there are several.' },
  {
    key: 'claims',
    kind: 'pairs',
    default: {},
    max: 32,
    required: true,
    reason: 'Claims that the token must all have, such as { groups = "platform" }. * stands for any characters.',
  },
  { key: 'scopes', kind: 'list', default: [], choices: LOGIN_SCOPES, max: 16, reason: 'What the token may do.' },
  {
    key: 'teams',
    kind: 'list',
    default: [],
    max: LIMITS.teamsMax,
    reason: 'Teams of the token: developer ids or handles.',
  },
  { key: 'teams_claim', kind: 'text', default: '', reason: 'Claim whose values name further teams.' },
] as const satisfies readonly Setting[]

export const LOGIN_SETTINGS = [
  {
    key: 'access.issuers',
    kind: 'tables',
    default: [],
    fields: ISSUER_FIELDS,
    max: 64,
    reason: 'OpenID Connect issuers whose tokens this node accepts. People and MCP clients log in at the first one.',
  },
  {
    key: 'access.grants',
    kind: 'tables',
    default: [],
    fields: GRANT_FIELDS,
    max: 4_096,
    reason: 'Scopes and teams for the tokens of issuers. A token gets those of all grants that match it.',
  },
  {
    key: 'access.login_scopes',
    kind: 'list',
    default: [],
    max: 32,
    reason:
      'OAuth scopes that the dashboard and MCP clients ask the issuer for. The dashboard adds openid and profile.',
  },
  {
    key: 'access.dashboard_client_id',
    kind: 'text',
    default: '',
    reason: 'Id of a public client at the first issuer. If it is empty, the dashboard only takes tokens.',
  },
  {
    key: 'access.dashboard_parameters',
    kind: 'pairs',
    default: {},
    max: 16,
    reason: 'Further parameters of the login of the dashboard, such as resource or audience. Anyone can read them.',
  },
  {
    key: 'access.dashboard_token',
    kind: 'choice',
    default: 'access',
    choices: ['access', 'id'],
    reason: 'Token that the dashboard sends. Choose id if the access tokens of the issuer are not JSON Web Tokens.',
  },
  {
    key: 'access.editor_client_id',
    kind: 'text',
    default: '',
    reason: 'Id of a public client for editors that log in by themselves, if the issuer lets no client register.',
  },
  {
    key: 'access.editor_port',
    kind: 'integer',
    unit: '',
    min: 0,
    max: 65_535,
    default: 0,
    reason: 'Port at which editors and `rollcall login` wait for the issuer, if it compares that. 0 lets them choose.',
  },
] as const satisfies readonly Setting[]

/** Absent texts are empty. */
export type LoginSettings = ConfigOf<typeof LOGIN_SETTINGS>['access']
export type IssuerSettings = LoginSettings['issuers'][number]
export type Grant = LoginSettings['grants'][number]
