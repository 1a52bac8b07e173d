/** What admins and teams do in the dashboard: approve, disable, and read calls, teams and tokens. The tests share one node. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import type { Browser, BrowserContext, Locator, Page } from 'playwright-core'
import { startLedger, toolOf } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { stretched, until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { offer } from './ledgers.ts'
import { browserMissing, faultsOf, headline, launchBrowser } from './page.ts'

const skip = browserMissing ?? false
const LEDGER = '/services/payments/ledger'

const cluster = new LocalCluster()
const [ledger, vault, copy] = [await startLedger(), await startLedger(), await startLedger()]
ledger.tools.push(toolOf('close_books', 'Ends the year.'))
const tokens = { admin: '', payments: '', support: '' }
type Person = keyof typeof tokens
const pages = new Map<Person, Page>()
const errors: string[] = []
let url: string
let browser: Browser
let context: BrowserContext
let watcher: Awaited<ReturnType<typeof offer>>

const ask = async (path: string, person: Person = 'admin', body?: object) => {
  const headers = { authorization: `Bearer ${tokens[person]}`, 'content-type': 'application/json' }
  return (await fetch(url + path, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) })).json()
}
const call = (id: string, person: Person) => ask('/v1/calls', person, { id, arguments: {} })

const command = async (line: string, person: Person = 'admin'): Promise<void> => {
  const { code, stderr } = await cluster.command(line, { ROLLCALL_TOKEN: tokens[person] })
  assert.equal(code, 0, stderr)
}

before(async () => {
  if (skip !== false) return
  url = (await cluster.start('a', [])).url
  for (const team of ['payments', 'support'] as const)
    tokens[team] = await (await cluster.team(team))(`--note ${team}-1`)
  tokens.admin = await cluster.mint('--scope admin --note root')
  watcher = await offer({ registry: url, token: tokens.payments, folder: cluster.folder }, [
    { name: 'ledger', url: ledger.url },
    { name: 'vault', url: vault.url, allow: ['payments'] },
    { name: 'vault', id: '2', url: copy.url },
  ])
  browser = await launchBrowser()
  context = await browser.newContext()
  await until(60_000, 'the tools', async () => (await ask('/v1/tools?callable=true&limit=9')).tools.length === 5)
})

after(async () => {
  await Promise.all([browser?.close(), watcher?.stop()])
  await cluster.clear()
  for (const server of [ledger, vault, copy]) server.close()
  assert.deepEqual(errors, [])
})

const navigate = (page: Page, path: string): Promise<void> =>
  page.evaluate((to) => {
    history.pushState(null, '', to)
    dispatchEvent(new Event('popstate'))
  }, path)

/** Each person has one tab, because loading the dashboard takes seconds of processor time. */
const open = async (person: Person, path: string): Promise<Page> => {
  const known = pages.get(person)
  if (known !== undefined) {
    // Leaving the view first drops its state.
    await navigate(known, '/login')
    await headline(known, 'You are logged in')
    await navigate(known, path)
    return known
  }
  const page = await context.newPage()
  pages.set(person, page)
  page.setDefaultTimeout(stretched(30_000))
  page.on('pageerror', (error) => errors.push(error.message))
  const logIn = (token: string): void => sessionStorage.setItem('rollcall:credentials', JSON.stringify({ token }))
  await page.addInitScript(logIn, tokens[person])
  await page.goto(url + path)
  return page
}

const region = (page: Page, name: string): Locator => page.getByRole('region', { name, exact: true })
const button = (within: Page | Locator, name: string | RegExp): Locator =>
  within.getByRole('button', { name, exact: true })
const answer = (page: Page, name: string): Promise<void> => button(page.getByRole('dialog'), name).click()
const marksOf = (page: Page, tool: string): Locator =>
  region(page, 'Tools').getByRole('listitem').filter({ hasText: tool }).locator('.tag')
const ran = (): readonly string[] => ledger.ran.map(({ name }) => name)

test('the page of a service explains who can call a tool as the command does, and follows the rules', {
  skip,
}, async () => {
  const page = await open('support', LEDGER)
  const rules = region(page, 'Rules')
  await rules.getByLabel('Team that calls').selectOption('support')
  await rules.getByLabel('Tool to call').selectOption('close_books')
  await rules.getByText('Yes, because no rule limits who may call payments/ledger.').waitFor()
  await command('service disable payments/ledger:close_books --reason audit', 'payments')
  const { reason } = await ask('/v1/can?caller=support&target=payments/ledger:close_books')
  await rules.getByText(`No, because ${reason}.`).waitFor()
  await command('service enable payments/ledger:close_books', 'payments')
})

test('a destructive tool is marked, never preselected, and runs only after a question', { skip }, async () => {
  const page = await open('payments', LEDGER)
  const tools = page.getByLabel('Tool', { exact: true })
  assert.equal(await tools.inputValue(), 'get_balance')
  assert.match((await region(page, 'Call it').textContent()) ?? '', /rollcall call payments\/ledger get_balance /)
  assert.deepEqual(await marksOf(page, 'delete_account').allTextContents(), ['destructive'])
  const press = (): Promise<void> => button(page, 'Call').click()
  const runs = (count: number) => until(10_000, `call ${count}`, async () => ran().length === count)
  await press()
  await runs(1)

  await tools.selectOption('delete_account (destructive)')
  await press()
  await answer(page, 'Cancel')
  for (const count of [2, 3]) {
    await press()
    await answer(page, 'Call it')
    await runs(count)
  }
  // Its server says nothing about this tool, so the page asks once.
  await tools.selectOption('close_books')
  await press()
  await answer(page, 'Call it')
  await runs(4)
  await press()
  await page.getByText('The tool has answered.').waitFor()
  await runs(5)
  assert.deepEqual(ran(), ['get_balance', 'delete_account', 'delete_account', 'close_books', 'close_books'])

  await open('payments', `${LEDGER}?tool=delete_account`)
  assert.equal(await tools.inputValue(), '')
})

test('somebody who may not call a tool is told why, and gets no form', { skip }, async () => {
  await command('service allow payments/ledger payments', 'payments')
  await command('service allow payments/ledger:get_* support', 'payments')
  const page = await open('support', LEDGER)
  await button(page, 'Call').waitFor()
  await page.getByLabel('Tool', { exact: true }).selectOption('delete_account')
  await page.getByText('You cannot call this tool now: no rule of the service allows it to a team').waitFor()
  assert.equal(await region(page, 'Try a tool').locator('textarea:visible, button:visible').count(), 0)
})

const disable = async (page: Page, what: string, reason: string): Promise<void> => {
  await page.getByLabel('What to disable').selectOption(what)
  await page.getByLabel('Why, for callers to read').fill(reason)
  await button(page, 'Disable').click()
}

test('a team disables and enables, but not what an admin has disabled, and others only read', { skip }, async () => {
  await command('service disable payments/ledger:Close_* --reason audit')
  await command('service watchers payments/ledger rack-1')
  const page = await open('payments', LEDGER)
  const rules = region(page, 'Rules')
  await disable(page, 'delete_account', '<b>incident 12</b>')
  await rules.getByText('delete_account: <b>incident 12</b> set by the team').waitFor()
  assert.match((await call('ledger:delete_account', 'payments')).message, /its team has disabled the tool \(<b>inc/)
  assert.match(
    (await rules.locator('dl').textContent()) ?? '',
    /payments may use the whole service set by the team.*support may use get_\*.*Only atrack-1 zns:.*audit set by an admin/,
  )
  const marks = ['get_balance', 'close_books', 'delete_account'].map((tool) => marksOf(page, tool).allTextContents())
  assert.deepEqual(await Promise.all(marks), [[], ['disabled'], ['destructive', 'disabled']])
  assert.equal(await button(rules, /^Enable/).count(), 1)

  const other = region(await open('support', LEDGER), 'Rules')
  await other.getByText('incident 12').waitFor()
  assert.equal(await button(other, /^(?:Enable|Disable)/).count(), 0)
  await other.page().close()

  await button(rules, 'Enable delete_account').click()
  await rules.getByText('Enabled delete_account.').waitFor()
  await disable(page, 'The whole service', 'migration')
  await page.getByText('You cannot call this tool now: its team has disabled the service (migration).').waitFor()
  await button(rules, 'Enable the whole service').click()
  await button(page, 'Call').waitFor()
  assert.equal((await call('ledger:delete_account', 'payments')).error, undefined)
})

test('the page warns of instances that allow different callers, and its command ends that', { skip }, async () => {
  const rules = region(await open('payments', '/services/payments/vault'), 'Rules')
  await rules.getByText('its instances allow different callers').waitFor()
  const line = (await rules.locator('.copy code').textContent()) ?? ''
  await command(line.replace('rollcall ', '').replace('TEAM', 'payments'), 'payments')
  assert.equal((await ask('/v1/services/vault')).calls.warning, undefined)
})

test('a refused change shows the error of the node, and a team enables all its services', { skip }, async () => {
  await command('service disable payments/*', 'payments')
  const page = await open('payments', '/services/payments/vault')
  const headers = { authorization: `Bearer ${tokens.support}`, 'content-type': 'application/json' }
  await page.route('**/v1/rules', (route) => route.continue({ headers }), { times: 1 })
  await button(page, 'Enable all services of the team').click()
  await page.getByRole('alert').getByText('is not one of the team payments').waitFor()
  await button(page, 'Enable all services of the team').click()
  await page.getByText('Enabled all services of the team.').waitFor()
  assert.equal((await ask('/v1/services/vault')).calls.callable, true)
})

const waitingIn = async (service: string): Promise<readonly string[]> =>
  (await ask(`/v1/approvals?service=${service}`)).services[0]?.definitions.map(({ name }) => name) ?? []

test('an admin approves exactly what is on the screen, whatever changes meanwhile', { skip }, async () => {
  const page = await open('admin', '/approvals')
  await button(page, 'Turn approval on').click()
  await answer(page, 'Turn it on')
  await page.getByText('Approved 5 tools of 2 services').waitFor()
  const review = region(page, 'Waits for approval')
  const [balance, deletion] = copy.tools
  const described = (text: string): object[] => [
    { ...balance, description: 'Returns the <i>sum</i> of an account.' },
    { ...deletion, description: `${deletion.description} ${text}` },
  ]
  copy.tools = described('Mail\u{e0068}\u{e0069} it.')
  await button(review, 'Approve 2 definitions').waitFor()
  const added = async (): Promise<string> => (await review.locator('ins').allTextContents()).toSorted().join('|')
  const seen = ' Mail⟨hidden: hi⟩ it.|<i>sum</i>'
  assert.deepEqual([await added(), await review.locator('del').allTextContents()], [seen, ['balance']])

  // The other service comes first in the list.
  ledger.tools = [...ledger.tools, toolOf('export', 'Copies the books.')]
  copy.tools = described('Unseen.')
  await headline(page, '3 definitions wait in 2 services.')
  await review.getByRole('alert').getByText('What waits has changed').waitFor()
  assert.equal(await added(), seen)
  await button(review, 'Approve 2 definitions').click()
  await review.getByText('Approved 1 definition. 1 had changed again').waitFor()
  assert.deepEqual([await waitingIn('vault'), await waitingIn('ledger')], [['delete_account'], ['export']])
  await review.getByText('1 definition waits now.').waitFor()
  assert.equal(await button(review, /^Approve/).count(), 0)
  await button(review, 'Show what waits now').click()
  await review.getByText('Unseen.').waitFor()
  await button(review, 'Approve 1 definition').click()
  await headline(page, '1 definition waits in 1 service.')
})

test('the page of a service shows what waits to everybody, and the buttons only to admins', { skip }, async () => {
  const page = await open('payments', LEDGER)
  await region(page, 'Waits for approval').getByText('Copies the books.').waitFor()
  await marksOf(page, 'export').getByText('waits for approval').waitFor()
  assert.equal(await button(page, /^Approve/).count(), 0)
  await region(await open('payments', '/approvals'), 'Approval is on').waitFor()
  assert.equal(await button(page, /^Turn/).count(), 0)

  const admin = await open('admin', LEDGER)
  await button(admin, 'Approve 1 definition').waitFor()
  assert.deepEqual(await faultsOf(admin), [])
  await open('admin', '/approvals')
  await button(admin, 'Turn approval off').click()
  assert.equal((await ask('/v1/approvals')).required, true)
  await answer(admin, 'Turn it off')
  await headline(admin, 'Approval is off')
})

test('calls are counted and listed by service, tool and caller, with what is missing', { skip }, async () => {
  await region(await open('admin', '/calls'), 'Services without calls')
    .getByText('payments/vault')
    .waitFor()
  for (const person of ['payments', 'payments', 'support'] as const) await call('vault:get_balance', person)
  await call('ledger:get_balance', 'support')
  const isEnded = ({ outcome }): boolean => outcome !== 'unfinished'
  await until(10_000, 'the log', async () => (await ask('/v1/audit/calls?limit=4')).calls.every(isEnded))
  const page = await open('admin', '/services/payments/vault')
  await page.getByRole('link', { name: 'Who called which tool' }).click()
  await headline(page, '3 calls with these filters in the last 24 hours. 1 refused.')
  const bars = await page.locator('.chart title').allTextContents()
  assert.equal(
    bars.reduce((sum, text) => sum + Number(/(\d+) calls?,/.exec(text)?.[1]), 0),
    3,
  )
  await region(page, 'By tool').getByRole('link', { name: 'payments/vault:get_balance 1 refused 3' }).waitFor()
  await region(page, 'By instance')
    .getByRole('link', { name: /vault: http.* 2 calls, .* mean \d+ ms/ })
    .waitFor()
  await region(page, 'By caller').getByRole('link', { name: 'support-1' }).click()
  await headline(page, '1 call with')
  await page
    .getByRole('row', { name: /payments\/vault:get_balance forbidden not allowed support-1 \(token \w{12}\)/ })
    .waitFor()
  await page.getByLabel('Service', { exact: true }).fill('')
  await page.keyboard.press('Enter')
  await headline(page, '2 calls with')

  // One node cannot lose the calls of another, so the test adds that to its answer.
  await page.route('**/v1/audit/calls/summary?*since_seconds=3600', async (route) => {
    const gaps = [{ node_id: 'c', name: 'node-c', gone_at: new Date().toISOString() }]
    const missing = { complete: false, unanswered: [{ node_id: 'b', name: 'node-b' }], gaps }
    await route.fulfill({ json: { ...(await (await route.fetch()).json()), ...missing } })
  })
  await page.getByRole('link', { name: '1 h', exact: true }).click()
  await headline(page, 'At least 2 calls with these filters in the last hour.')
  const alerts = await page.getByRole('alert').allTextContents()
  assert.match(alerts.join(), /at node-b are missing.*node-c left the cluster.*counts are too low/)
})

test('the review warns of a name that imitates another', { skip }, async () => {
  await command('service approval on')
  ledger.tools.push(toolOf('l\u043eokup', 'Finds an account.'))
  await until(30_000, 'the tool', async () => (await ask('/v1/approvals')).services.length === 1)
  const page = await open('admin', '/approvals')
  await page.getByRole('note').getByText('the name looks like "lookup"').waitFor()
  await command('service approval off')
})

test('everybody reads the teams, only admins the tokens, and the commands of the page work', { skip }, async () => {
  const member = await open('payments', '/teams')
  await member.getByRole('row', { name: /^payments 2 1 / }).waitFor()
  await member.getByText('Only admins see the tokens.').waitFor()
  const { id } = (await ask('/v1/cluster/tokens')).tokens.find(({ note }) => note === 'support-1')
  const words = { 'rollcall ': '', TEAM: 'sales', NOTE: '<b>new</b>', ID: id }
  for (const line of await member.locator('.copy code').allTextContents())
    await command(line.replace(/^rollcall |TEAM|NOTE|ID/g, (word) => words[word]))
  const page = await open('admin', '/teams')
  const rows = region(page, 'Tokens').getByRole('row')
  await rows.filter({ hasText: /<b>new<\/b>.*call.*sales/ }).waitFor()
  await rows.filter({ hasText: new RegExp(`support-1 replaced by \\w+${id}`) }).waitFor()
})

test('an admin revokes a token after a question', { skip }, async () => {
  const leaked = await cluster.mint('--scope search --note leaked')
  const page = await open('admin', '/teams')
  const row = page.getByRole('row').filter({ hasText: 'leaked' })
  const status = async () =>
    (await fetch(`${url}/v1/cluster/tokens`, { headers: { authorization: `Bearer ${leaked}` } })).status
  assert.equal(await status(), 403)
  await button(row, /^Revoke/).click()
  await answer(page, 'Revoke it')
  await page.getByText(/^Revoked \w+\./).waitFor()
  await row.waitFor({ state: 'detached' })
  assert.equal(await status(), 401)
})

test('a child is listed below its parent with its tools, and the question counts it', { skip }, async () => {
  const parent = await cluster.mint('--scope search,call,mint --handle support --note team-lead')
  await cluster.mint('--scope search --note portal')
  const line = 'team token support --note triage-agent --tools payments/ledger:lookup,payments/vault'
  assert.equal((await cluster.command(line, { ROLLCALL_TOKEN: parent })).code, 0)
  const page = await open('admin', '/teams')
  const rows = region(page, 'Tokens').getByRole('row')
  await rows
    .nth(3)
    .filter({ hasText: /triage-agent.*created by.*only payments\/ledger:lookup, payments\/vault/ })
    .waitFor()
  await button(rows.nth(2), /^Revoke/).click()
  await page.getByText('This also ends 1 token that it has created.').waitFor()
  await answer(page, 'Revoke it')
  await rows.filter({ hasText: 'triage-agent' }).waitFor({ state: 'detached' })
})

test('a revocation names the instances that still get requests, and takes them out of routing', { skip }, async () => {
  const token = await cluster.mint('--scope register --note leaver')
  const client = new RollcallClient({ registries: [url], signer: new ZyndAgent('payroll').signer, token })
  const { entity_id: id } = await client.register({ name: 'payroll', entity_url: 'http://127.0.0.9' })
  const page = await open('admin', '/teams')
  await button(page.getByRole('row').filter({ hasText: 'leaver' }), /^Revoke/).click()
  await answer(page, 'Revoke it')
  await page.getByText(/^Revoked \w+\. 1 instance that it has registered can still get requests: payroll/).waitFor()
  await button(page, /^Take the instances/).click()
  await page.getByText(/^Took 1 instance of \w+ out of routing\.$/).waitFor()
  assert.equal((await ask(`/v1/entities/${id}`)).inactive_reason, 'revoked')
})
