/**
 * The habits of large providers, as their manuals and public bug reports describe them. These are imitations. Where a habit depends on
 * the set-up, a mock has the stricter one. The comment on each names its main sources, and the details for which there is none.
 *
 * `service` has what the owner of a service must set. `registry` is present if the provider can be the issuer of a cluster, and has
 * the settings of the node and the options of `rollcall login`. docs/connections.md and docs/login.md must agree with them.
 */
import { hasScope, KNOWN, OAUTH, OPENID, refusal } from './provider.ts'

const TENANT = '0b1c2d3e-0000-4000-8000-5f6a7b8c9d0e'
const offline = (asked) => hasScope(asked, 'offline_access')
const offersOffline = () => ({ scopes_supported: ['openid', 'profile', 'offline_access'] })
const refusesOffline = (asked) => offline(asked) && refusal('invalid_scope', 'unknown scope offline_access')
const WITH_OFFLINE = { 'access.login_scopes': ['offline_access'] }
const WITH_ID_TOKEN = { 'access.dashboard_token': 'id' }

const hasOtherScope = ({ scope = '' }, allowed) => scope.split(' ').some((one) => !allowed.test(one))
const OF_OPENID = /^(?:openid|profile|email|phone|offline_access)$/

/** MicrosoftDocs/entra-docs (v2-oauth2-auth-code-flow, reply-url, access-tokens). Assumed: the statuses of its pages of errors. */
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
  comparesPort: true,
  wrongRedirect: [200, '<p>AADSTS50011: this redirect URI is not one of the application</p>'],
  onLogin: ({ resource, prompt }) =>
    (resource && refusal('invalid_target', 'AADSTS9010010: the resource does not fit the scopes')) ||
    (prompt === 'consent' && refusal('access_denied', 'AADSTS90094: an admin must consent')),
  onToken: ({ isRenewal, scope, resource }) =>
    (resource && refusal('invalid_target', 'AADSTS9010010')) ||
    (isRenewal && !scope && refusal('invalid_request', 'AADSTS90009: the application asks for a token for itself')) ||
    (scope?.includes('/.default') &&
      hasOtherScope({ scope }, /^[^/]*$|\/\.default$/) &&
      refusal('invalid_scope', 'AADSTS70011')),
  givesRefreshToken: offline,
  answer: (tokens) => [200, { ...tokens, ext_expires_in: 3_600, scope: 'api://boards/read api://boards/.default' }],
  ended: refusal('invalid_grant', 'AADSTS700082: unused for too long'),
})

/** okta/okta-developer-docs (auth-servers, refresh-tokens, oidc). Assumed: that the metadata lists offline_access. */
const okta = {
  paths: { authorize: '/oauth2/v1/authorize', token: '/oauth2/v1/token' },
  answer: ({ id_token, ...tokens }, _, form) => [
    200,
    form.refresh_token && !hasScope(form, 'openid') ? tokens : { ...tokens, id_token },
  ],
  metadata: offersOffline,
  register: () => [403, { errorCode: 'E0000005', errorSummary: 'Invalid session' }],
  comparesPort: true,
  onLogin: ({ scope }) => !scope && refusal('invalid_scope', 'no default scopes'),
  givesRefreshToken: offline,
  service: () => KNOWN,
}

/** Its manual on oauth.v2.access and oauth.v2.user.access. Assumed: the status 200 of its errors. */
const slack = {
  isOwnProvider: true,
  documents: [OAUTH],
  metadata: ({ otherOrigin }) => ({
    token_endpoint: `${otherOrigin}/token`,
    token_endpoint_auth_methods_supported: ['client_secret_post'],
  }),
  register: null,
  wrongClient: [200, { ok: false, error: 'bad_client_secret' }],
  wrongCode: [200, { ok: false, error: 'invalid_code' }],
  onLogin: ({ scope }) => !scope && refusal('invalid_scope'),
  answer: (tokens) => [200, { ok: true, ...tokens, token_type: 'user', authed_user: { id: 'U1' } }],
  ended: [200, { ok: false, error: 'invalid_refresh_token' }],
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
  // Reports that quote its manual and its answers, such as modelcontextprotocol/python-sdk#1919. Assumed: the form of its tokens.
  Google: {
    iss: ({ issuer }) => issuer,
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
    onLogin: (asked) => refusesOffline(asked) || (!asked.scope && refusal('invalid_request', 'scope is missing')),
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
    description: () => ({ scopes_supported: ['openid'] }),
    onLogin: (asked) => hasOtherScope(asked, OF_OPENID) && refusal('invalid_scope', 'no custom scopes here'),
    audience: () => undefined,
    registry: { settings: { ...WITH_OFFLINE, ...WITH_ID_TOKEN } },
  },
  // Its manual on refresh tokens and on the parameter resource, and github/copilot-cli#4793. Assumed: the statuses of its pages.
  Auth0: {
    register: () => [400, { error: 'Bad Request', message: 'dynamic client registration is disabled' }],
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
  // awsdocs/amazon-cognito-developer-guide (authorization-endpoint, token-endpoint), and PrefectHQ/fastmcp#2149.
  Cognito: {
    issuerPath: '/eu-west-1_pool',
    documents: [`/eu-west-1_pool${OPENID}`],
    elsewhere: [400, { message: 'not understood' }],
    metadata: () => ({ code_challenge_methods_supported: undefined, scopes_supported: ['openid', 'profile'] }),
    register: null,
    comparesPort: true,
    wrongRedirect: [302, '', { location: '/error?error=redirect_mismatch' }],
    wrongClient: refusal('invalid_client'),
    onLogin: (asked) =>
      refusesOffline(asked) ||
      (asked.resource &&
        hasOtherScope(asked, OF_OPENID) &&
        refusal('invalid_request', 'for resource-binding, the scopes must be those of the resource')),
    onToken: (_, { resource }) => resource && refusal('invalid_grant'),
    audience: () => undefined,
    rotates: false,
    service: () => ({ ...KNOWN, login_parameters: { resource: '' } }),
    registry: { settings: WITH_ID_TOKEN },
  },
  // keycloak/keycloak (offline.adoc, mcp-authz-server.adoc). test/browser/keycloak.faults.test.ts runs the real one.
  Keycloak: {
    issuerPath: '/realms/staff',
    documents: [`/realms/staff${OPENID}`, `${OAUTH}/realms/staff`],
    metadata: () => ({ ...offersOffline(), authorization_response_iss_parameter_supported: true }),
    iss: ({ issuer }) => issuer,
    register: () => refusal('insufficient_scope', 'the policy Trusted Hosts has refused', 403),
    answer: (tokens) => [200, { ...tokens, refresh_expires_in: 0, 'not-before-policy': 0 }],
    service: () => KNOWN,
    registry: {},
  },
  // anomalyco/opencode#50036 has its issuer. The rest is assumed, from its page on OpenID Connect and from Ory's Hydra.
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
  // atlassian/atlassian-mcp-server#148 and #254. Assumed: the host of the token endpoint of /v1/mcp.
  Atlassian: {
    issuerPath: '/tenant',
    documents: [`${OAUTH}/tenant`],
    description: () => ({ scopes_supported: ['read', 'offline_access'] }),
    givesRefreshToken: offline,
    ended: refusal('unauthorized_client', 'refresh_token is invalid', 403),
  },
  'Atlassian at /v1/mcp': {
    isOwnProvider: true,
    descriptionPath: '/none',
    challenge: () => 'Bearer realm="OAuth"',
    documents: [OAUTH],
    metadata: ({ otherOrigin }) => ({ issuer: otherOrigin, token_endpoint: `${otherOrigin}/token` }),
    ended: refusal('unauthorized_client', 'refresh_token is invalid', 403),
    service: ({ otherOrigin }) => ({ issuer: otherOrigin }),
  },
  // github/docs (authorizing-oauth-apps, and its pages on errors). Assumed: the status 200 of those errors.
  GitHub: {
    iss: ({ issuer }) => issuer,
    wrongRedirect: [302, '', { location: 'https://rollcall.example.org/registered?error=redirect_uri_mismatch' }],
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
  Slack: slack,
  'Slack, with the tokens of a bot': {
    ...slack,
    answer: (tokens) => [200, { ok: true, authed_user: { ...tokens, token_type: 'user' } }],
  },
}
