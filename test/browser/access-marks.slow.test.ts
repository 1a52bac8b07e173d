/** Marks of what an operator should change soon. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { signDecision } from '@rollcall/protocol'
import { LocalCluster } from '../access/local-cluster.ts'
import { browserMissing, launchBrowser } from './page.ts'

const DAY_MS = 86_400_000

test('an open node and a token that expires soon are marked', { skip: browserMissing }, async (t) => {
  const [cluster, browser] = [new LocalCluster(), await launchBrowser()]
  t.after(() => browser.close().then(() => cluster.clear()))
  const key = await cluster.key()
  const { url, registry } = await cluster.start('open', [])
  await cluster.start('closed', ['access.read=token'])
  const admin = await cluster.mint('--scope admin --note root')
  const grant = {
    sha256: 'a'.repeat(64),
    scopes: ['register'],
    teams: [],
    expiresAtMs: Date.now() + DAY_MS,
    note: 'rack',
  }
  const decision = signDecision(key, { kind: 'grant', issuedAtMs: Date.now() - 89 * DAY_MS, subjects: [], grant })
  assert.equal((await registry.cluster.decide(decision)).message, undefined)
  assert.match((await cluster.command('token list --cluster')).stdout, /\(expires soon\) +rack\n[^(]+root$/)

  const page = await browser.newPage({ extraHTTPHeaders: { authorization: `Bearer ${admin}` } })
  await page.goto(`${url}/nodes`)
  assert.match(await page.locator('tr.silent').textContent(), /open\s*weaker access/)
  await page.goto(`${url}/teams`)
  await page.getByRole('row', { name: /rack expires soon/ }).waitFor()
})

test('the pages show the problems of another node, until they end', { skip: browserMissing }, async (t) => {
  const cluster = new LocalCluster()
  const browser = await launchBrowser()
  t.after(() => browser.close().then(() => cluster.clear()))
  const { url } = await cluster.start('m1', [])
  const other = (await cluster.start('m2', [])).registry.cluster
  let isBroken = true
  other.watchFor('backup_failed', () => (isBroken ? 'cannot write its backup into <b>/backups</b>' : undefined))
  other.watchFor('settings_invalid', () => (isBroken ? '/settings/node.toml' : undefined))
  const page = await browser.newPage()
  await page.goto(url)
  await page.getByRole('link', { name: /m2 cannot write its backup into <b>/ }).waitFor()
  await page.getByRole('link', { name: 'The cluster needs attention.' }).first().click()
  const problems = page.getByRole('list', { name: 'Problems' }).getByRole('listitem')
  await problems.filter({ hasText: /^Error: m2 cannot load its settings file.*What to do: correct the file/ }).waitFor()
  await problems.filter({ hasText: /^Warning: m2 cannot write its backup/ }).waitFor()
  assert.match(await page.locator('tr.gone').textContent(), /m2\s*settings invalid/)
  isBroken = false
  await page.getByRole('heading', { name: 'Both nodes have the same registrations.' }).waitFor()
  assert.equal(await problems.count(), 0)
})
