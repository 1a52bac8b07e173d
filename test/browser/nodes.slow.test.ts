/** The page of nodes. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { company } from '../../packages/calls/test/nodes/support/company.ts'
import { browserMissing, faultsOf, launchBrowser } from './page.ts'

const { cluster, a, b } = await company()

test('the page of nodes says which nodes have the policy, and asks before a drain', {
  skip: browserMissing,
}, async (t) => {
  const admin = await cluster.mint('--scope admin')
  const browser = await launchBrowser()
  t.after(() => browser.close())
  const page = await browser.newPage({ bypassCSP: true })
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
