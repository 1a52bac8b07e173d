/** Tests the tokens of issuers with an injected clock. test/browser/login.slow.test.ts has the real provider. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, type TestContext, test } from 'node:test'
import { boundTeamsOf, holder, writesFor } from '@rollcall/core'
import { type DeveloperId, LIMITS } from '@rollcall/protocol'
import { CountingMetrics, inlineVerifier, ManualClock } from '@rollcall/testkit'
import { exportJWK, generateKeyPair, SignJWT, UnsecuredJWT } from 'jose'
import { selfSigned } from '../../../../test/e2e/support/self-signed.ts'
import { mayCreateService } from '../../gateway/src/api/registration-policy.ts'
import type { GatewayContext } from '../../gateway/src/context.ts'
import { LinesLog, startGateway } from '../../gateway/test/support/harness.ts'
import { nodeSigner } from '../../gateway/test/support/keys.ts'
import { ScriptedRegistry } from '../../gateway/test/support/scripted-registry.ts'
import { startWithModules } from '../../gateway/test/support/with-modules.ts'
import { Authenticator } from '../../http/src/callers/authenticator.ts'
import { rightsOf } from '../src/grants.ts'
import { IssuedTokens } from '../src/issued-tokens.ts'
import { Issuer } from '../src/issuer.ts'
import { loginParameters, METADATA_PATH, resourceOf } from '../src/resource.ts'
import type { Grant, IssuerSettings, LoginSettings } from '../src/settings.ts'

const AUDIENCE = 'https://rollcall.example'
const PAYMENTS = `zns:dev:${'a'.repeat(32)}` as DeveloperId
const OTHER = `zns:dev:${'b'.repeat(32)}` as DeveloperId
const folder = mkdtempSync(join(tmpdir(), 'rollcall-login-'))
after(() => rmSync(folder, { recursive: true }))

const keyNamed = async (kid: string) => {
  const { privateKey, publicKey } = await generateKeyPair('ES256')
  return { kid, privateKey, jwk: { ...(await exportJWK(publicKey)), kid } }
}
const [first, second] = [await keyNamed('first'), await keyNamed('second')]

const grant = (given: Partial<Grant>): Grant => ({
  ...{ issuer: '', claims: { sub: '*' }, scopes: ['search'], teams: [], teamsClaim: '' },
  ...given,
})
const settingsOf = (issuers: readonly Partial<IssuerSettings>[], grants = [grant({})]): LoginSettings => ({
  issuers: issuers.map((given) => ({
    ...{ issuer: '', audiences: [AUDIENCE], keysUrl: '', keysFile: '', caFile: '', tokenFile: '' },
    ...given,
  })),
  grants,
  loginScopes: [],
  dashboardClientId: '',
  dashboardParameters: {},
  dashboardToken: 'access',
})

/** Serves a discovery document and keys. With a certificate it demands a token, as Kubernetes does. */
const publish = async (t: TestContext, tls?: { readonly key: string; readonly cert: string }) => {
  const state = { issuer: '', keys: [first.jwk], isDown: false, requests: 0 }
  const answer: RequestListener = ({ url, headers }, response) => {
    state.requests++
    if (state.isDown) return response.destroy()
    if (headers.authorization !== (tls && 'Bearer of-the-node')) return response.writeHead(403).end()
    const { issuer, keys } = state
    return response.end(JSON.stringify(url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys` }))
  }
  const server = tls ? createTlsServer(tls, answer) : createServer(answer)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  state.issuer = `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`
  return state
}

const open = (t: TestContext, settings: LoginSettings, handles = new Map<string, DeveloperId>()) => {
  const [clock, log] = [new ManualClock(), new LinesLog()]
  const issuers = settings.issuers.map((own) => new Issuer(own, { clock, log }))
  const ended = new Map()
  const rules = { isCurrent: true, size: 1, version: 0, get: ({ subject }) => ended.get(subject) }
  const tokens = new IssuedTokens({ issuers, grants: settings.grants, holders: handles, clock, rules })
  const login = { issuer: issuers[0], tokens, stop: () => issuers.map((one) => one.stop()) }
  t.after(() => login.stop())
  const now = Math.floor(clock.wallMs() / 1_000)
  const usual = { iss: settings.issuers[0]?.issuer ?? '', aud: AUDIENCE, sub: 'someone', exp: now + 3_600 }
  const sign = (claims: object = {}, { kid, privateKey } = first) =>
    new SignJWT({ ...usual, ...claims }).setProtectedHeader({ alg: 'ES256', kid }).sign(privateKey)
  const check = async (token: string | Promise<string>) => (await login.tokens.check(await token)) ?? assert.fail()
  const verdict = async (token: string | Promise<string>): Promise<string> => {
    const result = await check(token)
    return result.ok ? result.value.scopes.join() : `${result.code}: ${result.message}`
  }
  return { clock, log, login, now, usual, sign, check, verdict, ended, rules }
}

test('Q7: a login that an admin has ended is refused, also with a cached or renewed token, and a later one works', async (t) => {
  const { issuer } = await publish(t)
  const { sign, verdict, now, ended, rules } = open(t, settingsOf([{ issuer }]))
  const token = await sign({ iat: now - 60 })
  assert.equal(await verdict(token), 'search')
  ended.set(`${issuer}#someone`, { timeMs: 1_000 * (now - 10) })
  rules.version++
  for (const refused of [token, sign({ auth_time: now - 60, iat: now }), sign()])
    assert.match(await verdict(refused), /^unauthenticated: an admin has ended this login/)
  for (const accepted of [sign({ auth_time: now, iat: now }), sign({ sub: 'another', iat: now - 60 })])
    assert.equal(await verdict(accepted), 'search')
  rules.isCurrent = false
  assert.match(await verdict(sign({ sub: 'another' })), /^node_not_ready/)
})

test('an invalid token of an issuer is rejected with its reason', async (t) => {
  const { issuer } = await publish(t)
  const { sign, verdict, now, usual } = open(t, settingsOf([{ issuer }]))
  const shared = new SignJWT(usual).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(JSON.stringify(first.jwk)))
  for (const [token, reason] of [
    [sign({ exp: now - 3_600 }), /expired at/],
    [sign({ exp: now }), /expired at/],
    [sign({ exp: undefined }), /no claim exp/],
    [sign({ aud: undefined }), /no claim aud/],
    [sign({ sub: undefined }), /no claim sub/],
    [sign({ aud: 'wiki' }), /audience is "wiki"; expected https:\/\/rollcall.example/],
    [sign({ nbf: now + 600 }), /not valid yet/],
    [sign({ iss: `${issuer}/other` }), /issuer ".*other" is not in access.issuers/],
    [sign({}, second), /not signed by a known key/],
    [sign({}, { ...second, kid: 'first' }), /not signed by a known key/],
    [new UnsecuredJWT(usual).encode(), /is not signed$/],
    [shared, /algorithm "HS256"/],
    [sign({ events: {} }), /reports an event/],
    ['eyJhbGciOi.cut', /incomplete/],
  ] as const)
    assert.match(await verdict(token), new RegExp(`^unauthenticated: .*${reason.source}`))
  assert.equal(await verdict(sign({ aud: ['wiki', `${AUDIENCE}/`], nbf: now + 30 })), 'search')
})

test('a verified token is answered at once until it expires, and follows the holder of a handle', async (t) => {
  const { issuer } = await publish(t)
  const handles = new Map([['payments', PAYMENTS]])
  const settings = settingsOf([{ issuer }], [grant({ teams: ['payments'] })])
  const { sign, check, verdict, clock, login, now } = open(t, settings, handles)
  const token = await sign({ sub: 'zoë\n50%', exp: now + 60 })
  const result = await check(token)
  assert.deepEqual(result.ok && [result.value.subject, result.value.teams], [`${issuer}#zo%C3%AB%0A50%25`, [PAYMENTS]])
  assert.equal(login.tokens.check(token), result)
  assert.equal(login.tokens.check('rcc_of.another.kind'), undefined)
  handles.set('payments', OTHER)
  clock.advance(5_000)
  const later = await check(token)
  assert.deepEqual(later.ok && later.value.teams, [OTHER])
  clock.advance(55_000)
  assert.match(await verdict(token), /expired/)
})

test('known keys work while the issuer is down, a new key at once, and a withdrawn one no longer', async (t) => {
  const state = await publish(t)
  const { sign, verdict, clock, login, log } = open(t, settingsOf([{ issuer: state.issuer }]))
  const old = await sign()
  assert.equal(await verdict(old), 'search')
  state.isDown = true
  clock.advance(300_000)
  await login.issuer.refresh()
  assert.match(log.lines.at(-1)?.message ?? '', /using the known keys/)
  assert.equal(await verdict(sign({ sub: 'another' })), 'search')
  const before = state.requests
  for (let i = 0; i < 5; i++) assert.match(await verdict(sign({}, second)), /known key/)
  assert.equal(state.requests, before + 1)

  state.isDown = false
  clock.advance(10_000)
  await login.issuer.refresh()
  state.keys = [first.jwk, second.jwk]
  assert.equal(await verdict(sign({}, second)), 'search')
  assert.equal(await verdict(old), 'search')
  state.keys = [second.jwk]
  clock.advance(300_000)
  await login.issuer.refresh()
  assert.match(await verdict(old), /known key/)
})

const tls = selfSigned(folder)
test('a service account of Kubernetes is verified by a private CA, or by a file', {
  skip: !tls && 'no openssl',
}, async (t) => {
  const state = await publish(t, tls)
  const [tokenFile, keysFile] = [join(folder, 'token'), join(folder, 'keys.json')]
  writeFileSync(tokenFile, 'of-the-node\n')
  writeFileSync(keysFile, JSON.stringify({ keys: state.keys }))
  const [caFile, issuer] = [tls?.certFile ?? '', 'https://cluster.invalid']
  const grants = [grant({ claims: { 'kubernetes.io.namespace': 'payments' }, scopes: ['register'] })]
  const pod = (namespace: string) => ({ 'kubernetes.io': { namespace, serviceaccount: { name: 'agent' } } })
  const keysUrl = `${state.issuer}/keys`
  for (const given of [
    { issuer: state.issuer, caFile, tokenFile },
    { issuer, keysUrl, caFile, tokenFile },
    { issuer, keysFile },
  ]) {
    const { sign, verdict } = open(t, settingsOf([given], grants))
    assert.equal(await verdict(sign(pod('payments'))), 'register')
    assert.match(await verdict(sign(pod('default'))), /^forbidden: .*"someone" is valid, but matches no/)
  }
  for (const [given, cause] of [
    [{ tokenFile }, /self.signed/],
    [{ caFile }, /status 403/],
  ] as const) {
    const { sign, verdict, log } = open(t, settingsOf([{ issuer, keysUrl, ...given }], grants))
    assert.match(await verdict(sign(pod('payments'))), /^node_not_ready: .*no keys of its issuer/)
    assert.match(String(log.lines[0]?.fields.reason), cause)
  }
})

test('a node without the keys of an issuer answers 503, so that callers keep their token', async (t) => {
  const settings = settingsOf([{ issuer: 'pods', keysFile: join(folder, 'missing') }])
  const { login, clock, sign } = open(t, settings)
  const { url } = await startGateway(
    t,
    { 'access.issuers': settings.issuers },
    { authenticator: new Authenticator({ sources: [login.tokens], clock }) },
  )
  assert.equal((await fetch(`${url}/v1/login`, { headers: { authorization: `Bearer ${await sign()}` } })).status, 503)
})

test('a grant applies only to the tokens of its issuer', async (t) => {
  const [people, jobs] = [(await publish(t)).issuer, (await publish(t)).issuer]
  const grants = [grant({ issuer: people, scopes: ['admin'] }), grant({ issuer: jobs })]
  const { sign, verdict } = open(t, settingsOf([{ issuer: people }, { issuer: jobs }], grants))
  assert.deepEqual([await verdict(sign()), await verdict(sign({ iss: jobs }))], ['admin', 'search'])
})

const teamOf = (handle: string) => (handle === 'payments' ? PAYMENTS : undefined)

test('a grant needs all of its claims', () => {
  const job = { repository_owner_id: '65', repository_id: 74, ref: 'refs/tags/v1.2', scope: 'openid registry' }
  const applies = (claims: Grant['claims']) => rightsOf(job, [grant({ claims })], teamOf) !== undefined
  assert.ok(applies({ repository_owner_id: '65', repository_id: '74', ref: 'refs/tags/v*.*', scope: 'registry' }))
  for (const other of [
    { repository_id: '7' },
    { ref: 'refs/tags' },
    { ref: 'tags/*' },
    { ref: '*v1.2*2' },
    { ref: 'refs.*' },
    { environment: '*' },
    { constructor: '*' },
  ])
    assert.ok(!applies({ repository_owner_id: '65', ...other } as Grant['claims']), JSON.stringify(other))
})

test('each grant counts alone: one that registers without teams gives no right in the teams of another', () => {
  const [anywhere, reader] = [grant({ scopes: ['register'] }), grant({ scopes: ['search'], teams: [PAYMENTS] })]
  const writer = grant({ scopes: ['register'], teams: [OTHER] })
  const rightsWith = (...grants) => {
    const person = holder({ subject: 'a', ...rightsOf({ sub: 'a' }, grants, teamOf) })
    return [writesFor(person, PAYMENTS), writesFor(person, OTHER), boundTeamsOf(person)]
  }
  assert.deepEqual(rightsWith(anywhere, reader), [false, false, []])
  assert.deepEqual(rightsWith(anywhere, reader, writer), [false, true, []])
  assert.deepEqual(rightsWith(reader, writer), [false, true, [OTHER]])
})

test('grants add up, and one whose teams are unknown does not allow registrations', () => {
  const own = grant({ scopes: ['search', 'register'], teamsClaim: 'groups' })
  const grants = [own, grant({ claims: { groups: 'bots' }, scopes: ['call'], teams: [OTHER] })]
  assert.deepEqual(rightsOf({ sub: 'a', groups: ['/Payments', 'bots'] }, grants, teamOf), {
    scopes: ['search', 'register', 'call'],
    teams: [PAYMENTS, OTHER],
    writesUnder: [PAYMENTS],
  })
  const context = {
    registry: { cluster: { teams: new Map(), policy: { current: { registration: { needsToken: true } } } } },
  } as GatewayContext
  const bot = holder({
    subject: 'a',
    ...(rightsOf({ sub: 'a', groups: ['payments', 'bots'] }, grants, teamOf) ?? assert.fail()),
  })
  assert.deepEqual(
    [PAYMENTS, OTHER].map((team) => mayCreateService(context, bot, team).ok),
    [true, false],
  )
  assert.deepEqual(rightsOf({ sub: 'a', groups: ['sales'] }, grants, teamOf), { scopes: ['search'], teams: [] })
})

test('the announced resource is the URL that the client dialed', () => {
  const nodeUrl = 'https://node-a.example'
  for (const [audiences, host, resource, base] of [
    [['https://a.example'], 'a.example', 'https://a.example/mcp', 'https://a.example'],
    [['https://a.example', 'https://b.example/'], 'b.example', 'https://b.example/mcp', 'https://b.example'],
    [
      ['https://a.example/x', 'https://a.example/x/mcp'],
      '10.0.0.1:8080',
      'https://a.example/x/mcp',
      'https://a.example/x',
    ],
    [['rollcall'], 'node-a.example', `${nodeUrl}/mcp`, nodeUrl],
    [['rollcall'], 'all.example', 'https://all.example/mcp', 'https://all.example'],
    [['rollcall'], 'a", x="y', `${nodeUrl}/mcp`, nodeUrl],
  ] as const) {
    const settings = { ...settingsOf([{ audiences }]), loginScopes: ['registry', 'offline_access'] }
    const dialed = { headers: { host }, nodeUrl, path: '/mcp', trustProxy: false } as const
    assert.equal(resourceOf(settings, dialed), resource)
    assert.deepEqual(loginParameters(settings, dialed), {
      resource_metadata: `${base}/.well-known/oauth-protected-resource/mcp`,
      scope: 'registry',
    })
  }
})

/** Starts a private gateway whose login module verifies the tokens. */
const gatewayOf = async (t: TestContext, { issuers, grants }: LoginSettings, others: object = {}) => {
  const settings = { 'access.read': 'token', 'access.issuers': issuers, 'access.grants': grants, ...others }
  const log = new LinesLog()
  const given = { clock: new ManualClock(), registry: new ScriptedRegistry(), metrics: new CountingMetrics(), log }
  const random = { next: () => 0.5, bytes: (length: number) => new Uint8Array(length) }
  const gateway = await startWithModules({ ...given, random, signer: nodeSigner, verifier: inlineVerifier }, settings)
  t.after(() => gateway.stop())
  return gateway
}

test('a token for the announced resource of /mcp is accepted', async (t) => {
  const { issuer } = await publish(t)
  const { sign, verdict } = open(t, settingsOf([{ issuer, audiences: [`${AUDIENCE}/`, 'rollcall'] }]))
  assert.equal(await verdict(sign({ aud: `${AUDIENCE}/mcp` })), 'search')
  for (const aud of [`${AUDIENCE}/wiki`, `${AUDIENCE}/mcp/mcp`, 'rollcall/mcp'])
    assert.match(await verdict(sign({ aud })), /its audience is/)
})

test('the own address of a service has metadata of its own, which the audiences of /mcp admit', async (t) => {
  const { issuer } = await publish(t)
  const settings = settingsOf([{ issuer, audiences: [AUDIENCE] }])
  const [{ url }, path] = [await gatewayOf(t, settings), '/mcp/payments/ledger']
  const metadata = `/.well-known/oauth-protected-resource${path}`
  for (const method of ['POST', 'GET', 'DELETE']) {
    const { status, headers } = await fetch(url + path, { method })
    assert.deepEqual([status, headers.get('www-authenticate').includes(`"${AUDIENCE}${metadata}"`)], [401, true])
  }
  assert.equal((await (await fetch(url + metadata)).json()).resource, AUDIENCE + path)
  const { sign, verdict } = open(t, settings)
  assert.equal(await verdict(sign({ aud: AUDIENCE + path })), 'search')
  for (const aud of [`${AUDIENCE}${path}/more`, `https://other.example${path}`])
    assert.match(await verdict(sign({ aud })), /its audience is/)
})

test('GET and POST at the address of a selection lead to the metadata of /mcp', async (t) => {
  const { issuer } = await publish(t)
  const { url } = await gatewayOf(t, settingsOf([{ issuer, audiences: [`${AUDIENCE}/mcp`] }]))
  // Codex begins its login with a GET.
  for (const method of ['POST', 'GET'])
    for (const query of ['', '?tools=payments/ledger,support/desk:get_*']) {
      const { status, headers } = await fetch(`${url}/mcp${query}`, { method })
      assert.equal(status, 401)
      assert.ok(headers.get('www-authenticate').includes(`"${AUDIENCE}${METADATA_PATH}/mcp"`), method + query)
    }
})

test('the metadata has the scheme that a trusted proxy names', async (t) => {
  const settings = settingsOf([{ issuer: (await publish(t)).issuer, audiences: ['rollcall'] }])
  for (const [trustProxy, named, scheme] of [
    [true, 'https', 'https'],
    [true, 'HTTPS, http', 'https'],
    [true, 'gopher', 'http'],
    [false, 'https', 'http'],
  ] as const) {
    const { url } = await gatewayOf(t, settings, { 'http.trust_proxy': trustProxy })
    const [headers, base] = [{ 'x-forwarded-proto': named }, url.replace('http', scheme)]
    const metadata = await (await fetch(`${url}${METADATA_PATH}/mcp`, { headers })).json()
    assert.equal(metadata.resource, `${base}/mcp`)
    const challenge = (await fetch(`${url}/mcp`, { method: 'POST', headers })).headers.get('www-authenticate')
    assert.ok(challenge?.includes(`resource_metadata="${base}${METADATA_PATH}/mcp"`), String(challenge))
  }
  const dialed = { headers: { host: 'a.example', 'x-forwarded-proto': 'https' }, trustProxy: true }
  assert.equal(resourceOf(settings, { ...dialed, nodeUrl: 'http://a.example', path: '/mcp' }), 'https://a.example/mcp')
})

const TENANT = '11111111-2222-3333-4444-555555555555'
const ENTRA = { tid: TENANT, ver: '2.0' }

test('a token of Entra with a client id as its audience is rejected with that cause', async (t) => {
  const { sign, verdict } = open(t, settingsOf([{ issuer: (await publish(t)).issuer }]))
  const aud = 'aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee'
  assert.match(await verdict(sign({ ...ENTRA, aud })), /audience is "aaaa.*Entra .* client id.* audiences$/)
  assert.doesNotMatch(await verdict(sign({ aud })), /Entra/)
})

test('a token whose groups Entra has left out is rejected with that cause', async (t) => {
  const grants = [grant({ claims: { groups: 'staff' } })]
  const { sign, verdict } = open(t, settingsOf([{ issuer: (await publish(t)).issuer }], grants))
  const token = sign({ ...ENTRA, _claim_names: { groups: 'src1' }, _claim_sources: { src1: {} } })
  assert.match(await verdict(token), /^forbidden: .*left out groups.*Entra .*over 200 groups.*app roles/)
  assert.doesNotMatch(await verdict(sign({ _claim_names: { address: 'src1' } })), /left out/)
})

test('an issuer for all tenants of Entra is named as the cause, in the log and in the answer', async (t) => {
  const state = await publish(t)
  const base = state.issuer
  state.issuer = `${base}/{tenantid}/v2.0`
  const { sign, verdict, login, log } = open(t, settingsOf([{ issuer: `${base}/organizations/v2.0` }]))
  await login.issuer.refresh()
  const cause = /stands for many tenants.*id of your tenant/
  assert.match(String(log.lines[0]?.fields.reason), cause)
  assert.match(await verdict(sign({ ...ENTRA, iss: `${base}/${TENANT}/v2.0` })), cause)
  assert.doesNotMatch(await verdict(sign({ iss: 'https://other.example' })), cause)
})

test('an access token of Google is rejected as no JSON Web Token', async (t) => {
  const { url } = await gatewayOf(t, settingsOf([{ issuer: (await publish(t)).issuer }]))
  const response = await fetch(`${url}/v1/entities`, { headers: { authorization: 'Bearer ya29.a0-opaque' } })
  assert.equal(response.status, 401)
  assert.match((await response.json()).message, /Google.* not a JSON Web Token.* broker such as Dex/)
})

test('a 403 for a valid token names its claims, and the values that grants look at', async (t) => {
  const grants = [
    grant({ claims: { groups: 'staff' }, scopes: ['call'] }),
    grant({ claims: { 'realm.roles': 'a' }, teamsClaim: 'unit' }),
  ]
  const settings = settingsOf([{ issuer: (await publish(t)).issuer }], grants)
  const { sign } = open(t, settings)
  const { url } = await gatewayOf(t, settings)
  const refusal = async (claims: object): Promise<string> => {
    const headers = { authorization: `Bearer ${await sign(claims)}` }
    const response = await fetch(`${url}/v1/entities`, { headers })
    assert.equal(response.status, 403)
    return (await response.json()).message
  }
  assert.equal(
    await refusal({ groups: ['/staff', 'sales'], realm: { roles: ['b'] }, email: 'private' }),
    'the token of "someone" is valid, but matches no entry of access.grants; grants look at groups = ["/staff", "sales"], ' +
      'realm.roles = ["b"], unit (missing); its claims are "iss", "aud", "sub", "exp", "groups", "realm", "email"',
  )
  assert.match(await refusal({ groups: 'staff' }), /lacks the scope search.*groups = \["staff"\].*its claims are "iss"/)
  const many = Array.from({ length: 40 }, (_, at) => `${at}\n${'x'.repeat(100)}`)
  const long = await refusal({
    groups: many,
    unit: many.slice(30),
    ...Object.fromEntries(many.map((name) => [name, 1])),
  })
  assert.ok(long.length < 1_400 && !long.includes('\n'), long)
  assert.match(long, /groups = \["0.*, \d+ more\].*unit = .*its claims are .* more$/)
})

test('the note of a login is its user name, or else its address or name', async (t) => {
  const { sign, check } = open(t, settingsOf([{ issuer: (await publish(t)).issuer }]))
  for (const [claims, note] of [
    [{ preferred_username: 'user', email: 'address', name: 'name' }, 'user'],
    [{ preferred_username: '', email: 'address', name: 'name' }, 'address'],
    [{ email: ['address'], name: 'two\nlines' }, 'two\uFFFDlines'],
    [{ name: 'n'.repeat(500) }, 'n'.repeat(LIMITS.tokenNoteCharsMax)],
    [{}, undefined],
  ] as const) {
    const result = await check(sign(claims))
    assert.equal(result.ok ? result.value.note : result.message, note)
  }
})
