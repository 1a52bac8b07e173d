/** The pages of calls and of nodes. The last test stops a node. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { company, eventually } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { startLedger, toolOf } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { browserMissing, faultsOf, headline, sharedBrowser } from './page.ts'

const { cluster, a, b, mint, payments, support, watch, callable, atEnd } = await company()
const newPage = sharedBrowser()

test('each value that the page of calls prints finds exactly its calls', { skip: browserMissing }, async (t) => {
  const ledger = await startLedger()
  atEnd(ledger.close)
  ledger.tools.push(toolOf('books:close', 'Fails.'))
  ledger.results['tools/call'] = ({ name }) => ({ content: [], isError: name === 'books:close' })
  await watch([
    { name: 'ledger', url: ledger.url, callable: true },
    { name: 'vault', url: ledger.url, callable: true, allow: ['payments'] },
  ])
  await Promise.all([a, b].map((node) => callable('ledger:get_balance', node)))
  await eventually('the vault', () => [a, b].every(({ registry }) => registry.catalog.find('vault').ok))
  const callers = [payments, support, await mint.support(), await mint.support('--note C#\u00a0bot\u200b(old)')]
  const calls = [
    [0, 'ledger:get_balance'],
    [1, 'vault:get_balance'],
    [2, 'ledger:books:close'],
    [3, 'ledger:get_balance'],
  ] as const
  for (const [caller, id] of calls) {
    const headers = { authorization: `Bearer ${callers[caller]}`, 'content-type': 'application/json' }
    const node = caller % 2 === 0 ? a : b
    await (await fetch(`${node.url}/v1/calls`, { method: 'POST', headers, body: JSON.stringify({ id }) })).text()
  }
  const admin = await cluster.mint('--scope admin')
  const page = await newPage(t, { bypassCSP: true })
  await page.goto(`${b.url}/calls`)
  await page.getByLabel('Token').fill(admin)
  await page.keyboard.press('Enter')
  await headline(page, '4 calls in the last 24 hours. 1 failed. 1 refused.')
  const rows = page.locator('table.calls tbody tr')
  await rows.nth(3).waitFor()
  assert.deepEqual(await faultsOf(page), [])

  const printed: [filter: string, text: string, request: string][] = []
  for (const row of await rows.all()) {
    const [time, tool, outcome, caller] = await row.locator('> *').allInnerTexts()
    const [request, id] = [time.split('\n')[1], tool.split('\n')[0]]
    const texts = {
      'Request id': [request],
      Service: [id.replace(/:.*/, '')],
      Tool: [id, id.replace(/.*?\//, ''), id.replace(/.*?:/, '')],
      Outcome: [
        ...outcome.split('\n'),
        outcome.replace('\n', ' '),
        ...({ forbidden: ['refused'], 'tool error': ['failed'] }[outcome.split('\n')[0]] ?? []),
      ],
      Caller: [
        caller,
        ...(/^(?:(.*) \()?(token (\w+))\)?$/.exec(caller)?.slice(1).filter(Boolean) ?? assert.fail(caller)),
      ],
    }
    for (const [filter, all] of Object.entries(texts))
      for (const text of new Set(all)) printed.push([filter, text, request])
  }
  for (const [pasted, same] of Map.groupBy(printed, ([filter, text]) => `${filter}: ${text}`)) {
    const [[filter, text]] = same
    await page.getByLabel(filter, { exact: true }).fill(` ${text} `)
    await page.keyboard.press('Enter')
    await headline(page, 'with these filters')
    assert.match(await page.locator('h1').innerText(), new RegExp(`^${same.length} call`), pasted)
    await rows.first().waitFor()
    const found = await rows.locator('td:first-child small').allInnerTexts()
    assert.deepEqual(found.toSorted(), same.map(([, , request]) => request).toSorted(), pasted)
    await page.getByRole('link', { name: 'Clear the filters' }).click()
    await headline(page, '4 calls in')
  }
  await page.goto(`${b.url}/calls?service=payments/vault&tool=payments/ledger:get_balance`)
  await headline(page, 'No calls')
})

test('the page of nodes says which nodes have the policy, and asks before a drain', {
  skip: browserMissing,
}, async (t) => {
  const admin = await cluster.mint('--scope admin')
  const page = await newPage(t, { bypassCSP: true })
  await page.goto(`${a.url}/nodes`)
  await page.getByLabel('Token').fill(admin)
  await page.keyboard.press('Enter')
  await page.getByText('It leaves out rules, tokens and the policy').waitFor()
  const policy = page.getByRole('region', { name: 'Policy' })
  await policy.getByText('The cluster has no policy').waitFor()

  const file = join(cluster.folder, 'policy.toml')
  writeFileSync(file, '[access]\nread = "token"\n')
  const key = `mesh.cluster_key_file=${join(cluster.folder, 'cluster.key')}`
  const { code, stderr } = await cluster.command(`cluster apply ${file} --yes --set ${key}`)
  assert.equal(code, 0, stderr)
  await policy.getByText(/^The policy was applied .* All nodes have it\.$/).waitFor()
  assert.deepEqual(await faultsOf(page), [])

  const isReady = async (): Promise<boolean> => (await fetch(`${a.url}/ready`)).ok
  await page.getByRole('button', { name: 'Drain this node' }).click()
  await page.getByRole('dialog').getByText('Drain a?').waitFor()
  await page.getByRole('button', { name: 'Cancel' }).click()
  assert.equal(await isReady(), true)
  await page.getByRole('button', { name: 'Drain this node' }).click()
  await page.getByRole('button', { name: 'Drain it' }).click()
  await page.getByText('Not ready: this node is draining.').waitFor()
  await page.getByRole('button', { name: 'Accept agents again' }).click()
  await page.getByText('This node accepts agents again.').waitFor()

  await cluster.stop(b)
  await cluster.mint('--scope search')
  await policy.getByText('These nodes have not confirmed that they have it: b.').waitFor()
})
