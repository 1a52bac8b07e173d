/** Logs in to a private cluster at a real OpenID provider: with the dashboard in Chromium, and with the official MCP client. */
import assert from 'node:assert/strict'
import { after, before, type TestContext, test } from 'node:test'
import { Client, StreamableHTTPClientTransport, UnauthorizedError } from '@modelcontextprotocol/client'
import { decodeJwt, generateKeyPair, SignJWT, UnsecuredJWT } from 'jose'
import type { Browser, Page } from 'playwright-core'
import { atDesk } from '../../packages/command/cli/test/command.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { listenAsProvider, providerMissing } from '../clients/support/openid-provider.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster, FAST } from '../e2e/support/node-process.ts'
import { stretched, until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { editor } from './editor.ts'
import { browserMissing, launchBrowser } from './page.ts'

const skip = browserMissing ?? providerMissing ?? false
const AUDIENCE = 'urn:rollcall:test'
const provider = await listenAsProvider()
/** Where an MCP client waits for its code. */
const callback = await serve({ '/': (_, response) => response.end('Logged in.') })
const agent = new ZyndAgent('ledger-keeper')
let cluster: Cluster
let browser: Browser
let [full, edge] = ['', '']

before(async () => {
  if (skip !== false) return
  const addresses = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
  ;[full = '', edge = ''] = addresses.map((address) => `http://${address}`)
  await provider.open([`${full}/login`, `${edge}/login`])
  const grants = [
    { claims: { groups: 'staff' }, scopes: ['search', 'register'], teams_claim: 'groups' },
    { claims: { groups: 'platform' }, scopes: ['admin'] },
  ]
  cluster = await Cluster.start(0, [
    ...FAST,
    'log.level=debug',
    'access.read=token',
    `access.issuers=${JSON.stringify([{ issuer: provider.issuer, audiences: [AUDIENCE, full, `${edge}/mcp`] }])}`,
    `access.grants=${JSON.stringify(grants)}`,
    'access.login_scopes=registry',
    'access.dashboard_client_id=dashboard',
    `access.dashboard_parameters={"resource":"${AUDIENCE}"}`,
  ])
  await (await cluster.add({ http: addresses[0] })).ready()
  await (await cluster.add({ http: addresses[1], settings: ['node.mode=edge'] })).ready()
  assert.equal((await agent.register(full)).status, 201)
  await atDesk(async (desk) => {
    await desk.call(['keys', 'new'])
    const { code, stderr } = await desk.call([
      'developer',
      'register',
      '--name',
      'Staff',
      '--handle',
      'staff',
      '--registry',
      full,
    ])
    assert.equal(code, 0, stderr)
  })
  browser = await launchBrowser()
})

after(async () => {
  await browser?.close()
  await cluster?.stop()
  provider.close()
  callback.close()
})

const openPage = async (t: TestContext, url: string, policy = { tokenSeconds: 600, hasRefreshTokens: false }) => {
  Object.assign(provider.policy, policy)
  const page = await browser.newPage({ viewport: { width: 1_280, height: 720 } })
  t.after(() => page.close())
  page.setDefaultTimeout(stretched(20_000))
  await page.goto(url)
  return page
}
const headline = (page: Page, text: string | RegExp) => page.locator('h1').filter({ hasText: text }).waitFor()
const click = (page: Page, name: string | RegExp) => page.getByRole('button', { name }).click()
const enter = async (page: Page, user: string): Promise<void> => {
  await page.getByLabel('User').fill(user)
  await click(page, 'Continue')
}
/** Logs in, and returns the token with which the dashboard opens its stream. */
const logIn = async (page: Page, user: string): Promise<string> => {
  await click(page, /^Log in at/)
  const [stream] = await Promise.all([page.waitForRequest('**/v1/events?*'), enter(page, user)])
  return stream.headers().authorization?.replace('Bearer ', '') ?? assert.fail('the stream has no token')
}
const read = (url: string, token: string) =>
  fetch(`${url}/v1/entities/${agent.id}`, { headers: { authorization: `Bearer ${token}` } })

test('the dashboard logs in, returns to its view, shows the user and logs out', { skip }, async (t) => {
  const page = await openPage(t, `${edge}/agents/${agent.id}`)
  const urls: string[] = []
  page.on('request', (request) => urls.push(request.url()))
  await headline(page, 'This registry is private.')
  const token = await logIn(page, 'engineer')
  await headline(page, 'ledger-keeper')
  await page.reload()
  await page.getByRole('link', { name: 'Nodes', exact: true }).click()
  await page.getByLabel('Admin token').waitFor()
  await click(page, 'engineer')
  await page.getByRole('link', { name: 'My scopes and teams' }).click()
  await page.getByText(`${provider.issuer}#engineer`).waitFor()
  await page.getByText('staff', { exact: true }).waitFor()
  await click(page, 'Log out')
  await headline(page, 'This registry is private.')
  await logIn(page, 'operator')
  await page.getByRole('link', { name: 'Nodes', exact: true }).click()
  await page.getByRole('button', { name: 'Drain this node' }).waitFor()

  const code = urls.map((url) => new URL(url).searchParams.get('code')).find(Boolean) ?? assert.fail('no code')
  const logs = cluster.nodes.flatMap((node) => node.log).join()
  assert.ok(!urls.join().includes(token) && !logs.includes(token) && !logs.includes(code))
  const policy = (await fetch(edge)).headers.get('content-security-policy')
  assert.ok(policy?.includes(`; connect-src 'self' ${provider.issuer}/token; `))
})

test('a team that a claim names by its handle is the same at a full node and at an edge node', { skip }, async () => {
  const headers = { authorization: `Bearer ${await provider.tokenFor(AUDIENCE, 600)}` }
  const get = async (url: string) => JSON.parse(await (await fetch(url, { headers })).text())
  const { developer_id: team } = await get(`${full}/v1/handles/staff`)
  for (const url of [full, edge]) {
    const { scopes, teams } = (await get(`${url}/v1/login`)).caller
    assert.deepEqual({ scopes, teams }, { scopes: ['search', 'register'], teams: [team] })
  }
})

test('the dashboard says why a login fails', { skip }, async (t) => {
  const page = await openPage(t, `${full}/login?code=foreign&state=foreign`)
  const alert = (text: RegExp) => page.getByRole('alert').filter({ hasText: text }).waitFor()
  await alert(/did not begin in this tab/)
  await page.getByLabel('Token').fill('mistyped')
  await click(page, 'Use token')
  await alert(/invalid token/)
  await click(page, /^Log in at/)
  await click(page, 'Cancel')
  await alert(/the user canceled/)
  await click(page, /^Log in at/)
  await enter(page, 'visitor')
  await alert(/"visitor" is valid, but matches no entry of access.grants/)
})

test('the dashboard renews its token, and asks for a login when that ends', { skip }, async (t) => {
  const tokenSeconds = Math.ceil(stretched(3_000) / 1_000)
  const page = await openPage(t, `${full}/feed`, { tokenSeconds, hasRefreshTokens: true })
  const first = await logIn(page, 'engineer')
  await until(30_000, 'end of the first token', async () => (await read(full, first)).status === 401)
  assert.equal((await agent.update(full, { summary: 'Keeps the ledger.' })).status, 200)
  await page.getByText('ledger-keeper was updated').waitFor()
  await page.route(`${provider.issuer}/token`, (route) => route.abort())
  await page
    .getByRole('alert')
    .filter({ hasText: /logged out.*expired/ })
    .waitFor()
  await headline(page, 'This registry is private.')
})

test('the official MCP client finds the issuer and logs in, at a full node and at an edge node', {
  skip,
}, async (t) => {
  for (const url of [full, edge]) {
    let authorization = ''
    const authProvider = editor(`${callback.url}/`, ({ href }) => {
      authorization = href
    })
    const transport = () => new StreamableHTTPClientTransport(new URL(`${url}/mcp`), { authProvider })
    const refused = transport()
    await assert.rejects(new Client({ name: 'editor', version: '1' }).connect(refused), UnauthorizedError)
    const page = await openPage(t, authorization)
    await enter(page, 'engineer')
    await page.waitForURL(`${callback.url}/**`)
    await refused.finishAuth(new URL(page.url()).searchParams)
    const client = new Client({ name: 'editor', version: '1' })
    await client.connect(transport())
    t.after(() => client.close())
    const found = await client.callTool({ name: 'get_agent', arguments: { id: agent.id } })
    assert.match(JSON.stringify(found.content), /ledger-keeper/)
  }
})

test('invalid tokens get 401 with the reason, and valid ones work while the provider is down', { skip }, async (t) => {
  const page = await openPage(t, full)
  const token = await logIn(page, 'engineer')
  const claims = decodeJwt(token)
  const foreignKey = (await generateKeyPair('RS256')).privateKey
  const foreign = (changed: object) =>
    new SignJWT({ ...claims, ...changed }).setProtectedHeader({ alg: 'RS256' }).sign(foreignKey)
  const invalid = [
    [await provider.tokenFor(AUDIENCE, -120), /expired/],
    [new UnsecuredJWT(claims).encode(), /not signed/],
    [await foreign({}), /not signed by a known key/],
    [await foreign({ iss: 'https://other.example' }), /is not in access.issuers/],
    [await provider.tokenFor('urn:wiki', 600), /its audience is .*urn:wiki/],
  ] as const
  const unseen = await provider.tokenFor(AUDIENCE, 600)
  provider.close()
  for (const url of [full, edge]) {
    for (const [sent, reason] of invalid) {
      const response = await fetch(`${url}/mcp`, { method: 'POST', headers: { authorization: `Bearer ${sent}` } })
      assert.equal(response.status, 401)
      assert.match(((await response.json()) as { message: string }).message, reason)
      const challenge = response.headers.get('www-authenticate') ?? ''
      assert.match(challenge, /^Bearer .*error="invalid_token"/)
      assert.ok(challenge.includes(`resource_metadata="${url}/.well-known/oauth-protected-resource/mcp"`), challenge)
    }
    assert.deepEqual([(await read(url, token)).status, (await read(url, unseen)).status], [200, 200])
  }
  const other = await openPage(t, `${full}/agents/${agent.id}`)
  await other.getByLabel('Token').fill(`Bearer ${unseen} `)
  await click(other, 'Use token')
  await headline(other, 'ledger-keeper')
})
