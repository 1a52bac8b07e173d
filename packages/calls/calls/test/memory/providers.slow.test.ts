/** Logins of callers at providers with habits, and `rollcall doctor` on their way, through real nodes and watchers. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LARGE } from '../../../../../test/providers/large.ts'
import { KNOWN, Provider, refusal } from '../../../../../test/providers/provider.ts'
import { REPORTED } from '../../../../../test/providers/reported.ts'
import { accountAt } from '../nodes/support/guarded.ts'
import { company, eventually } from './support/company.ts'
import { pass } from './support/time.ts'

const DASHBOARD = 'https://rollcall.example.org'
const CALLBACK = `${DASHBOARD}/connections/callback`
const world = await company([
  'access.read=token',
  `http.dashboard_url=${DASHBOARD}`,
  'limits.reads_per_address_per_minute=0',
])
const [owner, sam] = [accountAt(world.b.url, world.payments), accountAt(world.b.url, world.support)]
const WITH_LINK = /^login_required: .*\/connections\?service=/
const SOME = { concurrency: 6 }
let services = 0

const offered = async (t, habits, members = {}, redirectUri = CALLBACK) => {
  const [name, provider] = [`boards-${++services}`, await Provider.start(habits, redirectUri)]
  const watcher = await world.watch([
    { name, url: provider.url, callable: true, login: 'each', ...habits.service?.(provider), ...members },
  ])
  t.after(() => watcher.stop().then(provider.close))
  await eventually(name, async () => (await sam.show(name))?.state === 'none')
  await world.listed(name)
  const logIn = async () => {
    const { state, message } = await sam.logIn(name, provider, 'sam')
    return state ?? message
  }
  const doctor = (token = owner.token) => world.cluster.command(`doctor payments/${name}`, { ROLLCALL_TOKEN: token })
  return { name, provider, logIn, doctor, call: () => sam.call(`${name}:whoami`) }
}

describe('R15: a person logs in, calls across two expiries, loses the grant, and logs in again', SOME, () => {
  for (const [title, habits] of Object.entries({ ...LARGE, ...REPORTED }))
    test(title, async (t) => {
      const { name, provider, logIn, call } = await offered(t, habits)
      assert.deepEqual([await logIn(), await call()], ['connected', 'sam'])
      for (const expiry of [1, 2]) {
        provider.expireTokens()
        assert.equal(await call(), 'sam', `after expiry ${expiry}`)
      }
      provider.endGrants()
      assert.match(await call(), WITH_LINK)
      assert.notEqual((await sam.show(name)).state, 'connected')
      assert.deepEqual([await logIn(), await call(), provider.calls.length], ['connected', 'sam', 4])
    })
})

describe("a login that fails shows the provider's reason, and the member that helps", SOME, () => {
  const cases = {
    'Entra without scopes': [LARGE.Entra, { scopes: undefined }, /AADSTS9010010.*login_parameters: \{ resource: "" \}/],
    'Auth0 without an audience': [LARGE.Auth0, { login_parameters: undefined }, /Service not found.*audience/],
    'Cognito with a resource that its scopes do not have': [
      LARGE.Cognito,
      { login_parameters: undefined },
      /resource: ""/,
    ],
    'Cognito with a resource that it does not know': [
      LARGE.Cognito,
      { login_parameters: undefined, scopes: ['openid'] },
      /invalid_grant.*resource: ""/,
    ],
    'Keycloak for a person without offline tokens': [
      { ...LARGE.Keycloak, onToken: () => refusal('not_allowed', 'Offline tokens not allowed for the user or client') },
      {},
      /Offline tokens.*login_parameters: \{ scope/,
    ],
    'Okta without a client': [
      { ...LARGE.Okta, service: undefined },
      {},
      /connections\/callback, and set client_id.*Invalid session/,
    ],
    'Atlassian without its issuer': [
      LARGE['Atlassian at /v1/mcp'],
      { issuer: undefined },
      /calls itself "(http.*)", and not .* set issuer: "\1"/,
    ],
    'another issuer than the owner expects': [
      {},
      { issuer: 'https://login.example.org' },
      /and not "https:\/\/login.example.org"/,
    ],
    'a server that wants the token of another': [
      { description: () => ({ resource: 'https://mail.example.org' }) },
      {},
      /mail.example.org/,
    ],
    'an answer of another issuer (openai/codex#38944)': [
      { iss: () => 'https://login.example.org' },
      {},
      /127\.0\.0\.1.*login.example.org/,
    ],
    'a refusal in a list (anthropics/claude-code#83679)': [
      { onToken: () => [401, [{ logref: 7, message: 'Bad credentials' }]] },
      {},
      /Bad credentials/,
    ],
    'a wrong secret at Slack': [
      LARGE.Slack,
      { client_secret: 'wrong-secret' },
      /bad_client_secret.*correct client_id and client_secret/,
    ],
  }
  for (const [title, [habits, members, expected]] of Object.entries(cases))
    test(title, async (t) => {
      const { logIn, call } = await offered(t, habits, members)
      assert.match(await logIn(), expected)
      assert.match(await call(), WITH_LINK)
    })
})

describe('R15: only a provider that is down or busy is an outage', SOME, () => {
  const answers = {
    bad_refresh_token: [refusal('bad_refresh_token'), WITH_LINK],
    invalid_request: [refusal('invalid_request'), WITH_LINK],
    'invalid_refresh_token with 200': [refusal('invalid_refresh_token', undefined, 200), WITH_LINK],
    'a plain 401': [[401, ''], WITH_LINK],
    'unsupported_grant_type (InsForge/insforge-mcp#104)': [refusal('unsupported_grant_type'), WITH_LINK],
    'HTTP 502 (knowsuchagency/mcp2cli#59)': [[502, '<html></html>'], /^agent_offline/],
    'HTTP 429': [refusal('invalid_grant', 'too many requests', 429), /^agent_offline/],
  }
  for (const [title, [answer, expected]] of Object.entries(answers))
    test(title, async (t) => {
      const { name, provider, logIn, call } = await offered(t, { onToken: ({ isRenewal }) => isRenewal && answer })
      await logIn()
      provider.expireTokens()
      assert.match(await call(), expected)
      assert.equal((await sam.show(name)).state === 'connected', expected !== WITH_LINK)
      provider.habits.onToken = () => undefined
      if (expected !== WITH_LINK) assert.equal(await call(), 'sam')
    })
})

test("a document that only claims the owner's issuer gets no code and no secret", async (t) => {
  const real = await Provider.start({}, CALLBACK)
  t.after(real.close)
  const { name } = await offered(t, { metadata: () => ({ issuer: real.issuer }) }, { ...KNOWN, issuer: real.issuer })
  assert.equal((await sam.logIn(name, real, 'sam')).state, 'connected')
})

test('with login: optional, calls go without an account only until one is connected', async (t) => {
  const onCall = (grant, id) =>
    grant === undefined && [200, { jsonrpc: '2.0', id, result: { content: [{ type: 'text', text: 'anybody' }] } }]
  const answer = (tokens) => [200, { ...tokens, expires_in: 0.001 }]
  const { name, provider, call } = await offered(t, { listsOpenly: true, onCall, answer }, { login: 'optional' })
  await world.callable(`${name}:whoami`)
  assert.equal(await call(), 'anybody')
  await owner.logIn(name, provider, 'olga')
  assert.equal(await call(), 'olga')
  provider.endGrants()
  // The access token expires, so that the next call tries to renew it.
  await pass(10)
  await eventually('the end of the login', async () => (await call()) !== 'olga')
  for (const _ of [1, 2]) assert.match(await call(), /^login_required: /)
  await owner.end(name)
  assert.equal(await call(), 'anybody')
})

test("at Entra, a server cannot add the scope of another API to the owner's", async (t) => {
  const challenge = 'Bearer error="insufficient_scope", scope="api://payroll/write"'
  const onCall = () => [403, {}, { 'www-authenticate': challenge }]
  const { name, logIn, call } = await offered(t, { ...LARGE.Entra, onCall })
  await logIn()
  assert.match(await call(), WITH_LINK)
  const { searchParams } = new URL((await sam.begin(name)).authorization_url)
  assert.equal(searchParams.get('scope'), 'api://boards/read offline_access')
})

test('a server that takes the greeting and refuses the list is not read again and again', async (t) => {
  let lists = 0
  const onRequest = ({ body, headers }) =>
    headers.authorization && body.includes('tools/list') && ++lists && [401, {}, { 'www-authenticate': 'Bearer' }]
  const { name, provider } = await offered(t, { onRequest })
  await owner.logIn(name, provider, 'olga')
  await eventually('the refusal', async () => (await owner.show(name)).state === 'refused')
  for (let round = 0; round < 50; round++) assert.equal((await owner.show(name)).state, 'refused')
  assert.ok(lists < 20, `${lists} lists`)
})

describe('the client', SOME, () => {
  test('registers again at once if its provider has forgotten it (anthropics/claude-code#84614)', async (t) => {
    const { provider, logIn, call } = await offered(t, {})
    await logIn()
    provider.clients.clear()
    provider.expireTokens()
    assert.match(await call(), WITH_LINK)
    assert.deepEqual([await logIn(), await call()], ['connected', 'sam'])
  })

  test('registers again if its secret has expired (modelcontextprotocol/python-sdk#3256)', async (t) => {
    const register = (client) => [
      201,
      {
        ...client,
        client_secret: 'given',
        client_secret_expires_at: 1,
        token_endpoint_auth_method: 'client_secret_post',
      },
    ]
    const { provider, logIn } = await offered(t, { register })
    await logIn()
    provider.clients.clear()
    assert.equal(await logIn(), 'connected')
  })

  test('is the URL of a document that needs no token, where it cannot register', async (t) => {
    const { provider, logIn, call } = await offered(t, {
      register: null,
      metadata: () => ({ client_id_metadata_document_supported: true }),
    })
    const document = await (await fetch(`${world.a.url}/v1/connections/client`)).json()
    assert.equal(document.client_id, `${DASHBOARD}/v1/connections/client`)
    provider.clients.set(document.client_id, document)
    assert.deepEqual([await logIn(), await call()], ['connected', 'sam'])
  })

  test('leaves out a parameter that the owner has emptied, and keeps those that protect the login', async (t) => {
    const { logIn } = await offered(t, LARGE.Entra, { scopes: undefined, login_parameters: { resource: '' } })
    assert.equal(await logIn(), 'connected')
    for (const name of ['state', 'redirect_uri', 'code_challenge'])
      await assert.rejects(
        world.watch([
          { name: 'weak', url: world.a.url, callable: true, login: 'each', login_parameters: { [name]: '' } },
        ]),
        new RegExp(name),
      )
  })
})

describe('R16: rollcall doctor names the step that fails, and runs no tool', SOME, () => {
  const stepsOf = async (name) => (await owner.ask('POST', '/v1/calls/diagnosis', { service: name })).steps
  for (const [title, habits] of Object.entries(LARGE))
    test(title, async (t) => {
      const { name, provider } = await offered(t, habits)
      const outcome = async () => (await stepsOf(name)).map(({ step, ok }) => `${step}${ok ? '' : ' fails'}`).join(', ')
      assert.equal(await outcome(), 'address, provider, client, redirect')
      for (const client of provider.clients.values()) client.redirect_uris = []
      assert.equal(await outcome(), 'address, provider, client, redirect fails')
      for (const client of provider.clients.values()) client.client_secret = 'another'
      assert.equal(await outcome(), 'address, provider, client fails')
      provider.habits.metadata = () => ({ issuer: 'https://login.example.org' })
      assert.equal(await outcome(), 'address, provider fails')
      provider.close()
      assert.equal(await outcome(), 'address fails')
      assert.deepEqual(provider.calls, [])
    })

  test('an edge node gives the same steps', async (t) => {
    const { name } = await offered(t, {})
    const edge = await world.cluster.start('edge', ['access.read=token', 'node.mode=edge'])
    t.after(() => world.cluster.stop(edge))
    const { steps } = await accountAt(edge.url, owner.token).ask('POST', '/v1/calls/diagnosis', { service: name })
    assert.deepEqual(steps, await stepsOf(name))
  })

  test('the command shows the reason to the team, and not to others', async (t) => {
    const { doctor } = await offered(t, LARGE.Entra, {}, 'https://old.example.org/callback')
    const [own, others] = [await doctor(), await doctor(sam.token)]
    assert.match(own.stdout, /redirect .*rollcall.example.org\/connections\/callback.*AADSTS50011.*failed at redirect/s)
    assert.notEqual(own.code, 0)
    assert.ok(!own.stdout.includes(KNOWN.client_secret))
    assert.doesNotMatch(others.stdout, /AADSTS/)
  })
})
