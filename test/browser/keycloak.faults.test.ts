/** Follows the recipe for Keycloak in docs/login.md, in a realm that is otherwise as Keycloak creates it. */

import assert from 'node:assert/strict'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { Client, StreamableHTTPClientTransport, UnauthorizedError } from '@modelcontextprotocol/client'
import { DEFAULT_ACCESS } from '@rollcall/testkit'
import type { Browser, Page } from 'playwright-core'
import { startLedger } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { BY_HAND, plainClient } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk, Desk, type Ended } from '../../packages/command/cli/test/command.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { createCheckout, outputOf, recipe } from '../e2e/support/login-recipes.ts'
import { NodeProcess } from '../e2e/support/node-process.ts'
import { stretched, until } from '../e2e/support/wait.ts'
import { logInAndOut } from './command-login.ts'
import { editor } from './editor.ts'
import { type Keycloak, keycloakMissing, startKeycloak } from './keycloak.ts'
import { offer } from './ledgers.ts'
import { browserMissing, headline, launchBrowser } from './page.ts'

const skip = browserMissing ?? keycloakMissing() ?? false
const PASSWORD = 'only for this test'
const GROUPS = {
  engineer: ['staff', 'payments'],
  seller: ['staff', 'sales'],
  visitor: ['guests'],
  admin: ['platform'],
} as const
type User = keyof typeof GROUPS

const desk = new Desk(await mkdtemp(join(tmpdir(), 'rollcall-keycloak-')), [])
/** Stands for the agent, the receiver of alerts, and the port at which an MCP client waits for its code. */
const other = await serve({ '/': (_, response) => response.end('ok') })
let keycloak: Keycloak
let node: NodeProcess
let browser: Browser
let secret = ''

const userJson = ([username, groups]: readonly [string, readonly string[]]): object => ({
  ...{ username, groups, enabled: true, credentials: [{ type: 'password', value: PASSWORD }] },
  // Keycloak would ask for these at the first login.
  ...{ email: `${username}@example.com`, firstName: 'The', lastName: username },
})

before(async () => {
  if (skip !== false) return
  keycloak = await startKeycloak(desk.home)
  const http = `127.0.0.1:${await freePort()}`
  const adapted = (language: string): string =>
    recipe('Keycloak', language)
      .replaceAll('https://rollcall.example.com', `http://${http}`)
      .replaceAll('https://login.example.com', keycloak.url)
  await keycloak.create([
    ['', { realm: 'acme', enabled: true }],
    ['/acme/clients', JSON.parse(adapted('json'))],
    ...[...new Set(Object.values(GROUPS).flat())].map((name) => ['/acme/groups', { name }] as const),
    ...Object.entries(GROUPS).map((user) => ['/acme/users', userJson(user)] as const),
  ])
  const environment = { ROLLCALL_CONFIG: desk.path('node.toml') }
  await writeFile(environment.ROLLCALL_CONFIG, adapted('toml'))
  const settings = [...DEFAULT_ACCESS, `alerts.webhook_url=${other.url}/`]
  node = await new NodeProcess({
    name: 'node',
    dataDir: desk.path('node'),
    settings,
    join: [],
    environment,
    http,
  }).start()
  await node.ready()
  secret = await createCheckout(desk, node)
  await outputOf(desk, node, ['team', 'create', 'sales', '--data', node.dataDir])
  browser = await launchBrowser()
})

after(async () => {
  await Promise.all([browser?.close(), node?.kill(), keycloak?.stop()])
  await desk.clear()
  other.close()
})

/** Each page has its own cookies. */
const openPage = async (t: TestContext, url: string): Promise<Page> => {
  const page = await browser.newPage()
  t.after(() => page.close())
  page.setDefaultTimeout(stretched(60_000))
  await page.goto(url)
  return page
}

const signIn = async (page: Page, user: User): Promise<void> => {
  await page.locator('#username').fill(user)
  await page.locator('#password').fill(PASSWORD)
  await page.getByRole('button', { name: 'Sign In' }).click()
}

/** Of the last login of each user to the dashboard. */
const refreshTokens = new Map<User, string>()

/** Logs in to the dashboard, and returns the token with which it asks the node. */
const logIn = async (t: TestContext, user: User): Promise<{ readonly page: Page; readonly token: string }> => {
  const page = await openPage(t, node.url)
  await headline(page, 'This registry is private.')
  await page.getByRole('button', { name: /^Log in at/ }).click()
  const asked = page.waitForRequest((one) => one.url().startsWith(node.url) && 'authorization' in one.headers())
  const issued = page.waitForResponse((one) => one.url().endsWith('/token') && one.request().method() === 'POST')
  const [request, response] = await Promise.all([asked, issued, signIn(page, user)])
  refreshTokens.set(user, (await response.json()).refresh_token)
  return { page, token: request.headers().authorization?.replace('Bearer ', '') ?? '' }
}

const RUN = ['run', '--url', other.url, '--no-detect']
const MUTE = ['alerts', 'mute', 'payments/checkout', '--for', '1h']
const variablesWith = (token: string): Record<string, string> => ({
  ROLLCALL_REGISTRY_URL: node.url,
  ROLLCALL_SERVICE: secret,
  ROLLCALL_TOKEN: token,
})

test('a member of a team logs in, starts an instance, mutes its service, and is named in the log', {
  skip,
}, async (t) => {
  const { page, token } = await logIn(t, 'engineer')
  await page.getByRole('button', { name: 'engineer' }).waitFor()
  const instance = desk.start(RUN, variablesWith(token))
  const log = (): Promise<string> => outputOf(desk, node, ['audit', 'log', '--service', 'payments/checkout'], token)
  const byEngineer = (deed: string): RegExp =>
    new RegExp(` engineer \\(\\S+/realms/acme#\\S+\\) ${deed} payments/checkout`)
  await until(30_000, 'registration', async () => {
    assert.ok(!instance.hasEnded, instance.stderr)
    return byEngineer('registered').test(await log())
  })
  await page
    .getByRole('link', { name: /checkout/ })
    .first()
    .click()
  await page.getByRole('button', { name: 'Mute alerts' }).click()
  await page.getByRole('button', { name: 'Unmute' }).waitFor()
  assert.match(await log(), byEngineer('muted'))
  await outputOf(desk, node, ['alerts', 'unmute', 'payments/checkout'], token)
  assert.match(await log(), byEngineer('unmuted'))
  instance.kill('SIGKILL')
})

test('a member of another team can neither start an instance nor mute, and learns its groups', { skip }, async (t) => {
  const { token } = await logIn(t, 'seller')
  for (const command of [RUN, MUTE]) {
    const { code, stderr } = await desk.call(command, variablesWith(token))
    assert.equal(code, 4, stderr)
    assert.match(stderr, /groups = \[[^\]]*"\/sales"/)
  }
})

test('the dashboard tells a user without a grant which claims the token had', { skip }, async (t) => {
  const { page } = await logIn(t, 'visitor')
  const hasText = /matches no entry of access.grants.*groups = \["\/guests"\].*"preferred_username"/
  await page.getByRole('alert').filter({ hasText }).waitFor()
})

test('the command logs in with a browser and with a device code, renews its login, and logs out', { skip }, (t) =>
  atBuiltDesk((own) => {
    own.environment.ROLLCALL_REGISTRY_URL = node.url
    const run = ['run', '--url', `${other.url}/by-login`, '--no-detect']
    return logInAndOut({
      desk: own,
      startInstance: () => own.start(run, { ROLLCALL_SERVICE: secret }),
      signInAt: async (url) => {
        const page = await openPage(t, url)
        await signIn(page, 'engineer')
        return page
      },
    })
  }),
)

test('the official MCP client logs in with the client that connect prints, and cannot register itself', {
  skip,
}, async (t) => {
  let authorization = ''
  const open = ({ href }: URL): void => {
    authorization = href
  }
  const [url, client] = [new URL(`${node.url}/mcp`), new Client({ name: 'editor', version: '1' })]
  t.after(() => client.close())
  const unknown = new StreamableHTTPClientTransport(url, { authProvider: editor(`${other.url}/`, open) })
  await assert.rejects(client.connect(unknown), /Trusted Hosts/)

  const { oauth } = JSON.parse(await outputOf(desk, node, ['connect', 'claude-code'])).mcpServers.rollcall
  const authProvider = editor(`${other.url}/`, open, {
    client_id: oauth.clientId,
    issuer: `${keycloak.url}/realms/acme`,
  })
  const refused = new StreamableHTTPClientTransport(url, { authProvider })
  await assert.rejects(client.connect(refused), UnauthorizedError)
  assert.equal(new URL(authorization).searchParams.get('resource'), url.href)
  const byName = new URL(authorization)
  byName.searchParams.set('redirect_uri', `${other.url.replace('127.0.0.1', 'localhost')}/callback`)
  assert.equal((await fetch(byName, { redirect: 'manual' })).status, 200, 'clients may also wait at localhost')
  const page = await openPage(t, authorization)
  await signIn(page, 'engineer')
  await page.waitForURL(`${other.url}/**`)
  await refused.finishAuth(new URL(page.url()).searchParams)
  await client.connect(new StreamableHTTPClientTransport(url, { authProvider }))
  const found = await client.callTool({ name: 'search_agents', arguments: { query: 'checkout' } })
  assert.ok(!found.isError, JSON.stringify(found.content))
})

test('an editor logs in at the own address of a service, and the log names its user', { skip }, async (t) => {
  const token = (await outputOf(desk, node, ['team', 'token', 'sales', '--data', node.dataDir, '--quiet'])).trim()
  const offer = ['run', '--name', 'orders', '--stdio', '--callable', '--', BY_HAND.command, ...BY_HAND.args]
  const watcher = desk.start(offer, { ROLLCALL_REGISTRY_URL: node.url, ROLLCALL_TOKEN: token })
  t.after(() => watcher.kill('SIGKILL'))
  const [url, client] = [new URL(`${node.url}/mcp/sales/orders`), new Client({ name: 'editor', version: '1' })]
  t.after(() => client.close())
  await until(60_000, 'the service', async () => (await plainClient(url, token).begin()).status === 200)

  const opened = []
  const login = { client_id: 'rollcall', issuer: `${keycloak.url}/realms/acme` }
  const authProvider = editor(`${other.url}/`, (authorization) => opened.push(authorization), login)
  const refused = new StreamableHTTPClientTransport(url, { authProvider })
  await assert.rejects(client.connect(refused), UnauthorizedError)
  assert.equal(opened[0].searchParams.get('resource'), url.href)
  const page = await openPage(t, opened[0].href)
  await signIn(page, 'seller')
  await page.waitForURL(`${other.url}/**`)
  await refused.finishAuth(new URL(page.url()).searchParams)
  await client.connect(new StreamableHTTPClientTransport(url, { authProvider }))
  assert.equal((await client.callTool({ name: 'empty' })).content[0].text, 'emptied live')
  assert.match(await outputOf(desk, node, ['audit', 'log', '--calls'], token), / seller .*sales\/orders:empty/)
})

const postAs = async (token: string, path: string, body: object): Promise<{ readonly message?: string }> => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  return (await fetch(node.url + path, { method: 'POST', headers, body: JSON.stringify(body) })).json()
}

test('an admin who has only a browser approves a change and disables a tool', { skip }, async (t) => {
  const ledger = await startLedger()
  const ofTeam = await outputOf(desk, node, ['team', 'token', 'payments', '--data', node.dataDir, '--quiet'])
  const watcher = await offer({ registry: node.url, token: ofTeam, folder: desk.home }, [
    { name: 'ledger', url: ledger.url },
  ])
  t.after(() => watcher.stop().finally(ledger.close))
  const refusalOf = async (tool: string): Promise<string> =>
    (await postAs(ofTeam, '/v1/calls', { id: `payments/ledger:${tool}`, arguments: {} })).message ?? ''
  const { page, token } = await logIn(t, 'admin')
  await until(60_000, 'the service', async () => (await refusalOf('get_balance')) === '')
  const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()
  await page.getByRole('link', { name: 'Approvals' }).click()
  await press('Turn approval on')
  await press('Turn it on')
  await headline(page, 'Nothing waits for approval.')

  ledger.tools[0] = { ...ledger.tools[0], description: 'Returns the balance of an account, in cents.' }
  await page.locator('ins', { hasText: 'in cents' }).waitFor()
  assert.match(await refusalOf('get_balance'), /waits for an admin/)
  await press('Approve 1 definition')
  await page.getByText('Approved 1 definition.').waitFor()
  assert.equal(await refusalOf('get_balance'), '')

  await page.getByRole('link', { name: 'payments/ledger', exact: true }).click()
  await page.getByLabel('What to disable').selectOption('delete_account')
  await page.getByLabel('Why, for callers to read').fill('incident 12')
  await press('Disable')
  await page.getByText('Disabled delete_account.').waitFor()
  assert.match(await refusalOf('delete_account'), /an admin has disabled the tool \(incident 12\)/)
  const log = await outputOf(desk, node, ['audit', 'log', '--service', 'payments/ledger'], token)
  for (const deed of ['approved', 'disabled'])
    assert.match(log, new RegExp(` admin \\(\\S+/realms/acme#\\S+\\) ${deed} `))
})

/** Returns a new token for the last login of a user. Another login would take seconds of processor time. */
const renewed = async (t: TestContext, user: User): Promise<string> => {
  if (!refreshTokens.has(user)) await logIn(t, user)
  const grant = { grant_type: 'refresh_token', client_id: 'rollcall', refresh_token: refreshTokens.get(user) ?? '' }
  const url = `${keycloak.url}/realms/acme/protocol/openid-connect/token`
  const tokens = await (await fetch(url, { method: 'POST', body: new URLSearchParams(grant) })).json()
  refreshTokens.set(user, tokens.refresh_token)
  return tokens.access_token ?? assert.fail(JSON.stringify(tokens))
}

test('an admin ends the logins of a person at once, also those that are renewed afterwards', { skip }, async (t) => {
  const [adminToken, token] = [await renewed(t, 'admin'), await renewed(t, 'seller')]
  const claimsOf = (jwt: string) => JSON.parse(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString())
  const read = (jwt: string): Promise<Ended> => desk.call(['service', 'list'], variablesWith(jwt))
  const assertRefused = async (jwt: string): Promise<void> => {
    const { code, stderr } = await read(jwt)
    assert.equal(code, 4, stderr)
    assert.match(stderr, /an admin has ended this login/)
  }
  assert.equal((await read(token)).code, 0)
  const { iss, sub } = claimsOf(token)
  await outputOf(desk, node, ['token', 'revoke', `${iss}#${sub}`], adminToken)
  const revokedMs = Date.now()
  await assertRefused(token)

  // Times in a token are whole seconds, so one of the same second would be refused for its age alone.
  await until(10_000, 'the next second', async () => Date.now() >= 1_000 * (Math.floor(revokedMs / 1_000) + 1))
  const later = await renewed(t, 'seller')
  assert.ok(1_000 * claimsOf(later).iat > revokedMs)
  await assertRefused(later)
  assert.equal((await read(adminToken)).code, 0)
})
