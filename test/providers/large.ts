/**
 * The habits of large providers, as their manuals and public bug reports describe them. These are imitations.
 *
 * `service` has what the owner of a service must set. `registry` is present if the provider can be the issuer of a cluster, and has
 * the settings of the node and the options of `rollcall login`. The table in docs/connections.md must agree with both.
 */
import { hasScope, KNOWN, OAUTH, OPENID, refusal } from './provider.ts'

const TENANT = '0b1c2d3e-0000-4000-8000-5f6a7b8c9d0e'
const offline = (asked) => hasScope(asked, 'offline_access')
const offersOffline = () => ({ scopes_supported: ['openid', 'profile', 'offline_access'] })
const refusesOffline = (asked) => offline(asked) && refusal('invalid_scope', 'unknown scope offline_access')
const WITH_OFFLINE = { 'access.login_scopes': ['offline_access'] }
const WITH_ID_TOKEN = { 'access.dashboard_token': 'id' }

const entra = (tenant) => ({
  issuerPath: `/${tenant}/v2.0`,
  documents: [`/${tenant}/v2.0${OPENID}`],
  paths: { authorize: `/${tenant}/oauth2/v2.0/authorize`, token: `/${tenant}/oauth2/v2.0/token` },
  metadata: ({ issuer }) => ({
    ...offersOffline(),
    issuer: issuer.replace('organizations', '{tenantid}'),
    code_challenge_methods_supported: undefined,
    token_endpoint_auth_methods_supported: ['client_secret_post', 'private_key_jwt', 'client_secret_basic'],
    tenant_region_scope: null,
  }),
  register: null,
  wrongRedirect: [200, '<p>AADSTS50011: this redirect URI is not one of the application</p>'],
  onLogin: ({ resource, prompt }) =>
    (resource && refusal('invalid_target', 'AADSTS9010010: the resource does not fit the scopes')) ||
    (prompt === 'consent' && refusal('access_denied', 'AADSTS90094: an admin must consent')),
  onToken: ({ isRenewal, scope, resource }) =>
    (resource && refusal('invalid_target', 'AADSTS9010010')) ||
    (isRenewal && !scope && refusal('invalid_request', 'AADSTS90009: the application asks for a token for itself')) ||
    (scope?.includes('.default') && refusal('invalid_scope', 'AADSTS70011')),
  givesRefreshToken: offline,
  answer: (tokens) => [200, { ...tokens, ext_expires_in: 3_600, scope: 'api://boards/read api://boards/.default' }],
  ended: refusal('invalid_grant', 'AADSTS700082: unused for too long'),
})

const okta = {
  metadata: offersOffline,
  register: () => [403, { errorCode: 'E0000005', errorSummary: 'Invalid session' }],
  comparesPort: true,
  onLogin: ({ scope }) => !scope && refusal('invalid_scope', 'no default scopes'),
  givesRefreshToken: offline,
  service: () => KNOWN,
}

export const LARGE = {
  Entra: {
    ...entra(TENANT),
    service: () => ({ ...KNOWN, scopes: ['api://boards/read'] }),
    registry: { settings: { 'access.login_scopes': ['api://rollcall/use'] } },
  },
  'Entra for many tenants': {
    ...entra('organizations'),
    service: ({ origin }) => ({ ...KNOWN, scopes: ['api://boards/read'], issuer: `${origin}/{tenantid}/v2.0` }),
  },
  Google: {
    paths: { authorize: '/o/oauth2/v2/auth', token: '/token' },
    description: ({ issuer }) => ({ authorization_servers: [`${issuer}/`] }),
    listsOpenly: true,
    register: null,
    wrongRedirect: [
      302,
      '',
      { location: `/signin/oauth/error?authError=${encodeURIComponent(btoa('\n\x15redirect_uri_mismatch'))}` },
    ],
    wrongClient: refusal('invalid_request', 'client_secret is missing.'),
    onLogin: refusesOffline,
    givesRefreshToken: ({ access_type, prompt }) => access_type === 'offline' && prompt === 'consent',
    rotates: false,
    audience: () => undefined,
    opaquePrefix: 'ya29.',
    service: () => KNOWN,
    registry: {
      settings: WITH_ID_TOKEN,
      options: ['--client-id', KNOWN.client_id, '--client-secret', KNOWN.client_secret],
    },
  },
  Okta: {
    ...okta,
    issuerPath: '/oauth2/default',
    documents: [`/oauth2/default${OAUTH}`, `/oauth2/default${OPENID}`, OAUTH],
    metadata: ({ origin }, path) => (path === OAUTH ? { issuer: origin } : offersOffline()),
    registry: { settings: WITH_OFFLINE },
  },
  "Okta's organization server": {
    ...okta,
    audience: () => undefined,
    registry: { settings: { ...WITH_OFFLINE, ...WITH_ID_TOKEN } },
  },
  Auth0: {
    issuerPath: '/',
    metadata: offersOffline,
    comparesPort: true,
    wrongRedirect: [403, '<h1>Callback URL mismatch</h1>'],
    secretIn: ['form'],
    wrongClient: refusal('access_denied', 'Unauthorized', 401),
    onLogin: ({ audience, resource }) =>
      !audience && resource && refusal('access_denied', `Service not found: ${resource}`),
    audience: ({ audience }) => audience,
    givesRefreshToken: offline,
    ended: refusal('invalid_grant', 'unknown refresh token', 403),
    service: () => ({ ...KNOWN, login_parameters: { audience: 'boards' } }),
    registry: { settings: { ...WITH_OFFLINE, 'access.dashboard_parameters': { audience: 'rollcall' } } },
  },
  Cognito: {
    issuerPath: '/eu-west-1_pool',
    documents: [`/eu-west-1_pool${OPENID}`],
    elsewhere: [400, { message: 'not understood' }],
    metadata: () => ({ code_challenge_methods_supported: undefined, scopes_supported: ['openid', 'profile'] }),
    register: null,
    comparesPort: true,
    wrongRedirect: [302, '', { location: '/error?error=redirect_mismatch' }],
    onLogin: refusesOffline,
    audience: ({ resource }) => resource,
    rotates: false,
    service: () => KNOWN,
    registry: { settings: WITH_ID_TOKEN },
  },
  Keycloak: {
    issuerPath: '/realms/staff',
    documents: [`/realms/staff${OPENID}`],
    metadata: () => ({ ...offersOffline(), authorization_response_iss_parameter_supported: true }),
    iss: ({ issuer }) => issuer,
    register: () => refusal('insufficient_scope', 'the policy Trusted Hosts has refused', 403),
    answer: (tokens) => [200, { ...tokens, refresh_expires_in: 0, 'not-before-policy': 0 }],
    service: () => KNOWN,
    registry: {},
  },
  JumpCloud: {
    issuerPath: '/',
    description: ({ origin }) => ({ authorization_servers: [origin], scopes_supported: ['openid'] }),
    metadata: offersOffline,
    register: null,
    secretIn: ['form'],
    onLogin: (asked) => !hasScope(asked, 'openid') && refusal('invalid_scope', 'openid is required'),
    givesRefreshToken: offline,
    audience: () => undefined,
    answer: (tokens) => [200, { ...tokens, token_type: 'bearer' }],
    ended: refusal('token_inactive', undefined, 401),
    service: () => KNOWN,
    registry: { settings: { ...WITH_OFFLINE, ...WITH_ID_TOKEN } },
  },
  Atlassian: {
    isOwnProvider: true,
    descriptionPath: '/none',
    challenge: () => 'Bearer realm="OAuth"',
    documents: [OAUTH],
    metadata: ({ otherOrigin }) => ({ issuer: otherOrigin, token_endpoint: `${otherOrigin}/token` }),
    ended: refusal('unauthorized_client', 'refresh_token is invalid', 403),
    service: ({ otherOrigin }) => ({ issuer: otherOrigin }),
  },
  GitHub: {
    issuerPath: '/login/oauth',
    documents: [`${OAUTH}/login/oauth`],
    register: null,
    wrongClient: refusal('incorrect_client_credentials', undefined, 200),
    wrongCode: refusal('bad_verification_code', undefined, 200),
    answer: (tokens, { accept }) => [
      200,
      accept === 'application/json' ? { ...tokens, token_type: 'bearer' } : `${new URLSearchParams(tokens)}`,
    ],
    ended: refusal('bad_refresh_token', undefined, 200),
    service: () => KNOWN,
  },
  Slack: {
    isOwnProvider: true,
    documents: [OAUTH],
    metadata: ({ otherOrigin }) => ({
      issuer: otherOrigin,
      token_endpoint_auth_methods_supported: ['client_secret_post'],
    }),
    register: null,
    secretIn: ['form'],
    wrongClient: [200, { ok: false, error: 'bad_client_secret' }],
    wrongCode: [200, { ok: false, error: 'invalid_code' }],
    onLogin: ({ scope }) => !scope && refusal('invalid_scope'),
    answer: (tokens) => [200, { ok: true, authed_user: { ...tokens, token_type: 'user' } }],
    ended: [200, { ok: false, error: 'invalid_refresh_token' }],
    service: ({ otherOrigin }) => ({ ...KNOWN, issuer: otherOrigin }),
  },
}
