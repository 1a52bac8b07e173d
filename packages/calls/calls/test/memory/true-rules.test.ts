/** A rule does what its author believes, or they are told: patterns, asserted answers, limits, and whom a change affects. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { DeveloperClient } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { parseTeamToken } from '@rollcall/protocol'
import { operatorOf } from '../../../../../test/access/policy-support.ts'
import { bearer, developerProofJson, expose, newSigner, RELAY } from '../nodes/relay/support/exposed.ts'
import { accountAt } from '../nodes/support/guarded.ts'
import { startLedger, toolOf } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, b, payments, support, listed, callable, watch, atEnd } = await company(['access.read=token', RELAY])
const { run, done, apply, applied } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const ledger = await startLedger()
atEnd(ledger.close)
ledger.tools.push(toolOf('refund', 'Refunds.'), toolOf('bank.transfer', 'Transfers.'), toolOf('sum(x)', 'Adds.'))
await watch(['ledger', 'books'].map((name) => ({ name, url: ledger.url, callable: true })))
for (const name of ['ledger', 'books']) await callable(`${name}:refund`)
const asTeam = { token: payments }
const asAdmin = { token: await cluster.mint('--scope admin') }
const REBOUND = /payments\/former has rules, but this name now leads to another service/
const TEAMS = '[teams.payments]\n[teams.support]\n'
const LEDGER = '[services."payments/ledger"]\n'

test('the syntax of another pattern language is an error, in a file and in a command', async () => {
  const foreign = [
    'delete_.*',
    'delete.*',
    '.*',
    '^refund$',
    'refund$',
    '{a,b}',
    '!refund',
    'get_.+',
    'refun?',
    '[rR]efund',
    '(a|b)',
    'get\\w*',
  ]
  for (const pattern of foreign) {
    const outcomes = [
      await apply(`${TEAMS}${LEDGER}disable = ['${pattern}']\n`, '--check'),
      await apply(`${TEAMS}${LEDGER}allow.support = ['*', '${pattern}']\n`),
      await run(`service disable payments/ledger:${pattern}`, asTeam),
    ]
    for (const { code, stderr } of outcomes)
      assert.ok([2, 4].includes(code) && /invalid pattern/.test(stderr), `${pattern}: ${stderr}`)
  }
  assert.equal(a.registry.rules.size, 0)
  const { code, stderr } = await apply(`${TEAMS}${LEDGER}disable = ["bank.*", "sum(x)"]\n`, '--check')
  assert.deepEqual([code, stderr.match(/pattern|matches/)], [1, null])
})

test('every check names the rules that match nothing, also those that are stored', async () => {
  const file = `${TEAMS}${LEDGER}disable = ["refnd"]\n`
  await applied(file)
  const { code, stderr } = await apply(file, '--check')
  assert.match(stderr, /payments\/ledger: no tool matches "refnd" now; did you mean "refund"\?/)
  assert.equal(code, 0)
})

test('a typo in one table of a service does not lift the rules of that table', async () => {
  const tables = { 'disable = ["refund"]': 'allow.support = ["*"]', 'allow.support = ["*"]': 'disable = ["refund"]' }
  for (const [moved, kept] of Object.entries(tables)) {
    await applied(`${TEAMS}${LEDGER}${kept}\n${moved}\n`, '--prune')
    for (const options of ['--yes', '--yes --prune']) {
      const { code, stderr } = await apply(
        `${TEAMS}${LEDGER}${kept}\n[services."payments/legder"]\n${moved}\n`,
        options,
      )
      assert.match(stderr, /line 5: no service has the name payments\/legder, .* some rules of payments\/ledger/)
      assert.equal(code, 2)
    }
  }
  const whole = await apply(`${TEAMS}[services."payments/legder"]\ndisable = ["refund"]\n`, '--yes --prune')
  assert.match(whole.stderr, /or add an empty \[services."payments\/ledger"\]/)
  await applied(TEAMS + LEDGER, '--prune')
})

test('Q10: a file that breaks one of its own answers changes nothing, and names the line and the rule', async () => {
  const fileOf = (answers, rules) => `[teams.payments]\n[teams.support]\n${answers}\n${LEDGER}${rules}\n`
  const answers = 'can = ["payments/ledger:get_balance"]\ncannot = ["payments/ledger:refund"]'
  const before = a.registry.rules.version
  for (const [rules, pattern] of [
    [
      'allow.support = ["*"]',
      /line 4: the file says that support cannot call payments\/ledger:refund, but an admin has allowed payments\/ledger to support/,
    ],
    ['', /line 4: .* but no rule limits who may call payments\/ledger/],
    [
      'allow.payments = ["*"]',
      /line 3: the file says that support can call payments\/ledger:get_balance, but no rule allows it to support/,
    ],
    ['disable = ["refund", "get_*"]', /line 3: .* but an admin has disabled the tool/],
  ]) {
    const { code, stderr } = await apply(fileOf(answers, rules), '--yes --prune')
    assert.match(stderr, pattern)
    assert.equal(code, 2)
  }
  assert.match((await apply(fileOf('can = ["payments/*"]', ''))).stderr, /invalid target/)
  assert.equal(a.registry.rules.version, before)

  const mistyped = await apply(fileOf('cannot = ["payments/ledger:refnud"]', 'allow.support = ["refund"]'), '--check')
  assert.match(
    mistyped.stderr,
    /support cannot call payments\/ledger:refnud, but no tool matches "refnud" now; did you mean "refund"/,
  )

  // A disable for an incident neither breaks an answer nor makes one true.
  await done('service disable payments/ledger', asAdmin)
  assert.equal((await apply(fileOf(answers, ''), '--yes --prune')).code, 2)
  await applied(fileOf(answers, 'allow.support = ["get_*"]'), '--prune')
  await done('service enable payments/ledger', asAdmin)
})

test('can names the deciding rule, and tells a mistyped name from a refusal', async () => {
  const can = async (words) => {
    const { code, stdout, stderr } = await run(`can ${words}`, asTeam)
    return `${code} ${stdout}${stderr}`
  }
  assert.match(
    await can('support payments/ledger:get_balance'),
    /^0 yes, support can call .*: an admin has allowed payments\/ledger:get_\* to support\nrule +payments\/ledger: support may use get_\*/,
  )
  assert.match(
    await can('support ledger:refund'),
    /^1 no, .*\nremedy +An admin can allow it with `rollcall service allow payments\/ledger TEAM`/,
  )
  assert.match(await can('support payments/ledger:get_balanse'), /^3 no, .*did you mean "get_balance"/)
  assert.match(await can('support payments/ledger:*'), /no pattern/)
  assert.match(await can('suport payments/ledger'), /^3 .*did you mean support\?/)
  assert.match(await can('payments/books:refund'), /^0 yes, you can call payments\/books:refund: no rule limits/)
})

test('the first allow names the recent callers who lose access', async () => {
  for (const token of [payments, support]) assert.equal(await accountAt(b.url, token).call('books:refund'), 'done')
  const { stderr } = await run('service allow payments/books payments', asTeam)
  assert.match(
    stderr,
    /have called payments\/books in the last 7 days, and such calls are now refused: desk-2 \(support\)\n/,
  )
})

test("an admin's enable says that the team's own disable has ended too", async () => {
  await done('service disable payments/books:refund --reason broken', asTeam)
  await done('service disable payments/books:refund', asAdmin)
  assert.match(
    (await run('service enable payments/books:refund', asAdmin)).stderr,
    /its team had disabled payments\/books:refund \(broken\), and that rule has ended too/,
  )
})

test('a file with too many rules is refused with the limit', async () => {
  const serviceOf = (name, count) =>
    `[services."payments/${name}"]\ndisable = ${JSON.stringify(Array.from({ length: count }, (_, at) => `t${at}`))}\n`
  for (const [services, pattern] of [
    [serviceOf('ledger', 1_500), /line 3: payments\/ledger has 1500 rules, and the limit is 1000/],
    [
      Array.from({ length: 100 }, (_, at) => serviceOf(`s${at}`, 1_000)).join(''),
      /the file has 100000 rules, and the limit is 50000/,
    ],
  ]) {
    const { code, stderr } = await apply(TEAMS + services, '--check')
    assert.match(stderr, pattern)
    assert.equal(code, 2)
  }
})

test('Q4: a disable ends a relayed answer that has no end of its own', async () => {
  const server = createServer((_, response) => response.writeHead(200).write('first'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  atEnd(() => server.close().closeAllConnections())
  const signer = newSigner()
  const proof = developerProofJson(nativeSigner(parseTeamToken(payments).value.seed), signer.publicKey)
  const site = await expose([a.url], server.address().port, {
    token: payments,
    signer,
    fields: { name: 'site', developer_proof: proof },
  })
  atEnd(site.stop)
  await listed('site')
  const { url } = await accountAt(b.url, support).ask('GET', '/v1/relay')
  const open = () => fetch(`${url}/payments/site/`, { headers: bearer(support) })
  const answer = await eventually('the stream', () => open().then((one) => one.ok && one))
  const { calls: collected } = await accountAt(b.url, support).ask(
    'GET',
    '/v1/audit/calls?service=payments/site&cursor=start',
  )
  assert.equal(collected.at(-1).outcome, 'ok')
  const ended = assert.rejects(answer.text())
  await done('service disable payments/site', asTeam)
  await ended
  assert.match((await (await open()).json()).message, /its team has disabled the service/)
  const { calls } = await accountAt(b.url, support).ask('GET', '/v1/audit/calls?service=payments/site&limit=2')
  assert.deepEqual(
    calls.map(({ outcome }) => outcome),
    ['forbidden', 'ok'],
  )
  const { stderr } = await run('call payments/site /', asTeam)
  assert.match(stderr, /^rollcall: forbidden: its team has disabled the service[^.]*\. \(request/)
  const { rungs } = JSON.parse((await run('doctor payments/site --json', asTeam)).stdout)
  const causeOf = (name) => rungs.find(({ rung }) => rung === name)?.cause
  assert.match(causeOf('calls'), /no request passes the relay: its team has disabled/)
  assert.equal(causeOf('secrets'), undefined)
})

test('a name with rules does not lead to another service at the relay, and the command calls through it', async () => {
  const signer = newSigner()
  const owner = nativeSigner(parseTeamToken(payments).value.seed)
  const fields = { name: 'other', developer_proof: developerProofJson(owner, signer.publicKey) }
  const other = await expose([a.url], new URL(ledger.url).port, { token: payments, signer, fields })
  atEnd(other.stop)
  await listed('other')
  await done('service allow payments/other support', asTeam)
  await eventually('a call', async () => (await run('call payments/other /mcp -d {}', { token: support })).code === 0)
  await done('service disable payments/former --no-strict', asAdmin)
  const developer = new DeveloperClient({ registries: [a.url], signer: owner, token: payments })
  await developer.bindName({ entityId: other.id, name: 'former' })
  const { url } = await accountAt(a.url, support).ask('GET', '/v1/relay')
  const answer = await fetch(`${url}/payments/former/mcp`, { method: 'POST', headers: bearer(support), body: '{}' })
  assert.match(await answer.text(), REBOUND)
})

test('no spelling of that name leads to a tool of the other service', async () => {
  for (const name of ['payments/former', 'former.payments.zynd']) {
    const body = JSON.stringify({ id: `${name}:refund`, arguments: {} })
    const headers = { authorization: `Bearer ${support}`, 'content-type': 'application/json' }
    const answer = await fetch(`${a.url}/v1/calls`, { method: 'POST', headers, body })
    assert.match(await answer.text(), REBOUND, name)
  }
})

test('a program that waits for that name is told why no call passes', async () => {
  const headers = { authorization: `Bearer ${support}` }
  const answer = await fetch(`${a.url}/v1/callable?services=payments/former`, { headers })
  let text = ''
  for await (const piece of answer.body.pipeThrough(new TextDecoderStream())) {
    text += piece
    if (text.includes('}')) break
  }
  assert.match(text, REBOUND)
})
