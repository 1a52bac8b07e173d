/** The page of all tools, the entries for editors, and what the pages say about a service to which no call passes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { company, eventually } from '../../packages/calls/test/nodes/support/company.ts'
import { browserMissing, faultsOf, headline, launchBrowser } from './page.ts'

const { cluster, b, support, server, byHand, watch, listed } = await company([])

test('a developer finds a tool, copies an entry, and sees why a service is not callable', {
  skip: browserMissing,
}, async (t) => {
  const [ledger, tickets] = [await server(), await byHand()]
  await watch([
    { name: 'ledger', url: ledger.url, callable: ['echo', 'picture'] },
    { name: 'tickets', url: tickets.url, callable: true, interval: '1s' },
  ])
  await Promise.all([listed('ledger'), listed('tickets')])
  tickets.refusal = [401]
  await eventually('the refusal', async () => /not callable/.test((await cluster.command('ls')).stdout))
  const browser = await launchBrowser()
  t.after(() => browser.close())
  const page = await browser.newPage({ bypassCSP: true })
  await page.goto(`${b.url}/login`)
  await page.getByLabel(/token/i).fill(support)
  await page.keyboard.press('Enter')
  await headline(page, '1 of them is not callable')
  await page.getByRole('region', { name: 'Not callable' }).getByRole('link', { name: 'tickets' }).click()
  await page.getByText(/because its server wants a login.*API key/).waitFor()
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
    assert.equal(await page.locator('.editor-entry .copy code').textContent(), stdout)
  }
})
