/** Habits of other providers and servers, each from a public bug report of another product. A login must last at all of them. */
import { hasScope, KNOWN, OAUTH, OPENID, RESOURCE, refusal } from './provider.ts'

const withoutDescription = { isOwnProvider: true, descriptionPath: '/none', challenge: () => 'Bearer' }
const listing =
  (...scopes_supported) =>
  () => ({ scopes_supported })
const only =
  (isRight, error) =>
  (...given) =>
    !isRight(...given) && refusal(error)
const known = { register: null, service: () => KNOWN }
const needsResource = only(({ resource }, { url }) => resource === url, 'invalid_target')
const ODD_SECRET = 'a:b%20c+d'

export const REPORTED = {
  'a registration gets a secret that it has not asked for (openai/codex#40928)': {
    register: (client) => [
      201,
      { ...client, client_secret: 'given', token_endpoint_auth_method: 'client_secret_post' },
    ],
    secretIn: ['form'],
  },
  'every unknown path is a page (outline/outline#11572)': {
    ...withoutDescription,
    documents: [OPENID],
    elsewhere: [200, '<html></html>'],
  },
  'a renewal has no refresh token (knowsuchagency/mcp2cli#58)': { rotates: false },
  'the resource is an origin without a slash (anthropics/claude-code#52871)': {
    description: ({ serverOrigin }) => ({ resource: serverOrigin }),
    onLogin: only(({ resource }, { serverOrigin }) => resource === serverOrigin, 'invalid_target'),
    onToken: only(({ resource }, grant) => resource === grant.resource, 'invalid_target'),
  },
  'any scope is refused (cloudflare/mcp-server-cloudflare#457)': {
    description: listing(),
    onLogin: only(({ scope }) => scope === undefined, 'invalid_scope'),
  },
  'tokens come as a form unless JSON is asked for (vercel/ai#10899)': {
    answer: (tokens, { accept }) => [200, accept === 'application/json' ? tokens : `${new URLSearchParams(tokens)}`],
  },
  'the resource is a list (github/copilot-cli#4439)': {
    description: ({ url }) => ({ resource: [url] }),
    onLogin: needsResource,
  },
  'a registration needs scopes (openai/codex#20503)': {
    register: (client) => (client.scope ? [201, client] : refusal('invalid_request')),
  },
  'a renewal must have no scopes (danny-avila/LibreChat#13412)': {
    onToken: only(({ scope }) => scope === undefined, 'invalid_request'),
  },
  'only the challenge names the metadata and the scope (vercel-labs/fx#481)': {
    descriptionPath: `/v1${RESOURCE}`,
    challenge: ({ descriptionUrl }) => `Bearer scope="boards:use", resource_metadata="${descriptionUrl}"`,
    onLogin: only(({ scope }) => scope === 'boards:use', 'invalid_scope'),
  },
  'the secret counts only in the form, whatever the metadata says (archestra-ai/archestra#7977)': {
    ...known,
    metadata: () => ({ token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post'] }),
    secretIn: ['form'],
  },
  'PKCE is not announced (anthropics/claude-code#13275)': {
    documents: [OPENID],
    metadata: () => ({ code_challenge_methods_supported: undefined }),
  },
  'tokens expire in 0 seconds (QwenLM/qwen-code#5355)': { answer: (tokens) => [200, { ...tokens, expires_in: 0 }] },
  'a client gets only the scopes of its registration (formbricks/formbricks#8406)': {
    metadata: listing('read', 'offline_access'),
    onLogin: only(({ scope }, _, client) => scope === client.scope, 'invalid_scope'),
  },
  'the address of the login page has another resource (can1357/oh-my-pi#10299)': {
    metadata: ({ origin }) => ({ authorization_endpoint: `${origin}/authorize?resource=urn:other` }),
    onLogin: needsResource,
  },
  'the first well-known path answers 401 (modelcontextprotocol/typescript-sdk#2783)': {
    descriptionPath: RESOURCE,
    challenge: () => 'Bearer',
    onRequest: ({ path }) => path === `${RESOURCE}/mcp` && [401, {}],
  },
  'numbers come as text (LibreChat-AI/librechat.ai#420)': {
    answer: (tokens) => [200, { ...tokens, expires_in: '5250' }],
  },
  'offline_access is refused (anthropics/claude-code#41610)': {
    metadata: listing('openid', 'profile'),
    onLogin: only((asked) => !hasScope(asked, 'offline_access'), 'invalid_scope'),
  },
  'a challenge names two places, and the first is empty (getsentry/sentry-mcp#939)': {
    challenge: ({ serverOrigin, descriptionUrl }) =>
      `Bearer resource_metadata="${serverOrigin}${RESOURCE}", resource_metadata="${descriptionUrl}"`,
  },
  'a registration does not say where its secret goes (patvice/ruby_llm-mcp#137)': {
    register: ({ token_endpoint_auth_method: _, ...client }) => [201, { ...client, client_secret: 'given' }],
    secretIn: ['form'],
    wrongClient: [400, 'invalid input'],
  },
  'a renewal must not repeat the scopes that were granted (github/copilot-cli#4464)': {
    answer: (tokens) => [200, { ...tokens, scope: 'read .default' }],
    onToken: only((form) => !hasScope(form, '.default'), 'invalid_scope'),
  },
  'the server has no metadata of its own (code-yeongyu/oh-my-openagent#2673)': withoutDescription,
  'the parameters of other providers are refused (supabase/mcp#177)': {
    onLogin: only(({ access_type, prompt, audience }) => !(access_type ?? prompt ?? audience), 'invalid_request'),
  },
  'tokens come with the status 201 (pocketpaw/pocketpaw#786)': { answer: (tokens) => [201, tokens] },
  'the root describes another issuer (MCPJam/inspector#1002)': {
    issuerPath: '/oauth2/staff',
    documents: [OAUTH, `/oauth2/staff${OAUTH}`, `/oauth2/staff${OPENID}`],
    metadata: ({ origin }, path) => (path === OAUTH ? { issuer: origin, token_endpoint: `${origin}/other` } : {}),
  },
  'offline_access needs prompt=consent (better-auth/better-auth#3411)': {
    metadata: listing('offline_access'),
    givesRefreshToken: (asked) => hasScope(asked, 'offline_access') && asked.prompt === 'consent',
  },
  'the address of the server has a query (PrefectHQ/fastmcp#2966)': {
    service: ({ url }) => ({ url: `${url}?board=7` }),
    onLogin: needsResource,
  },
  'the secret must be in one place (unslothai/unsloth#10141)': known,
  'a challenge has spaces and single quotes (QwenLM/qwen-code#5343)': {
    descriptionPath: '/described',
    challenge: ({ descriptionUrl }) => `Bearer resource_metadata = '${descriptionUrl}'`,
  },
  'the login page is at another origin (CodSpeedHQ/codspeed#523)': {
    isOwnProvider: true,
    metadata: ({ otherOrigin }) => ({ authorization_endpoint: `${otherOrigin}/authorize` }),
  },
  "a person's token is nested (coder/coder#26150)": { answer: (tokens) => [200, { ok: true, authed_user: tokens }] },
  'a registration needs both grant types (PrefectHQ/fastmcp#2460)': {
    register: (client) =>
      client.grant_types.includes('refresh_token') ? [201, client] : refusal('invalid_client_metadata'),
  },
  'the document of OpenID Connect names another login page (preset-io/agor#819)': {
    metadata: ({ origin }, path) => (path === OPENID ? { authorization_endpoint: `${origin}/other` } : {}),
  },
  'a renewal without scopes gets a useless token (anthropics/claude-code#89862)': {
    onToken: ({ isRenewal, scope }) => isRenewal && !scope && [200, { token_type: 'Bearer', access_token: 'useless' }],
    service: () => ({ login_parameters: { scope: 'read' } }),
  },
  'an expired token gets the error of a tool, and no 401 (wbopan/things-cloud-mcp#28)': {
    answer: (tokens) => [200, { ...tokens, expires_in: 1e-9 }],
    onCall: (grant, id) =>
      !grant && [200, { jsonrpc: '2.0', id, result: { isError: true, content: [{ type: 'text', text: 'expired' }] } }],
  },
  'the secret in the header must be encoded (BerriAI/litellm#31635)': {
    register: null,
    secret: ODD_SECRET,
    secretIn: ['header'],
    decodesHeader: true,
    service: () => ({ ...KNOWN, client_secret: ODD_SECRET }),
  },
}
