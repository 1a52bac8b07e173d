/** Ticks tools in Chromium to get an address for them, and calls tools from the page of a service. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startAgent } from '../../packages/calls/calls/test/nodes/support/agent.ts'
import { company, eventually } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { startLedger, toolOf } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { editor } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { browserMissing, faultsOf, headline, sharedBrowser } from './page.ts'

const { b, support, server, byHand, watch, listed, callable, atEnd } = await company([])
const newPage = sharedBrowser()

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
  const page = await newPage(t, { bypassCSP: true })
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

test('the dashboard calls a tool, and shows its result as text or as an image', { skip: browserMissing }, async (t) => {
  const workshop = await server()
  await watch([{ name: 'workshop', url: workshop.url, callable: ['echo', 'picture', 'wait'] }])
  await listed('workshop')
  const page = await newPage(t)
  await page.goto(`${b.url}/services/workshop`)
  await page.getByLabel('Token with the scope call').fill(support)
  await page.keyboard.press('Enter')
  const [values, tools] = [page.getByLabel('Arguments in JSON'), page.getByLabel('Tool', { exact: true })]
  const call = () => page.getByRole('button', { name: 'Call', exact: true }).click()
  assert.deepEqual(JSON.parse(await values.inputValue()), { text: '' })
  assert.deepEqual(await tools.locator('option').allTextContents(), ['echo', 'picture', 'wait'])
  await values.fill('{"txet": 1}')
  await call()
  await page.getByRole('alert').filter({ hasText: 'invalid arguments' }).waitFor()
  const text = `<h1>Paid</h1> ${'x'.repeat(300)}`
  await values.fill(JSON.stringify({ text }))
  await call()
  assert.equal(await page.locator('.try pre').textContent(), text)
  assert.deepEqual(await faultsOf(page), [])
  await tools.selectOption('picture')
  await call()
  await page.getByRole('button', { name: 'Call it' }).click()
  await eventually('the image', () => page.locator('.try img').evaluate((image) => image.naturalWidth === 1))
  await tools.selectOption('wait')
  await call()
  await page.getByRole('button', { name: 'Call it' }).click()
  await eventually('the call', () => workshop.waiting.size === 1)
  await page.getByRole('button', { name: 'Cancel' }).click()
  await eventually('the cancellation', () => workshop.canceled.length === 1)
})

test('the dashboard keeps all digits of an argument and of a result', { skip: browserMissing }, async (t) => {
  await watch([{ name: 'parcels', url: (await byHand()).url, callable: ['mirror'] }])
  await listed('parcels')
  const page = await newPage(t)
  await page.goto(`${b.url}/services/parcels`)
  await page.getByLabel('Token with the scope call').fill(support)
  await page.keyboard.press('Enter')
  await page.getByLabel('Tool', { exact: true }).selectOption('mirror')
  await page.getByLabel('Arguments in JSON').fill('{"parcel": 1311768467463790321}')
  await page.getByRole('button', { name: 'Call', exact: true }).click()
  await page.getByRole('button', { name: 'Call it' }).click()
  assert.match(await page.locator('.try pre').textContent(), /"parcel": ?1311768467463790321\b/)
})

test('the form lists inner fields, drafts a call, and shows both the text and the structured result', {
  skip: browserMissing,
}, async (t) => {
  const shop = await startLedger()
  t.after(shop.close)
  const $defs = {
    Size: { enum: ['S', 'M'], type: 'string' },
    Line: {
      type: 'object',
      properties: { size: { $ref: '#/$defs/Size', description: '<b>EU</b>' } },
      required: ['size'],
    },
  }
  const inputSchema = { type: 'object', $defs, properties: { line: { $ref: '#/$defs/Line' } }, required: ['line'] }
  shop.tools = [toolOf('order', 'Orders.', { inputSchema, annotations: { readOnlyHint: true } })]
  shop.answer = () => ({ content: [{ type: 'text', text: 'Ordered.' }], structuredContent: { number: 12 } })
  await watch([{ name: 'shop', url: shop.url, callable: true }])
  await listed('shop')
  const page = await newPage(t)
  await page.goto(`${b.url}/services/shop`)
  await page.getByLabel('Token with the scope call').fill(support)
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: 'Call', exact: true }).click()
  await page.getByText('The tool has answered.').waitFor()
  assert.deepEqual(await page.locator('.try pre').allTextContents(), [
    'Ordered.',
    'Structured content:\n{\n  "number": 12\n}',
  ])
  assert.deepEqual(JSON.parse(shop.ran[0].body).params.arguments, { line: { size: 'S' } })
  assert.deepEqual(await page.locator('.try .argument').allTextContents(), [
    'line object, required ',
    'line.size "S" | "M", required <b>EU</b>',
  ])
})

test('the dashboard gives an agent a task, answers its question after a reload, and cancels another', {
  skip: browserMissing,
}, async (t) => {
  const agent = await startAgent()
  t.after(agent.close)
  await watch([{ name: 'translator', url: agent.url, callable: true }])
  await listed('translator')
  const page = await newPage(t)
  await page.goto(`${b.url}/services/translator`)
  await page.getByLabel('Token with the scope call').fill(support)
  await page.keyboard.press('Enter')
  const say = async (label, text, button, expected) => {
    await page.getByLabel(label).fill(text)
    await page.getByRole('button', { name: button, exact: true }).click()
    await page.getByText(expected, { exact: true }).waitFor()
  }
  await say('Message for the agent', 'which?', 'Send', 'Formal or informal?')
  for (const _ of ['first', 'second']) {
    await page.reload()
    await page.getByText('Formal or informal?', { exact: true }).waitFor()
  }
  await say('Your answer', '<b>formal</b>', 'Answer', 'Bonjour (<b>formal</b>)')
  assert.equal(agent.ran[1].taskId, agent.ran[0].taskId)
  await say('Message for the agent', 'which?', 'Send', 'Formal or informal?')
  await say('Your answer', '', 'Cancel', 'The task was canceled.')
  assert.deepEqual(agent.canceled, [agent.ran[2].taskId])
  await page.reload()
  await page.getByLabel('Message for the agent').waitFor()
})
