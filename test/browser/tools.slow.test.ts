/** The catalog, the page of all tools, the entries for editors, and what the pages say about a service to which no call passes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { company, eventually } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { accountAt } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { startLedger } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { browserMissing, faultsOf, headline, sharedBrowser } from './page.ts'

const { cluster, b, mint, payments, support, server, byHand, watch, listed } = await company([])
const newPage = sharedBrowser()

test('a developer finds a tool, copies an entry, and sees why a service is not callable', {
  skip: browserMissing,
}, async (t) => {
  const [ledger, tickets] = [await server(), await byHand()]
  const token = await mint.payments()
  await watch([{ name: 'ledger', url: ledger.url, callable: ['echo', 'picture'] }])
  await watch([{ name: 'tickets', url: tickets.url, callable: true }], { token })
  await Promise.all([listed('ledger'), listed('tickets')])
  await cluster.command(`token revoke --cluster ${token} --keep-instances`)
  await eventually('the refusal', async () => /not callable/.test((await cluster.command('ls')).stdout))
  const page = await newPage(t, { bypassCSP: true })
  await page.goto(`${b.url}/login`)
  await page.getByLabel(/token/i).fill(support)
  await page.keyboard.press('Enter')
  await headline(page, '1 of them is not callable')
  await page.getByRole('region', { name: 'Not callable' }).getByRole('link', { name: 'tickets' }).click()
  await page.getByText(/because .*no tunnel/).waitFor()
  assert.deepEqual(await faultsOf(page), [])

  await page.getByRole('link', { name: 'Tools', exact: true }).click()
  await headline(page, 'Tools that you can call now')
  await page.locator('.row').first().waitFor()
  assert.deepEqual(await page.locator('.row b').allTextContents(), ['echo', 'picture'])
  await page.getByRole('link', { name: 'All that run' }).click()
  await page.locator('.row', { hasText: 'not callable now' }).first().waitFor()
  assert.deepEqual(await faultsOf(page), [])
  await page.getByLabel('Find a tool').fill('picture')
  await headline(page, 'Tools for “picture”')
  await page.locator('.row', { hasText: 'picture' }).first().click()
  assert.equal(await page.getByLabel('Tool', { exact: true }).inputValue(), 'picture')

  for (const editor of ['codex', 'opencode']) {
    await page.getByLabel('Editor', { exact: true }).selectOption(editor)
    const { stdout } = await cluster.command(`connect ${editor} ledger --registry ${b.url}`)
    const [command, entry] = await page.locator('.editor-entry .copy code').allTextContents()
    assert.match(command, new RegExp(`^npx rollcall connect ${editor} payments/ledger --write `))
    assert.equal(entry, stdout)
  }
})

test('the catalog says what a service is for and whether I can use it, and leads to my connections', {
  skip: browserMissing,
}, async (t) => {
  const books = await startLedger()
  t.after(books.close)
  const common = { url: books.url, callable: true }
  await watch([
    { ...common, name: 'books', summary: 'Keeps <b>the</b>\u200b books 👩\u200d💻.', callable: ['get_balance'] },
    { ...common, name: 'salaries', allow: ['payments'] },
    { ...common, name: 'keyed', headers: { 'X-Key': `\${caller.secret}` } },
  ])
  const owner = accountAt(b.url, payments)
  await eventually('the key of the team', async () => (await owner.begin('keyed', { key: 'of-olga' })).state)
  for (const name of ['books', 'salaries', 'keyed'])
    await eventually(name, async () => (await owner.ask('GET', `/v1/tools/definition?id=${name}:get_balance`)).callable)
  const page = await newPage(t, { bypassCSP: true })
  const row = (name) => page.getByRole('row', { name })
  await page.goto(`${b.url}/services`)
  await row(/^books/)
    .getByRole('link', { name: 'log in first' })
    .click()
  await page.getByLabel(/token/i).fill(support)
  // The list must not wait for the watchers.
  const held = []
  await page.route('**/v1/connections', (route) => held.push(route))
  await page.keyboard.press('Enter')
  await row(/^books Keeps <b>the<\/b>⟨U\+200B⟩ books 👩\u200d💻\. 2 1 of 2 tools healthy 1 payments/).waitFor()
  await row(/^salaries .* 2 no access healthy/).waitFor()
  await row(/^keyed .* needs your key/).waitFor()
  await eventually('the request for the connections', () => held.length > 0)
  await held[0].continue()
  await row(/^keyed/)
    .getByRole('link', { name: 'connect your key' })
    .waitFor()
  assert.equal(held.length, 1)
  await page.unrouteAll()

  await row(/^books/)
    .getByRole('link')
    .click()
  await page.getByText('You can use 1 of its 2 tools.').waitFor()
  await page.getByText('You cannot call it: its owner does not offer this tool.').waitFor()
  await page.getByRole('listitem').getByText('get_balance()').waitFor()
  assert.match((await page.locator('main h2').allTextContents()).join(), /^Tools.*Try a tool.*Call it.*Instances/)

  await page.getByRole('button', { name: 'desk-2' }).click()
  assert.deepEqual(await faultsOf(page), [])
  await page.getByRole('link', { name: 'My connections' }).click()
  await page.getByPlaceholder('Your key').fill('of-sam')
  await page.getByRole('button', { name: 'Connect', exact: true }).click()
  await page.getByRole('button', { name: 'Disconnect' }).waitFor()
  assert.equal(await page.getByRole('button', { name: 'Log out' }).count(), 0)
  await page.getByRole('link', { name: 'Services', exact: true }).click()
  await row(/^keyed .* yes, with your key/).waitFor()
})

test('each link to the login leads back to its page', { skip: browserMissing }, async (t) => {
  await watch([{ name: 'parcels', url: (await server()).url, callable: true }])
  await listed('parcels')
  const page = await newPage(t)
  const logIn = async (): Promise<void> => {
    await page.getByLabel('Token', { exact: true }).fill(support)
    await page.keyboard.press('Enter')
    await page.getByRole('button', { name: 'desk-2' }).waitFor()
  }
  const links = [
    ['/services?q=parcels', 'log in first'],
    ['/tools?q=echo', 'login'],
    ['/feed?filter=a%26b', 'Log in'],
  ]
  for (const [path, name] of links) {
    await page.goto(b.url + path)
    await page.getByRole('link', { name, exact: true }).click()
    await logIn()
    assert.equal(page.url(), b.url + path)
    await page.evaluate(() => sessionStorage.clear())
  }
  await page.goto(`${b.url}/login?next=//elsewhere.invalid/`)
  await logIn()
  assert.equal(page.url(), `${b.url}/`)
})
