/** Tests the one list of the dashboard in Chromium: implied services, watchers, idle services and mutes. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { mintToken } from '@rollcall/node'
import type { Browser, Page } from 'playwright-core'
import { Cluster } from '../e2e/support/node-process.ts'
import { stretched } from '../e2e/support/wait.ts'
import { call } from '../e2e/support/zynd-agent.ts'
import { clockBehind, Fleet, killWatcher, type Watcher } from './fleet.ts'
import { browserMissing, faultsOf, headline, launchBrowser } from './page.ts'

const skip = browserMissing ?? false
const TWO_DAYS_MS = 2 * 86_400_000
const CAUSE = `<b>answered 503</b> ${'x'.repeat(200)}`
const LEDGER = {
  name: 'ledger',
  version: '2.1.0',
  capability_summary: { protocols: ['mcp'] },
  tools: [
    {
      name: 'balance',
      description: 'Returns the balance.',
      inputSchema: { properties: { account: { type: 'string', description: '<i>IBAN</i>' } }, required: ['account'] },
    },
  ],
}

const receiver = createServer((_, response) => response.end())
let cluster: Cluster
let browser: Browser
let fleet: Fleet
let folder: string
let adminToken: string
let url: string
let west: Watcher

before(async () => {
  if (skip !== false) return
  folder = await mkdtemp(join(tmpdir(), 'rollcall-admin-'))
  adminToken = mintToken(join(folder, 'tokens'), 'test').token
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  const settings = [
    `security.admin_token_file=${join(folder, 'tokens')}`,
    `alerts.webhook_url=http://127.0.0.1:${(receiver.address() as AddressInfo).port}`,
  ]
  // What is created before the restart is two days old.
  const environment = clockBehind(TWO_DAYS_MS)
  cluster = await Cluster.start(1, settings, environment)
  const node = cluster.node(0)
  url = node.url
  fleet = new Fleet(url)
  for (const team of ['shop', 'labs'])
    await fleet.service(await fleet.owner(team, Date.now() - TWO_DAYS_MS), `${team}-archive`, Date.now() - TWO_DAYS_MS)
  await node.kill('SIGTERM')
  delete environment.NODE_OPTIONS
  await (await node.start()).ready()

  const east = await fleet.watcher('east')
  west = await fleet.watcher('west', 'services.yaml')
  for (const watcher of [east, west]) {
    await fleet.observe(watcher, 'ledger-1', LEDGER)
    await fleet.observe(watcher, 'ledger-2', LEDGER, { state: 'failed', cause: CAUSE })
  }
  await fleet.observe(east, 'ledger-3', LEDGER, { state: 'starting', start_seconds: 3_600 })
  await fleet.observe(east, 'wiki-1', { name: 'wiki' }, { state: 'not_checked' })
  await fleet.observe(west, 'printer-1', { name: 'printer' })
  await (await fleet.start(undefined, { fields: { name: 'batch' } })).end('stopped')
  browser = await launchBrowser()
})

after(async () => {
  if (skip !== false) return
  await browser?.close()
  await fleet?.stop()
  await cluster?.stop()
  receiver.close()
  await rm(folder, { recursive: true })
})

const openPage = async (t: TestContext, path: string): Promise<Page> => {
  const context = await browser.newContext({ viewport: { width: 1_280, height: 900 }, bypassCSP: true })
  t.after(() => context.close())
  const page = await context.newPage()
  page.setDefaultTimeout(stretched(20_000))
  await page.goto(url + path)
  return page
}
const row = (page: Page, name: RegExp) => page.getByRole('row', { name })
const names = (page: Page): Promise<string[]> => page.locator('.services tbody th b').allTextContents()

test('replicas and observers are one row, worst first, and what is stopped is no failure', { skip }, async (t) => {
  const page = await openPage(t, '/services')
  await headline(page, '1 service is degraded, 1 is healthy.')
  assert.deepEqual(await names(page), ['ledger', 'printer', 'wiki', 'batch'])
  await row(page, /^ledger .*1 not offered degraded for .*: <b>answered 503<\/b> x+ 1 of 2, 1 starting/).waitFor()
  await row(page, /^wiki .*not offered not checked 1$/).waitFor()
  assert.deepEqual(await faultsOf(page), [])
})

test('idle services fold away behind one line, and the filter finds them', { skip }, async (t) => {
  const page = await openPage(t, '/services')
  await page.getByRole('link', { name: '2 services stopped for more than a day' }).click()
  await row(page, /^labs-archive .*stopped for 2 days/).waitFor()
  assert.deepEqual((await names(page)).sort(), ['labs-archive', 'shop-archive'])
  await page.getByRole('link', { name: 'Clear the filters' }).click()
  await page.getByLabel('Filter services').fill('shop')
  await page.getByText('1 service matches.').waitFor()
  assert.deepEqual(await names(page), ['shop-archive'])
})

test('the links of the former tab Agents lead to the tab Services', { skip }, async (t) => {
  const page = await openPage(t, '/')
  for (const [path, expected] of [
    ['/agents', 'printer'],
    ['/agents?status=any', 'batch'],
    ['/agents?status=inactive', 'batch'],
    ['/agents?category=test&tag=weather', 'printer'],
    ['/services?status=degraded&version=2.1.0&sort=uptime&reverse=true', 'ledger'],
  ] as const) {
    await page.goto(url + path)
    await page.locator('main .name').getByText(expected, { exact: true }).waitFor()
    assert.equal(await page.locator('nav [aria-current]').textContent(), 'Services', path)
  }
  assert.deepEqual(await page.locator('nav a').allTextContents(), [
    'Now',
    'Services',
    'Tools',
    'Approvals',
    'Calls',
    'Teams',
    'Nodes',
    'Feed',
    'Alerts',
  ])
})

test('the page of an implied service shows instances, observers, arguments and the call', { skip }, async (t) => {
  const { body } = await call(`${url}/v1/services/ledger`)
  const page = await openPage(t, `/services/${body.service_id}`)
  await headline(page, 'ledger is degraded: 1 of 2 healthy, 1 starting.')
  const failed = row(page, /^http:\/\/ledger-2:8080 ledger-2 failed .*503<\/b> x+ 2\.1\.0 east, west (now|\d+ s ago)$/)
  await failed.waitFor()
  await page.getByText('balance(account: string)').waitFor()
  assert.match((await page.locator('main h2').allTextContents()).join(), /^Instances.*Tools/)
  await page.getByRole('button', { name: '1 argument' }).click()
  await page.getByText('account string, required <i>IBAN</i>').waitFor()
  await page.getByText(`rollcall call ledger balance --data '{"account":…}' --registry ${url}`).waitFor()
  assert.deepEqual(await faultsOf(page), [])
  await failed.getByRole('link', { name: 'west' }).click()
  await headline(page, `ledger has failed: ${CAUSE}.`)
  await page.getByRole('region', { name: 'Instance' }).getByRole('link', { name: 'ledger' }).click()
  await headline(page, 'ledger is degraded')
  await page.goto(`${url}/services/wiki`)
  await page.getByText('Nothing checks it, so it has no uptime.').waitFor()
})

test('an admin mutes a service on its page, and others see that without a button', { skip }, async (t) => {
  const page = await openPage(t, '/services/ledger')
  await page.getByText('Log in as one of its team or as an admin to mute its alerts').click()
  await page.getByLabel('Token').fill(adminToken)
  await page.keyboard.press('Enter')
  await page.getByLabel('Duration').selectOption('for 8 h')
  await page.getByLabel('Reason').fill('<b>migration</b>')
  assert.deepEqual(await faultsOf(page), [])
  await page.getByRole('button', { name: 'Mute alerts' }).click()
  const muted = /^Muted until .*: <b>migration<\/b>$/
  await page.getByText(muted).waitFor()
  const mutes = async () => (await call(`${url}/v1/alerts`)).body.mutes as readonly { readonly until: string }[]
  assert.equal(Math.round((Date.parse((await mutes())[0]?.until ?? '') - Date.now()) / 3_600_000), 8)
  const guest = await openPage(t, '/alerts')
  await guest.getByRole('region', { name: 'Muted' }).waitFor()
  assert.deepEqual(await faultsOf(guest), [])
  await guest.getByRole('region', { name: 'Muted' }).getByRole('link', { name: 'ledger' }).click()
  await guest.getByText(muted).waitFor()
  assert.equal(await guest.getByRole('button', { name: 'Unmute' }).count(), 0)
  await page.getByRole('button', { name: 'Unmute' }).click()
  await page.getByRole('button', { name: 'Mute alerts' }).waitFor()
  assert.deepEqual(await mutes(), [])
})

test('a watcher that is gone is named, and what only it observed is unknown', { skip }, async (t) => {
  const page = await openPage(t, '/')
  await headline(page, '1 service is degraded, 1 is healthy. One node.')
  await killWatcher(west)
  await headline(
    page,
    '1 service is degraded, 1 is unknown. The watcher west is gone, and leaves 1 service unobserved.',
  )
  await row(page, /^printer .*unknown for .*: no watcher observes it/).waitFor()
  await page.locator('h1').getByRole('link').click()
  await row(page, /^west gone for .* 2 services, 1 unobserved services\.yaml/).waitFor()
  await row(page, /^east present 2 services docker/).waitFor()
  assert.deepEqual(await faultsOf(page), [])
})

test('the list loads again without any event', { skip }, async (t) => {
  const page = await openPage(t, '/')
  await page.route('**/v1/events?*', () => {})
  await page.clock.install()
  await page.goto(`${url}/services`)
  await row(page, /^ledger/).waitFor()
  await (await fleet.start(undefined, { fields: { name: 'crasher' } })).end('exited')
  await page.clock.runFor(11_000)
  await row(page, /^crasher .*down for .*: it exited/)
    .getByRole('link')
    .click()
  await page.getByRole('heading', { name: '1 incident' }).waitFor()
  await page.getByRole('region', { name: 'Last 30 days' }).getByText('exited').waitFor()
})

test('a name of several services leads to a choice', { skip }, async (t) => {
  const page = await openPage(t, '/')
  const error = { error: 'ambiguous', message: '2 services', details: { candidates: ['shop/shop-archive', 'labs/a'] } }
  await page.route('**/v1/services/archive?*', (route) => route.fulfill({ status: 409, json: error }))
  await page.goto(`${url}/services/archive`)
  await headline(page, 'Several services have this name.')
  await page.getByRole('link', { name: 'shop/shop-archive' }).click()
  await headline(page, 'shop/shop-archive is stopped.')
})
