/** Many tabs of the dashboard in one browser, which opens at most six connections to an address without HTTPS. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import type { Browser, BrowserContext, Page, Request } from 'playwright-core'
import { LocalCluster } from '../access/local-cluster.ts'
import { stretched, until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { browserMissing, headline, launchBrowser } from './page.ts'

const skip = browserMissing ?? false
/** Not localhost, so that the page is no secure context. The browser resolves it to the node of this test. */
const HOST = 'registry.test'

const cluster = new LocalCluster()
let url: string
let admin: string
let browser: Browser
let context: BrowserContext

before(async () => {
  if (skip !== false) return
  url = (await cluster.start('a', [])).url
  admin = await cluster.mint('--scope admin,register --note root')
  browser = await launchBrowser([`--host-resolver-rules=MAP ${HOST} 127.0.0.1`, '--no-proxy-server'])
  context = await browser.newContext()
  context.setDefaultTimeout(stretched(20_000))
})

after(async () => {
  await browser?.close()
  await cluster.clear()
})

const open = async (address: string, token: string): Promise<Page> => {
  const page = await context.newPage()
  await page.addInitScript((given) => {
    if (window.name === '') sessionStorage.setItem('rollcall:credentials', JSON.stringify({ token: given }))
    window.name = 'logged in once'
  }, token)
  await page.goto(address)
  await page.locator('footer .version').waitFor()
  return page
}

/** Registers an agent, and expects that exactly once in each of the feeds. */
const expectLive = async (tabs: readonly Page[], name: string): Promise<void> => {
  const client = new RollcallClient({ registries: [url], signer: new ZyndAgent(name).signer, token: admin })
  await client.register({ name, entity_url: 'http://127.0.0.9' })
  for (const tab of tabs) {
    await tab.getByText(`${name} registered`).waitFor()
    assert.equal(await tab.locator('.offline').count(), 0)
  }
}

test('twelve tabs load and stay live, whichever of them is frozen or closed', { skip }, async (t) => {
  const tabs: Page[] = []
  t.after(() => Promise.all(tabs.map((tab) => tab.close())))
  const streams = new Set<Request>()
  context.on('request', (request) => request.url().includes('/v1/events') && streams.add(request))
  context.on('requestfailed', (request) => streams.delete(request))
  const expectStreams = (count: number): Promise<unknown> =>
    until(
      30_000,
      `${count} streams`,
      async () => [...streams].filter((one) => !one.frame().page().isClosed()).length === count,
    )
  const feed = `http://${HOST}:${new URL(url).port}/feed`
  for (let at = 0; at < 12; at++) tabs.push(await open(at % 2 === 0 ? feed : `${feed}?since=0-0`, admin))
  assert.equal(await tabs[0].evaluate(() => isSecureContext), false)
  await expectLive(tabs, 'first')
  await tabs[0].close()
  await expectLive(tabs.slice(1), 'second')

  // Chromium does not freeze a tab that a test controls, so the tabs are only told so.
  const tell = (some: readonly Page[], type: string): Promise<unknown> =>
    Promise.all(some.map((tab) => tab.evaluate((name) => document.dispatchEvent(new Event(name)), type)))
  await expectStreams(1)
  await tell(tabs.slice(1), 'freeze')
  await expectStreams(0)
  await tell(tabs.slice(-1), 'resume')
  await expectLive(tabs.slice(-1), 'third')
  await tell(tabs.slice(1, -1), 'resume')
  await expectLive(tabs.slice(1), 'fourth')
  for (const tab of tabs.slice(1))
    for (const name of ['first', 'second', 'third', 'fourth'])
      assert.equal(await tab.getByText(`${name} registered`).count(), 1, `${name} at ${tab.url()}`)
})

test('a revoked token logs out its own tab, even on a page that loads nothing by itself', { skip }, async () => {
  const leaked = await cluster.mint('--scope admin --note leaked')
  const other = await open(`${url}/feed`, admin)
  const page = await open(`${url}/calls`, leaked)
  await headline(page, 'No calls')
  const { tokens } = await (
    await fetch(`${url}/v1/cluster/tokens`, { headers: { authorization: `Bearer ${admin}` } })
  ).json()
  const { code, stderr } = await cluster.command(`token revoke ${tokens.find(({ note }) => note === 'leaked').id}`)
  assert.equal(code, 0, stderr)
  // Sooner than any list loads again by itself.
  await page.getByText('You are logged out.').waitFor({ timeout: stretched(20_000) })
  assert.equal(await page.locator('.call-log').count(), 0)
  await expectLive([other], 'fifth')
})

test('a line of the feed can be pasted into its filter', { skip }, async () => {
  const page = await open(`${url}/feed`, admin)
  await expectLive([page], 'sixth')
  const lines = page.locator('.feed li > span')
  for (const line of await lines.allInnerTexts()) {
    await page.getByLabel('Filter events').fill(line)
    await until(10_000, line, async () => (await lines.allInnerTexts()).join() === line)
  }
})
