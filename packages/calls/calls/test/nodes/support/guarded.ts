/** An MCP server with sessions that is its own strict OAuth provider: a code and a refresh token work once, and a second use ends the grant. */
import { createHash, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'

export const WHOAMI = { command: process.execPath, args: [fileURLToPath(new URL('./whoami.mjs', import.meta.url))] }

const TOOLS = ['whoami', 'fail', 'purge'].map((name) => ({ name, inputSchema: { type: 'object' } }))

export const startGuarded = async ({ tokenSeconds = 3_600, registers = true, isOpen = false } = {}) => {
  const state = {
    tokenSeconds,
    isProviderDown: false,
    /** By id. */
    clients: new Map([['known', { secret: 'secret-of-the-client' }]]),
    /** Users by key. */
    keys: new Map(),
    /** Users by id. */
    sessions: new Map(),
    /** Every code and token that it has issued. */
    issued: [],
    /** The method, the user and the headers of each request that was let in. */
    seen: [],
    refreshes: 0,
    reuses: 0,
  }
  const [codes, tokens, refreshTokens] = [new Map(), new Map(), new Map()]
  const issue = (table, value) => {
    const secret = `planted-${randomUUID()}`
    state.issued.push(secret)
    table.set(secret, value)
    return secret
  }
  const tokensOf = (grant) => ({
    token_type: 'Bearer',
    access_token: issue(tokens, { grant, endMs: Date.now() + 1_000 * state.tokenSeconds }),
    refresh_token: state.givesNoRefreshToken ? undefined : issue(refreshTokens, { grant }),
    expires_in: state.tokenSeconds,
  })
  const token = (form, { authorization = '' }) => {
    const [id, secret] = authorization ? atob(authorization.slice(6)).split(':') : [form.get('client_id')]
    if (state.isProviderDown) return [503, {}]
    if (!state.clients.has(id) || state.clients.get(id).secret !== secret) return [401, { error: 'invalid_client' }]
    const isRefresh = form.get('grant_type') === 'refresh_token'
    const held = isRefresh ? refreshTokens.get(form.get('refresh_token')) : codes.get(form.get('code'))
    if (held?.isUsed) {
      state.reuses++
      held.grant.hasEnded = true
    }
    const challenge = createHash('sha256')
      .update(form.get('code_verifier') ?? '')
      .digest('base64url')
    if (
      held === undefined ||
      held.grant.hasEnded ||
      held.grant.client !== id ||
      (!isRefresh && held.challenge !== challenge)
    )
      return [
        400,
        { error: 'invalid_grant', error_description: `cannot use ${form.get('refresh_token') ?? form.get('code')}` },
      ]
    held.isUsed = true
    state.refreshes += Number(isRefresh)
    return [200, tokensOf(held.grant)]
  }
  const mcp = (verb, headers, body) => {
    const held = tokens.get(headers.authorization?.replace('Bearer ', ''))
    const grant = held?.endMs > Date.now() && !held.grant.hasEnded ? held.grant : undefined
    const user = isOpen ? 'anybody' : (grant?.user ?? state.keys.get(headers['x-key']))
    const metadata = `resource_metadata="${origin}/metadata"`
    if (user === undefined) return [401, {}, { 'www-authenticate': `Bearer ${metadata}, scope="read"` }]
    const { id, method = verb, params } = JSON.parse(body || '{}')
    const session = method === 'initialize' ? randomUUID() : headers['mcp-session-id']
    if (method === state.refusedMethod) return [401, {}]
    if (method === 'initialize') state.sessions.set(session, user)
    const isKnown = state.trustsHandshake ? state.sessions.has(session) : state.sessions.get(session) === user
    if (!isKnown) return (session && state.forUnknownSession) || [session ? 404 : 400, { error: 'no valid session' }]
    if (params?.name === 'purge' && !grant?.scope.includes('purge'))
      return [403, {}, { 'www-authenticate': `Bearer error="insufficient_scope", scope="purge", ${metadata}` }]
    state.seen.push({ method, user, headers, scope: grant?.scope })
    if (verb === 'DELETE') state.sessions.delete(session)
    if (id === undefined) return [verb === 'GET' ? 405 : 202]
    const result = {
      initialize: {
        protocolVersion: '2025-11-25',
        capabilities: { tools: {} },
        serverInfo: { name: 'guarded', version: '1' },
      },
      'tools/list': { tools: TOOLS, ...(!isOpen && { cacheScope: 'private' }) },
      'tools/call': { content: [{ type: 'text', text: state.sessions.get(session) }] },
    }[method]
    const error = { code: -32603, message: `the API has refused ${headers.authorization ?? headers['x-key']}` }
    return [
      200,
      { jsonrpc: '2.0', id, ...(params?.name === 'fail' ? { error } : { result: result ?? {} }) },
      { 'mcp-session-id': session },
    ]
  }
  const answer = ({ url, method, headers }, body) => {
    if (url === '/metadata') return [200, { resource: `${origin}/mcp`, authorization_servers: [origin] }]
    if (url === '/.well-known/oauth-authorization-server')
      return [
        200,
        {
          issuer: origin,
          authorization_endpoint: state.authorizationEndpoint ?? `${origin}/authorize`,
          token_endpoint: `${origin}/token`,
          ...(registers && { registration_endpoint: `${origin}/register` }),
          response_types_supported: ['code'],
          authorization_response_iss_parameter_supported: true,
        },
      ]
    if (url === '/token') return token(new URLSearchParams(body), headers)
    if (url !== '/register') return url.startsWith('/mcp') ? mcp(method, headers, body) : [404]
    const id = randomUUID()
    state.clients.set(id, {})
    return [201, { ...JSON.parse(body), client_id: id }]
  }
  const http = createServer(async (request, response) => {
    const [body] = await Promise.allSettled([text(request)])
    if (body.status === 'rejected') return
    const [status, json, headers] = answer(request, body.value)
    // A renewal must take long enough for a second one to overlap it.
    if (request.url === '/token') await state.onToken?.()
    response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(json && JSON.stringify(json))
  })
  await once(http.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${http.address().port}`
  return Object.assign(state, {
    origin,
    url: `${origin}/mcp`,
    /** Does what a person does at the page of the provider. Returns the parameters for the redirect URI. */
    agree: (authorizationUrl, user) => {
      const asked = Object.fromEntries(new URL(authorizationUrl).searchParams)
      const grant = { user, client: asked.client_id, scope: asked.scope ?? '' }
      return { code: issue(codes, { grant, challenge: asked.code_challenge }), state: asked.state, iss: origin }
    },
    expireTokens: () => tokens.clear(),
    endGrantsOf: (user) => {
      for (const { grant } of tokens.values()) grant.hasEnded ||= grant.user === user
    },
    close: () => http.close().closeAllConnections(),
  })
}

/** The requests of one caller about its connections. Each returns the body of the answer, which has `error` for a failure. */
export const accountAt = (url, token) => {
  const ask = async (method, path, body) => {
    const headers = { authorization: `Bearer ${token}`, ...(body && { 'content-type': 'application/json' }) }
    return (await fetch(url + path, { method, headers, body: body && JSON.stringify(body) })).json()
  }
  const account = {
    token,
    ask,
    list: async () => (await ask('GET', '/v1/connections')).connections,
    show: async (service) => (await ask('GET', `/v1/connections?service=${service}`)).connections?.[0],
    begin: (service, more) => ask('POST', '/v1/connections', { service, ...more }),
    finish: (answer) => ask('POST', '/v1/connections/callback', answer),
    end: (service) => ask('DELETE', `/v1/connections?service=${service}`),
    logIn: async (service, server, user, more) => {
      const begun = await account.begin(service, more)
      return begun.error ? begun : account.finish(server.agree(begun.authorization_url, user))
    },
    /** Returns the text of the result, or the code and the message of the failure. */
    call: async (id) => {
      const { result, error, message } = await ask('POST', '/v1/calls', { id })
      return result?.content[0].text ?? `${error}: ${message}`
    },
  }
  return account
}
