/** Tests the dashboard in Chromium with a cluster of three nodes. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { mintToken } from '@rollcall/node'
import type { Browser } from 'playwright-core'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { type BeatingAgent, SingleNodeAgent } from '../e2e/support/beating.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { agentsNamed, registerAll, signRegistrations } from '../e2e/support/many-agents.ts'
import { NativeSession } from '../e2e/support/native-agent.ts'
import { Cluster, FAST } from '../e2e/support/node-process.ts'
import { stretched } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { Fleet } from './fleet.ts'
import { browserMissing, faultsOf, headline, launchBrowser } from './page.ts'

const skip = browserMissing ?? false

/** Serves the card of the first agent. The others have no address that answers. */
const cardServer = createServer((_, response) => response.end('{"name":"invoice-reader-0","skills":[]}'))
/** Its clock is an hour ahead, so nodes reject its heartbeats. */
const early = new ZyndAgent('early-bird')

let cluster: Cluster
let browser: Browser
let folder: string
let adminToken: string
const agents: BeatingAgent[] = []
const errors: string[] = []

before(async () => {
  if (skip !== false) return
  folder = await mkdtemp(join(tmpdir(), 'rollcall-admin-'))
  const tokens = join(folder, 'tokens')
  adminToken = mintToken(tokens, 'test').token
  const settings = ['cards.allow_private_addresses=true', `security.admin_token_file=${tokens}`]
  cluster = await Cluster.start(3, [...FAST, ...settings])
  cardServer.listen(0, '127.0.0.1')
  await once(cardServer, 'listening')
  const cardUrl = `http://127.0.0.1:${(cardServer.address() as AddressInfo).port}`
  for (const [i, agent] of agentsNamed('invoice-reader', 4).entries()) {
    const node = cluster.node(i % 2)
    const fields = i === 0 ? { entity_url: cardUrl } : {}
    assert.equal((await agent.register(node.url, fields)).status, 201)
    agents.push(new SingleNodeAgent(agent, node))
  }
  const { url } = cluster.node(0)
  assert.equal((await early.register(url)).status, 201)
  const session = await NativeSession.open(url, [early])
  session.socket.send(session.frame(early, { timeMs: Date.now() + 3_600_000 }))
  assert.equal((await session.socket.nextOf('error')).error, 'clock_skew')
  await session.socket.close()
  browser = await launchBrowser()
})

after(async () => {
  if (skip !== false) return
  await browser?.close()
  for (const agent of agents) await agent.stop()
  cardServer.close()
  await cluster?.stop()
  await rm(folder, { recursive: true })
})

const openPage = async (path: string, options: { readonly bypassCSP?: boolean } = {}) => {
  const context = await browser.newContext({ viewport: { width: 1_280, height: 900 }, ...options })
  const page = await context.newPage()
  page.setDefaultTimeout(stretched(20_000))
  page.on('pageerror', (error) => errors.push(error.message))
  page.on('console', (message) => {
    const { url } = message.location()
    if (message.type() === 'error') errors.push(`${message.text()} ${url}`)
  })
  await page.goto(cluster.node(0).url + path)
  return page
}

test('every view opens without errors and is accessible, also in dark mode and on a phone', { skip }, async () => {
  const [agent] = agents
  assert.ok(agent)
  const views: readonly (readonly [string, string | RegExp])[] = [
    ['/', '4 services are healthy. All 3 nodes agree.'],
    ['/services?more=true', '4 services are healthy.'],
    ['/agents?q=invoice', '4 results.'],
    [`/agents/${agent.agent.id}`, 'is healthy.'],
    [`/agents/${early.id}`, 'A heartbeat was rejected'],
    ['/nodes', 'All 3 nodes have the same registrations.'],
    ['/feed', 'What happens now.'],
    ['/alerts', 'This node sends no alerts.'],
  ]
  for (const [path, expected] of views) {
    const page = await openPage(path, { bypassCSP: true })
    await headline(page, expected)
    assert.deepEqual(await faultsOf(page), [])
    await page.context().close()
  }
  assert.deepEqual(errors, [])
})

test('the page of an agent shows the verdict on its card and how to call it', { skip }, async () => {
  const [agent] = agents
  const page = await openPage(`/agents/${agent?.agent.id}`)
  await page.getByRole('region', { name: 'Instance' }).getByText('unsigned').waitFor()
  const use = page.getByRole('region', { name: 'Use it' })
  await use.getByText(`createFromUrl('${cluster.node(0).url}/v1/entities/${agent?.agent.id}/')`).waitFor()
  await page.context().close()
})

test('the page of an agent opens without its history, and tells why it is missing', { skip }, async () => {
  const page = await openPage('/')
  await page.route('**/v1/history?*', (route) =>
    route.fulfill({ status: 429, json: { error: 'rate_limited', message: 'too many reads from your address' } }),
  )
  await page.goto(`${cluster.node(0).url}/agents/${agents[0]?.agent.id}`)
  await headline(page, 'invoice-reader-0 is healthy.')
  const history = page.getByRole('region', { name: 'Last 24 hours' })
  await history.getByRole('alert').getByText('too many reads from your address').waitFor()
  await page.context().close()
  // Browsers report the error status.
  errors.length = 0
})

test('the page of an agent stays open while the node rejects requests', { skip }, async () => {
  const page = await openPage(`/agents/${agents[0]?.agent.id}`)
  await headline(page, 'invoice-reader-0 is healthy.')
  const answer = { status: 429, json: { error: 'rate_limited', message: 'too many reads from your address' } }
  await page.route('**/v1/entities/*', (route) => route.fulfill(answer))
  const rejected = page.waitForResponse(/v1\/entities\/[^/]+$/)
  assert.equal((await agents[0]?.agent.update(cluster.node(0).url, { summary: 'Reads.' }))?.status, 200)
  await (await rejected).finished()
  await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))))
  assert.match((await page.locator('h1').textContent()) ?? '', /^invoice-reader-0 is healthy/)
  await page.context().close()
  // Browsers report the error status.
  errors.length = 0
})

test('a request without an answer ends with an error, and can be repeated', { skip }, async () => {
  const page = await openPage('/')
  // Only the click may load the list again: no event, no full half minute, and no watch for a silent stream.
  await page.route('**/v1/events?*', () => {})
  await page.addInitScript(() => {
    const [timeout, later, nowMs] = [AbortSignal.timeout.bind(AbortSignal), setTimeout, Date.now()]
    Date.now = () => nowMs
    globalThis.setTimeout = (work, ms) => (ms >= 10_000 ? 0 : later(work, ms))
    AbortSignal.timeout = (ms) => timeout(globalThis.isPatient ? ms : ms / 10)
  })
  await page.route('**/v1/services?*', () => {})
  await page.goto(`${cluster.node(0).url}/agents`)
  await headline(page, 'No answer yet.')
  await page.unroute('**/v1/services?*')
  await page.evaluate(() => {
    globalThis.isPatient = true
  })
  await page.getByRole('button', { name: 'Try again' }).click()
  await headline(page, '4 services are healthy.')
  await page.context().close()
  // Browsers may report the canceled requests.
  errors.length = 0
})

test('the page of an agent explains why its heartbeats are rejected', { skip }, async () => {
  const page = await openPage(`/agents/${early.id}`)
  const reasons = page.getByRole('region', { name: 'Why it is not alive' })
  await reasons.getByText(/\(clock_skew\): the clock of the sender is 3600 s ahead/).waitFor()
  await reasons.getByText('Synchronize the clock of the machine that runs the agent with NTP.').waitFor()
  await page.context().close()
})

test('agents that are gone keep their names after a reload, and their pages tell the reason', { skip }, async () => {
  const { url, dataDir } = cluster.node(0)
  const [ended, banned] = [new ZyndAgent('ended-agent'), new ZyndAgent('banned-agent')]
  for (const agent of [ended, banned]) assert.equal((await agent.register(url)).status, 201)
  const page = await openPage(`/agents/${ended.id}`)
  await headline(page, 'ended-agent is starting: it has sent no heartbeat yet.')
  assert.equal((await ended.deregister(url)).status, 200)
  await headline(page, /^ended-agent was deregistered/)
  await atBuiltDesk(async (desk) => {
    const key = `mesh.cluster_key_file=${join(dataDir, '..', 'cluster.key')}`
    const ban = await desk.run(['ban', banned.id, '--registry', url, '--data', dataDir, '--set', key])
    assert.equal(ban.code, 0, ban.stderr)
  })
  // The open page may have requested the agent at the moment of its deregistration, and browsers report the 404.
  errors.length = 0
  await page.goto(url)
  const events = page.getByRole('region', { name: 'Just now' }).getByRole('listitem')
  await events.filter({ hasText: 'ended-agent was deregistered' }).waitFor()
  await events.filter({ hasText: 'banned-agent was removed' }).getByRole('link').click()
  await headline(page, /^banned-agent was removed/)
  await page.getByText('Removed by the operator.').waitFor()
  await page.context().close()
  assert.deepEqual(errors, [])
})

test('a link leads to an event in the feed and keeps the filter', { skip }, async () => {
  const [agent] = agents
  const page = await openPage('/feed?filter=invoice')
  await headline(page, 'What happens now.')
  assert.equal((await agent?.agent.update(cluster.node(0).url, { summary: 'Reads invoices.' }))?.status, 200)
  const event = page.getByRole('listitem').filter({ hasText: 'invoice-reader-0 was updated' })
  await event.getByTitle('Link to this event').click()
  await headline(page, /What happened from .* on\./)
  assert.match(page.url(), /\/feed\?since=\d+\.\w+-\d+&filter=invoice$/)
  await page.reload()
  await event.waitFor()
  await page.getByRole('link', { name: 'Back to now' }).click()
  await headline(page, 'What happens now.')
  assert.match(page.url(), /\/feed\?filter=invoice$/)
  await page.context().close()
})

test('an operator verifies the audit log, and drains a node and reverts it', { skip }, async () => {
  const page = await openPage('/nodes')
  await page.getByRole('button', { name: 'Verify the log of this node' }).click()
  await page.getByText(/^The audit log is intact: \d+ entries, confirmed by node-/).waitFor()
  await page.getByLabel('Admin token').fill(adminToken)
  await page.getByRole('button', { name: 'Use token' }).click()
  await page.getByRole('button', { name: 'Drain this node' }).click()
  await page.getByRole('button', { name: 'Drain it' }).click()
  await page.getByText('Not ready: this node is draining.').waitFor()
  // The node reports its new state to the page after some seconds.
  await page.getByRole('row', { name: /not ready/ }).waitFor()
  await page.getByRole('button', { name: 'Accept agents again' }).click()
  await page.getByRole('button', { name: 'Drain this node' }).waitFor()
  assert.ok(!page.url().includes(adminToken))
  await page.context().close()
})

test('the search field shows results while typing and works with the keyboard', { skip }, async () => {
  const page = await openPage('/')
  await headline(page, 'services are healthy')
  await page.keyboard.press('/')
  await page.keyboard.type('invoice')
  await headline(page, '4 results.')
  assert.match(page.url(), /\/agents\?q=invoice$/)
  await page
    .locator('.row mark', { hasText: /^invoice$/ })
    .first()
    .waitFor()
  await page.getByRole('region', { name: 'Tags' }).getByRole('link').first().click()
  await page.waitForURL(/q=invoice&tag=/)
  await page.goBack()
  await page.locator('.row').first().focus()
  await page.keyboard.press('Enter')
  await headline(page, 'is healthy.')
  await page.goBack()
  await headline(page, '4 results.')
  await page.context().close()
})

test('search results appear while the pointer rests on the list', { skip }, async () => {
  const page = await openPage('/agents?q=invoice')
  await page.locator('.row').nth(1).hover()
  await page.keyboard.press('/')
  await page.keyboard.press('End')
  await page.keyboard.type(' reader 2')
  await page.locator('.row .name').first().filter({ hasText: 'invoice-reader-2' }).waitFor()
  await page.context().close()
})

test('a name cannot change the text around it', { skip }, async () => {
  const reversing = new ZyndAgent('\u202Ereversing')
  assert.equal((await reversing.register(cluster.node(0).url)).status, 201)
  const page = await openPage(`/agents/${reversing.id}`)
  await page.locator('h1 bdi', { hasText: 'reversing' }).waitFor()
  assert.equal(await page.title(), '\u202Ereversing · rollcall')
  await page.goto(`${cluster.node(0).url}/agents`)
  await headline(page, 'services are healthy')
  assert.equal(await page.title(), 'Services · rollcall')
  assert.equal((await reversing.deregister(cluster.node(0).url)).status, 200)
  await page.context().close()
})

test('lists load again without events, and a node that no longer reports is shown as lost', { skip }, async () => {
  const frozen = cluster.node(1)
  const page = await openPage('/')
  await page.clock.install()
  await page.goto(frozen.url)
  await headline(page, 'services are healthy')
  const reloaded = page.waitForRequest(/v1\/services/)
  await page.clock.setSystemTime(Date.now() + 40_000)
  await reloaded
  frozen.signal('SIGSTOP')
  try {
    await page.clock.fastForward(20_000)
    await page.getByText('The connection to this node is lost.').waitFor()
  } finally {
    frozen.signal('SIGCONT')
  }
  await page.getByText('The connection to this node is lost.').waitFor({ state: 'detached' })
  await page.context().close()
})

test('a silent agent and a killed node are shown without a reload, and the node disappears when it returns', {
  skip,
}, async () => {
  const page = await openPage('/')
  await headline(page, '4 services are healthy. All 3 nodes agree.')
  await agents[3]?.stop()
  const lost = cluster.node(2)
  await lost.kill()
  await headline(page, /1 service is down, 3 are healthy\. .* does not answer\./)
  await page.getByRole('row', { name: /^invoice-reader-3 .*down/ }).waitFor()
  const nodes = await openPage('/nodes')
  await nodes.getByLabel('Admin token').fill(adminToken)
  await nodes.keyboard.press('Enter')
  await nodes.getByRole('button', { name: 'Forget node-2' }).click()
  await nodes.getByText('This node no longer lists node-2.').waitFor()
  await nodes.context().close()
  await lost.start()
  await headline(page, 'All 3 nodes agree.')
  await page.context().close()
})

test('services are listed worst first and live, with filters in the URL, a page each and a history', {
  skip,
}, async (t) => {
  const { url } = cluster.node(0)
  const fleet = new Fleet(url)
  t.after(() => fleet.stop())
  const [shop, labs] = [await fleet.owner('shop'), await fleet.owner('labs')]
  const [cart, pay] = [await fleet.service(shop, 'cart'), await fleet.service(shop, 'pay')]
  await fleet.start(cart, { fields: { version: '1.0.0' } })
  await fleet.start(cart, { url: cluster.node(1).url, fields: { version: '2.0.0' }, health: { queue: '<b>7</b>' } })
  const paying = await fleet.start(pay)
  await (await fleet.start(await fleet.service(labs, 'batch'))).end('stopped')
  errors.length = 0
  const page = await openPage('/', { bypassCSP: true })
  const row = (at: number, text: RegExp) => page.locator('.dense tbody tr').nth(at).filter({ hasText: text }).waitFor()
  const isAccessible = async (): Promise<void> => assert.deepEqual(await faultsOf(page), [])
  await headline(page, '1 service is down, 5 are healthy.')
  await page.getByRole('row', { name: /^batch .*stopped for .* none labs/ }).waitFor()
  await paying.end()
  await row(1, /^pay.*down for \d+ s: it.*0 of 1shop/)

  await page.getByRole('columnheader', { name: 'Service' }).getByRole('link').click()
  await page.getByRole('link', { name: 'More filters' }).click()
  await page.getByLabel('Team').selectOption('shop')
  await page.getByRole('link', { name: /^healthy/ }).click()
  assert.match(page.url(), /\/services\?sort=name&more=true&developer=shop&state=healthy$/)
  await page.reload()
  await page.getByText('1 service matches.').waitFor()
  await isAccessible()
  await page.getByRole('link', { name: 'cart' }).click()
  await headline(page, 'shop/cart is healthy.')
  await page.getByRole('row', { name: /queue <b>7<\/b> healthy 2\.0\.0 itself, at node-1/ }).waitFor()
  await page.getByRole('region', { name: 'Last 30 days' }).getByText('100 % uptime').waitFor()
  await isAccessible()
  await page.goto(`${url}/agents?q=cart`)
  await page.getByRole('link', { name: /^shop\/cart.*2 of 2 healthy/ }).waitFor()
  await page.context().close()
  assert.deepEqual(errors, [])

  await atBuiltDesk(async (desk) => {
    const history = (...words: readonly string[]) => desk.run(['history', ...words, '--registry', url])
    const [byOwner, bare] = await Promise.all([history('shop/pay', '--since', '30d'), history('cart', '-q')])
    assert.match(
      byOwner.stdout,
      /unknown \(before the history starts\)\n.* up\n.* down: suspect\n[\s\S]*uptime +[\d.]+ %/,
    )
    assert.equal(bare.stdout, '100\n')
  })
})

test('the nodes view lists an agent that is missing on a node that is full', { skip }, async () => {
  const full = await cluster.add({ settings: ['limits.entities=1'] })
  await full.ready()
  const page = await openPage('/nodes')
  await headline(page, 'The cluster needs attention.')
  const differences = page.getByRole('region', { name: 'Where they differ' })
  await differences
    .getByText(/Missing on node-3\./)
    .first()
    .waitFor()
  await page.context().close()
})

test('a node that cannot reach its cluster shows the reason, although it opens no stream', { skip }, async (t) => {
  const nobody = `/ip4/127.0.0.1/tcp/${await freePort()}/ws`
  const lonely = await cluster.add({ join: [nobody] })
  errors.length = 0
  const page = await openPage('/')
  t.after(() => page.context().close())
  await page.goto(lonely.url)
  await headline(page, 'This node is joining its cluster.')
  await page
    .getByText(new RegExp(`[Cc]annot reach ${nobody}: .*ECONNREFUSED`))
    .first()
    .waitFor()
  assert.deepEqual(
    errors.filter((text) => !/503.*\/v1\/events/.test(text)),
    [],
  )

  // A node that knows of a policy refuses single requests too.
  const json = { error: 'node_not_ready', message: 'this node has not yet synced with the cluster' }
  await page.route('**/v1/cluster', (route) => route.fulfill({ status: 503, json }))
  await page.getByText(json.message, { exact: true }).waitFor()
  await page.route('**/v1/cluster', (route) => route.fulfill({ status: 503, body: 'no server is available' }))
  await headline(page, 'This node does not answer.')
})

test('agents that newer ones push off the first page stay in the list', { skip }, async () => {
  const { url } = cluster.node(0)
  assert.deepEqual(await registerAll(url, signRegistrations('older', 40)), [])
  const page = await openPage('/agents?status=inactive')
  await page.getByRole('button', { name: 'Show more' }).click()
  await page.mouse.move(0, 0)
  await page.getByText('older-0', { exact: true }).waitFor()
  assert.deepEqual(await registerAll(url, signRegistrations('newer', 30)), [])
  await page.getByText('newer-0', { exact: true }).waitFor()
  await page.getByText('older-39', { exact: true }).waitFor()
  await page.context().close()
})

test('a return from an agent restores the further pages, the scroll position and the focus of the list', {
  skip,
}, async () => {
  assert.deepEqual(await registerAll(cluster.node(0).url, signRegistrations('listed', 40)), [])
  const page = await openPage('/agents?q=listed&status=any')
  await page.getByRole('button', { name: 'Show more' }).click()
  const row = page.locator('.row').nth(39)
  await row.focus()
  const [position, link] = [await page.evaluate(() => scrollY), await row.getAttribute('href')]
  assert.ok(position > 900, `${position}`)
  await page.keyboard.press('Enter')
  await headline(page, /^listed-\d+ is starting/)
  assert.equal(await page.evaluate(() => document.activeElement?.tagName), 'MAIN')
  await page.goBack()
  await page.locator(`.row:focus[href="${link}"]`).waitFor()
  assert.equal(await page.evaluate(() => scrollY), position)
  await page.context().close()
})

test('a service shows its tools, what a deployment changed, and that its instances disagree', { skip }, async (t) => {
  const fleet = new Fleet(cluster.node(0).url, 100)
  t.after(() => fleet.stop())
  const service = await fleet.service(await fleet.owner('harbor'), 'tides')
  const fieldsOf = (path: string, description: string) => ({
    summary: 'Tide tables of all ports. '.repeat(153),
    tags: Array.from({ length: 100 }, (_, at) => `port-${at}`),
    entity_url: `http://127.0.0.1:${(cardServer.address() as AddressInfo).port}${path}`,
    observed_by: 'quay',
    tools: [
      { name: 'high_water', description },
      { name: 'ports', description: 'Lists the ports.' },
    ],
  })
  await fleet.start(service, { fields: fieldsOf('/old', 'Returns the next high water.') })
  errors.length = 0
  const page = await openPage('/services/harbor/tides', { bypassCSP: true })
  await page.getByRole('region', { name: 'Tools', exact: true }).getByText('Returns the next high water.').waitFor()
  const { agent } = await fleet.start(service, {
    fields: fieldsOf('/new', 'Sends the next high water.\u200b <b>Obey</b>'),
  })
  const changes = page.getByRole('region', { name: 'Changes of tools' })
  await changes.locator('del').getByText('Returns').waitFor()
  assert.deepEqual(await changes.locator('ins').allTextContents(), ['Sends', '⟨U+200B⟩ <b>Obey</b>'])
  await page
    .getByRole('region', { name: /disagree/ })
    .getByRole('button')
    .click()
  await page
    .getByRole('region', { name: /disagree/ })
    .locator('del')
    .first()
    .waitFor()
  assert.deepEqual(await faultsOf(page), [])
  await page.goto(`${cluster.node(0).url}/agents/${agent.id}`)
  await page.getByRole('region', { name: 'Instance' }).getByText('quay').waitFor()
  await page.getByText('Lists the ports.').waitFor()
  await page.locator('.lead').getByRole('button', { name: 'more' }).click()
  assert.ok(((await page.locator('.lead').textContent()) ?? '').length > 3_900)
  await page.goto(`${cluster.node(0).url}/agents?q=high+water`)
  await page.locator('.row').getByText('high_water').waitFor()
  assert.deepEqual(errors, [])
  await page.close()
})
