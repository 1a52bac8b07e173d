/** `rollcall login` and `logout` at a mock issuer. test/browser/command-login.ts has the real one. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { until } from '../../../../test/e2e/support/wait.ts'
import { Issuer } from '../src/credentials/issuer.ts'
import { browserCommand } from '../src/login/browser.ts'
import { codeFlow } from '../src/login/code-flow.ts'
import { deviceFlow, requestDeviceCode } from '../src/login/device-flow.ts'
import { age, fails, savedLogins, startServers, succeeds } from './login-support.ts'
import { AUDIENCE, DEVICE_GRANT } from './mock-issuer.ts'

const { issuer, node, open, addNode, begin } = await startServers()

test('a login opens the browser, names the rights, and is saved for its user alone', async (t) => {
  const { desk, logIn } = begin(t)
  writeFileSync(desk.path('browser'), '#!/bin/sh\necho "$1" > "$HOME/opened"\n', { mode: 0o755 })
  await fails(desk.call(['bans']), 4, /missing token.*rollcall login/)
  const { stdout, stderr } = await logIn([], { BROWSER: desk.path('browser') })
  assert.match(stdout, new RegExp(`ada \\(${issuer.url}#1815\\)\n.*\nscopes +search, .*call.*\nteams +payments\n`))
  const opened = await until(10_000, 'the browser', async () => readFileSync(desk.path('opened'), 'utf8') || false)
  assert.ok(stderr.endsWith(`  ${opened.value}`), stderr)
  assert.deepEqual(readdirSync(desk.path('.rollcall')), ['logins.json'])
  assert.equal(statSync(desk.path('.rollcall/logins.json')).mode & 0o777, 0o600)
  assert.equal((await succeeds(desk.call(['bans']))).stderr, '')
  assert.match((await desk.call(['whoami'])).stdout, new RegExp(`^login +ada at ${issuer.url}\n`))
})

test('an answer with another state does not end the wait for the browser', async (t) => {
  const { logIn } = begin(t)
  let status = 0
  await logIn([], undefined, async (url) => {
    status = (await fetch(`${new URL(url).searchParams.get('redirect_uri')}?code=old&state=old`)).status
    await fetch(url)
  })
  assert.equal(status, 400)
})

test('both flows and a renewal follow the settings of the dashboard', async (t) => {
  const settings = {
    'access.dashboard_token': 'id',
    'access.login_scopes': ['offline_access'],
    'access.dashboard_parameters': { resource: AUDIENCE, prompt: 'consent', state: 'fixed' },
  }
  const { desk, logIn } = begin(t, await addNode(settings))
  issuer.isOpaque = true
  for (const args of [[], ['--device']]) await logIn(args)
  assert.ok(savedLogins(desk)[0].expiresAtMs <= Date.now() + 600_000, 'the ID token expires before the access token')
  age(desk)
  await succeeds(desk.call(['bans']))
  const [browser, , device] = issuer.requests
  for (const { scope, prompt } of [browser, device])
    assert.deepEqual([scope, prompt], ['openid profile offline_access', 'consent'])
  assert.notEqual(browser.state, 'fixed')
  assert.deepEqual(
    issuer.requests.map(({ resource }) => resource),
    Array(5).fill(AUDIENCE),
  )
})

test('the request for a device code has the secret of the client', async (t) => {
  const { logIn } = begin(t)
  await logIn(['--device', '--client-secret', 'shared'])
  assert.equal(issuer.requests.find(({ path }) => path === '/device')?.client_secret, 'shared')
})

test('without a browser, a login takes a device code if it gets one, and else prints the URL', async (t) => {
  const { tryLogin, logIn } = begin(t)
  const overSsh = { SSH_CONNECTION: 'a b', PATH: '' }
  issuer.errors = { '/token': ['authorization_pending'] }
  assert.match((await logIn([], overSsh)).stderr, /code WXYZ-1234:\n {2}http.*\/verify\n/)
  assert.equal(issuer.requests.filter(({ grant_type }) => grant_type === DEVICE_GRANT).length, 2)
  issuer.errors = { '/device': ['unauthorized_client', 'unauthorized_client'] }
  assert.match((await logIn([], overSsh)).stderr, /unauthorized_client.*\/authorize\?/s)
  await fails(tryLogin(['--device']), 4, /has refused: "unauthorized_client: as the test wants"/)
  issuer.metadata = { device_authorization_endpoint: undefined }
  assert.match((await logIn([], overSsh)).stderr, /\/authorize\?/)
  await fails(tryLogin(['--device']), 4, /offers no device codes/)
})

test('over SSH, only a browser that the user has named is opened', async (t) => {
  const { desk } = begin(t)
  writeFileSync(desk.path('xdg-open'), '')
  const desktop = { DISPLAY: ':0', PATH: desk.home }
  assert.notEqual(browserCommand(desktop), undefined)
  assert.equal(browserCommand({ ...desktop, SSH_CONNECTION: 'a b' }), undefined)
  assert.deepEqual(browserCommand({ SSH_CONNECTION: 'a b', BROWSER: 'forward' }), ['forward'])
})

test('both flows end when their time is over, and polls slow down on demand and in an outage', async () => {
  issuer.reset()
  const waits: number[] = []
  const clock = {
    monotonicMs: () => waits.reduce((sum, ms) => sum + ms, 0),
    schedule: (ms: number, run: () => void) => {
      issuer.isDown = waits.push(ms) === 3
      const soon = setImmediate(run)
      return () => clearImmediate(soon)
    },
  }
  const client = await Issuer.discover({ issuer: issuer.url, clientId: 'rollcall', tokenKind: 'access' })
  const terminal = { printError: () => undefined, warn: () => undefined }
  const attempt = { terminal, issuer: client, clock, parameters: {}, signal: new AbortController().signal }
  issuer.deviceSeconds = 15
  issuer.errors = { '/token': ['authorization_pending', 'slow_down', 'authorization_pending'] }
  await assert.rejects(deviceFlow(attempt, await requestDeviceCode(attempt)), /has expired/)
  assert.deepEqual(waits.map(Math.round), [1, 1, 5_001, 10_001])
  await assert.rejects(codeFlow(attempt), /has expired/)
})

test('a node without a client id needs --client-id, and one without an issuer says so', async (t) => {
  const { tryLogin, logIn } = begin(t, await addNode({ 'access.dashboard_client_id': '' }))
  await fails(tryLogin(), 4, /names no client id .* pass --client-id/)
  await logIn(['--client-id', 'terminal'])
  await logIn(['--client-id', 'other', '--registry', open.url])
  assert.deepEqual([...new Set(issuer.requests.map(({ client_id }) => client_id))], ['terminal', 'other'])
  const bare = await addNode({ 'access.dashboard_client_id': '', 'access.issuers': [] })
  await fails(tryLogin(['--registry', bare.url]), 4, /has no issuer to log in at/)
})

test('a login that fails names its cause, and saves nothing', async (t) => {
  const { desk, tryLogin } = begin(t)
  issuer.errors = { '/authorize': ['access_denied'], '/token': ['access_denied', 'expired_token'] }
  await fails(tryLogin(), 4, /the login was denied at/)
  await fails(tryLogin(['--device']), 4, /the login was denied at/)
  await fails(tryLogin(['--device']), 4, /has expired; run `rollcall login` again/)
  issuer.groups = ['guests']
  await fails(tryLogin(), 4, /the node refuses: .*matches no entry of access.grants/)
  issuer.metadata = { authorization_endpoint: 'file:///nothing' }
  await fails(tryLogin(), 4, /names no page for logins with https/)
  issuer.metadata = { padding: 'x'.repeat(2_000_000) }
  await fails(tryLogin(), 5, /the answer exceeds/)
  issuer.isDown = true
  await fails(tryLogin(), 5, /cannot reach the issuer at http:\/\/127/)
  assert.ok(!existsSync(desk.path('.rollcall')))
})

test('an issuer on another machine is asked only with TLS, and through the proxy', async (t) => {
  const { env } = process
  process.env = { HTTPS_PROXY: 'http://proxy.example' }
  t.after(() => Object.assign(process, { env }))
  const sent = t.mock.method(globalThis, 'fetch', () => Promise.reject(new TypeError('not sent')))
  const discover = (issuer: string) => Issuer.discover({ issuer, clientId: 'rollcall', tokenKind: 'access' })
  await assert.rejects(discover('http://issuer.example'), /only requests to HTTPS are allowed/)
  assert.equal(sent.mock.callCount(), 0)
  await assert.rejects(discover('https://issuer.example'), /cannot reach the issuer .*through the proxy/)
})

test('Ctrl-C cancels a login', async (t) => {
  const { desk } = begin(t)
  const login = desk.start(['login'], { BROWSER: desk.path('missing') })
  await login.printed(/cannot open a browser .*ENOENT.*--device/)
  login.kill('SIGINT')
  await fails(login.ended, 130, /the login was canceled by SIGINT; nothing was saved/)
})

test('a logout revokes the newest refresh token, and leaves the logins at other registries', async (t) => {
  const { desk, logIn } = begin(t)
  const other = ['--registry', open.url]
  await logIn(other)
  await logIn()
  age(desk)
  await succeeds(desk.call(['bans']))
  assert.equal((await succeeds(desk.call(['logout']))).stdout, `logged out ada at ${node.url}\n`)
  assert.deepEqual([...issuer.refreshTokens], [savedLogins(desk)[0].refreshToken])
  await fails(desk.call(['bans']), 4, /missing token/)
  assert.match((await desk.call(['whoami', ...other])).stdout, /^login +ada/)
  assert.match((await succeeds(desk.call(['logout']))).stdout, /^not logged in at/)
})

test('a logout deletes the login although the issuer cannot revoke it', async (t) => {
  const { desk, logIn } = begin(t)
  for (const [change, cause, exit] of [
    [{ metadata: { revocation_endpoint: undefined } }, /not revoked: .* does not offer that/, 0],
    [{ isDown: true }, /deleted the login of ada, .*not revoked: cannot reach the issuer/, 5],
  ] as const) {
    await logIn()
    Object.assign(issuer, change)
    const { code, stderr } = await desk.call(['logout'])
    assert.match(stderr, cause)
    assert.equal(code, exit)
    assert.deepEqual(readdirSync(desk.path('.rollcall')), [])
  }
})

test('a damaged file is named without its text, and both commands clear it away', async (t) => {
  const { desk, logIn } = begin(t)
  mkdirSync(desk.path('.rollcall'))
  for (const text of ['', '{"logins":[{"token":"secret', '{"logins":[{"token":"secret"}]}']) {
    writeFileSync(desk.path('.rollcall/logins.json'), text)
    await fails(desk.call(['bans', '--json']), 4, /^(?!.*secret).*logins\.json is damaged; run `rollcall login`/)
    await succeeds(desk.call(['bans', '--registry', open.url]))
  }
  assert.match((await logIn()).stderr, /is damaged; replacing it/)
  await succeeds(desk.call(['bans']))
  age(desk, { expiresAtMs: 'soon' })
  assert.match((await succeeds(desk.call(['logout']))).stderr, /is damaged; deleting it/)
  assert.deepEqual(readdirSync(desk.path('.rollcall')), [])
})
