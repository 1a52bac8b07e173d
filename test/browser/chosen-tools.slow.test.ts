/** Ticks tools in Chromium, and uses the address that the page gives for them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { company } from '../../packages/calls/test/nodes/support/company.ts'
import { startLedger, toolOf } from '../../packages/calls/test/nodes/support/ledger.ts'
import { editor } from '../../packages/calls/test/nodes/support/servers.ts'
import { browserMissing, faultsOf, headline, launchBrowser } from './page.ts'

const { b, support, watch, callable, atEnd } = await company([])

test('ticks last through searches, pages and a reload, and their address lists exactly those tools', {
  skip: browserMissing,
}, async (t) => {
  const [ledger, desk] = [await startLedger(), await startLedger()]
  for (const { close } of [ledger, desk]) atEnd(close)
  desk.tools = ['find ticket #', 'close_ticket', 'purge', 'get_*'].map((name) => toolOf(name, 'Works on tickets.'))
  await watch([
    { name: 'ledger', url: ledger.url, callable: true },
    { name: 'desk', url: desk.url, callable: ['find ticket #', 'close_ticket', 'get_*'] },
  ])
  await Promise.all(['ledger:get_balance', 'desk:close_ticket'].map((id) => callable(id)))
  const browser = await launchBrowser()
  t.after(() => browser.close())
  const page = await browser.newPage({ bypassCSP: true })
  const tick = (item) => page.getByRole('checkbox', { name: `Choose payments/${item}`, exact: true })
  const chosen = page.getByRole('region', { name: 'Your chosen tools' })

  await page.goto(`${b.url}/services/desk`)
  await page.getByLabel('Token with the scope call').waitFor()
  assert.equal(await page.getByRole('checkbox').count(), 0)
  await page.getByLabel('Token with the scope call').fill(support)
  await page.keyboard.press('Enter')
  await tick('desk:find ticket #').check()
  // One tool is not offered, and the name of another would be a pattern.
  assert.equal(await page.getByRole('checkbox').count(), 2)
  await chosen.waitFor()
  assert.deepEqual(await faultsOf(page), [])

  await page.getByRole('link', { name: 'Tools', exact: true }).click()
  for (const [words, item] of [
    ['balance', 'ledger:get_balance'],
    ['delete', 'ledger:delete_account'],
  ]) {
    await page.getByLabel('Find a tool').fill(words)
    await headline(page, words)
    await tick(item).check()
  }
  await page.reload()
  assert.equal(await tick('ledger:delete_account').isChecked(), true)
  await chosen.getByRole('button', { name: 'Remove payments/ledger:delete_account' }).click()
  await chosen.getByText('2 tools').waitFor()
  assert.equal(await tick('ledger:delete_account').isChecked(), false)
  assert.deepEqual(await faultsOf(page), [])

  const [url, command, entry] = await chosen.locator('.copy code').allTextContents()
  assert.match(command, / --tools 'payments\/desk:find ticket #,payments\/ledger:get_balance' --write /)
  assert.equal(JSON.parse(entry).mcpServers.rollcall.url, url)
  const { client } = await editor(url, support)
  t.after(() => client.close())
  const names = (await client.listTools()).tools.map(({ name }) => name)
  assert.match(names.join(), /^payments_desk_find_ticket_-\w{8},payments_ledger_get_balance$/)

  await chosen.getByRole('button', { name: 'Clear' }).click()
  await page.getByRole('region', { name: 'All tools in your editor' }).waitFor()
})
