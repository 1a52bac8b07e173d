/** Who may call what: allow, disable and watchers, and who may change them (Q4, Q6). */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { startLedger } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, b, mint, payments, support, listed, editor, editorOf, plainOf, watch, atEnd } = await company()
const admin = await cluster.mint('--scope admin --note root')
const [member, helper] = [await editor(payments), await editor(support)]

const as = (token, line) => cluster.command(line, { ROLLCALL_TOKEN: token })
const done = async (token, line) => {
  const { code, stdout, stderr } = await as(token, line)
  assert.equal(code, 0, stderr)
  return stdout
}
const refused = async (token, line, pattern) => {
  const { code, stderr } = await as(token, line)
  assert.notEqual(code, 0, line)
  assert.match(stderr, pattern)
}
const offer = async (name, members = {}, options = {}, count = 1) => {
  const server = await startLedger()
  atEnd(server.close)
  const entry = { name, url: server.url, callable: true, ...members }
  const watcher = await watch([entry], options)
  await listed(name, count)
  await eventually(name, async () => (await member.text(`payments/${name}:get_balance`)) === 'done')
  server.ran.length = 0
  return Object.assign(server, { watcher, entry })
}
const onLaptop = (name) => ({ name, key: join(cluster.folder, `${name}.json`) })

test('a second instance cannot widen a rule, and without one the difference is shown', async () => {
  await offer('ledger', { allow: ['payments'] })
  const copy = await offer('ledger', {}, onLaptop('copy'), 2)
  await eventually('the open copy', async () => (await helper.text('ledger:delete_account')) === 'done')
  for (const line of ['info ledger', 'doctor ledger'])
    assert.match((await as(payments, line)).stdout, /its instances allow different callers or tools/)
  await done(payments, 'service allow payments/ledger payments')
  assert.match(await done(payments, 'service allow payments/ledger:get_* support'), /support may use get_\*/)
  copy.ran.length = 0
  assert.match(await helper.text('ledger:delete_account'), /^forbidden: .*no rule of the service allows it/)
  assert.deepEqual(
    [await helper.text('ledger:get_balance'), copy.ran.map(({ name }) => name)],
    ['done', ['get_balance']],
  )
  assert.equal(await member.text('ledger:delete_account'), 'done')
  const shown = await done(support, 'info ledger')
  assert.match(shown, /allowed +payments may use the whole service\n +support may use get_\*/)
  assert.doesNotMatch(shown, /allow different/)
  assert.match(
    await done(admin, 'audit log --service ledger'),
    /laptop-7 \(token \w+\) allowed the use of payments\/ledger:get_\* \(support\)/,
  )

  await done(payments, 'service allow payments/ledger:get_* support --remove')
  assert.match(await done(payments, 'service allow payments/ledger payments --remove'), /allowed +nobody/)
  assert.match(await member.text('ledger:get_balance'), /^forbidden/)
  await done(payments, 'service allow payments/ledger --open')
  assert.equal(await helper.text('ledger:delete_account'), 'done')
})

test('a rule about watchers holds on to the key, so a copy with the same name gets no call', async () => {
  const real = await offer('books', {}, onLaptop('host-a'))
  await done(payments, 'service watchers payments/books host-a')
  const copy = await offer('books', {}, { ...onLaptop('laptop'), name: 'host-a' }, 2)
  for (let count = 0; count < 9; count++) {
    const { text } = await editor(await mint.support())
    assert.equal(await text('books:get_balance'), 'done')
  }
  assert.deepEqual(copy.ran, [])
  await refused(
    payments,
    'service watchers payments/books host-a',
    /several watchers have the name "host-a"; use zns:\w+ \(runs\)/,
  )
  real.watcher.want([])
  await listed('books', 1)
  assert.match(await member.text('books:get_balance'), /limits it to other watchers/)
  assert.match(await done(payments, 'info books'), /not callable: a rule limits it to other watchers/)
  await done(payments, 'service watchers payments/books --open')
  assert.match(await member.text('books:get_balance'), /^session_ended/)
  assert.equal(await member.text('books:get_balance'), 'done')
})

test('a refusal gives the cause at the instance that takes calls, whichever has beaten last', async () => {
  await offer('loans', {}, onLaptop('host-c'))
  await offer('loans', {}, onLaptop('host-d'), 2)
  await done(admin, 'service disable payments/loans:delete_account')
  for (const host of ['host-c', 'host-d']) {
    await done(payments, `service watchers payments/loans ${host}`)
    assert.match(await member.text('loans:delete_account'), /an admin has disabled the tool/)
    await done(payments, 'service watchers payments/loans --open')
  }
})

test('a disabled tool is refused at every node as soon as the command returns, also in an open session', async () => {
  const server = await offer('vault')
  const sessions = [plainOf('vault', support, a), plainOf('vault', support, b)]
  for (const session of sessions) await session.begin()
  const { client } = await editorOf('vault')
  let changes = 0
  client.setNotificationHandler('notifications/tools/list_changed', () => void changes++)
  const disable = () => done(admin, 'service disable payments/vault:delete_account --reason incident-12')
  await disable()
  // The editor opens its stream a moment after the greeting, and hears only of changes that come later.
  await eventually('a notice', async () => {
    if (changes > 0) return true
    await done(admin, 'service enable payments/vault:delete_account')
    await disable()
  })
  for (const session of sessions)
    for (const name of ['delete_account', 'Delete_Account '])
      assert.match(await session.call(name), /an admin has disabled the tool \(incident-12\)/)
  assert.deepEqual(
    (await client.listTools()).tools.map(({ name }) => name),
    ['get_balance'],
  )
  assert.deepEqual(server.ran, [])
  assert.match(
    await done(admin, 'audit log --service vault'),
    /disabled payments\/vault:delete_account \(incident-12\)/,
  )
  assert.match(await done(payments, 'doctor vault'), /can pass, but a rule disables delete_account/)
  await refused(
    payments,
    'service enable payments/vault:delete_account',
    /only an admin can change .* login of an admin/,
  )
  await done(admin, 'service enable payments/vault:delete_account')
  for (const session of sessions) assert.equal(await session.call('delete_account'), 'done')
})

test('an editor also hears of a rule that changes while its stream is still opening', async () => {
  const server = await offer('slow')
  const session = plainOf('slow')
  await session.begin()
  const asked = new Promise((resolve) => Object.assign(server, { onStream: resolve }))
  const headers = { authorization: `Bearer ${support}`, accept: 'text/event-stream', 'mcp-session-id': session.session }
  const opening = fetch(`${b.url}/mcp/payments/slow`, { headers })
  await asked
  await done(admin, 'service disable payments/slow:delete_account')
  const stream = await opening
  assert.deepEqual([stream.status, stream.headers.get('content-type')], [200, 'text/event-stream'])
  assert.match(await stream.text(), /notifications\/tools\/list_changed/)
})

test('an open editor hears that a whole service is enabled again, and a refused call is logged for any token', async () => {
  await offer('safe')
  const narrow = plainOf('safe', await mint.support('--scope call --note narrow'))
  await narrow.begin()
  const session = plainOf('safe')
  await session.begin()
  await done(admin, 'service disable payments/safe')
  const headers = { authorization: `Bearer ${support}`, accept: 'text/event-stream', 'mcp-session-id': session.session }
  const stream = await fetch(`${b.url}/mcp/payments/safe`, { headers })
  assert.match(await narrow.call('get_balance'), /no service that you may use now/)
  assert.match(await done(admin, 'audit log --calls --service safe'), /narrow .*get_balance.*forbidden/)
  await done(admin, 'service enable payments/safe')
  assert.match(await stream.text(), /notifications\/tools\/list_changed/)
})

test('a disabled service stays so when it is removed and comes back, and a team can be disabled as a whole', async () => {
  const first = await offer('cards')
  await done(admin, 'service disable payments/cards')
  await first.watcher.stop()
  await done(payments, 'service remove cards')
  await watch([first.entry], onLaptop('again'))
  await listed('cards')
  assert.match(await member.text('cards:get_balance'), /an admin has disabled the service/)
  assert.match(await done(payments, 'info cards'), /not callable: an admin has disabled the service/)
  await done(payments, 'service disable payments/*')
  assert.match((await as(admin, 'service enable payments/cards')).stderr, /payments\/\* is still disabled/)
  assert.match(await member.text('cards:get_balance'), /its team has disabled all services of the team/)
  await done(payments, 'service enable payments/*')
  await eventually('a call', async () => (await member.text('cards:get_balance')) === 'done')
})

test('Q6: only its team and an admin of the cluster change the rules of a service, and the team widens none of an admin', async () => {
  await offer('payroll')
  const line = 'service allow payments/payroll support'
  await refused(support, line, /is not one of the team payments.* or one that may register for that team/)
  await refused(await cluster.mint('--scope search,call --handle payments'), line, /lacks the scope admin/)
  await done(payments, 'service allow payments/payroll payments')
  await done(admin, 'service allow payments/payroll:get_* support')
  assert.equal(await member.text('payroll:delete_account'), 'done')
  for (const widening of [
    line,
    'service allow payments/payroll --open',
    'service allow payments/payroll:get_* support --remove',
  ])
    await refused(payments, widening, /an admin has set this rule/)
  await done(admin, 'service allow payments/payroll payments --remove')
  await refused(payments, 'service allow payments/payroll payments', /an admin has set this rule/)
  assert.match(await member.text('payroll:get_balance'), /^forbidden/)
})

test('a team cannot allow again what an admin has removed from its own list', async () => {
  await done(payments, 'service allow payments/pensions payments support --no-strict')
  assert.match(await done(admin, 'service allow payments/pensions support --remove'), /payments may use/)
  for (const again of ['support', '--open'])
    await refused(payments, `service allow payments/pensions ${again}`, /an admin has set this rule/)
})

test('a token of one node changes no rule, and neither does an edge node', async () => {
  const file = join(cluster.folder, 'tokens')
  const own = (await cluster.command(`token mint --quiet --file ${file}`)).stdout
  for (const [mode, token, why] of [
    ['full', own, /token of a single node/],
    ['edge', admin, /edge node changes no rules/],
  ]) {
    const node = await cluster.start(mode, [
      `node.mode=${mode}`,
      'access.read=token',
      `security.admin_token_file=${file}`,
    ])
    await eventually(mode, async () =>
      why.test((await as(token, `service disable payments/any --registry ${node.url}`)).stderr),
    )
    if (mode === 'edge') {
      const headers = { authorization: `Bearer ${admin}`, 'content-type': 'application/json' }
      const approval = JSON.stringify({ service: 'elsewhere', fingerprints: [] })
      const answer = await fetch(`${node.url}/v1/approvals`, { method: 'POST', headers, body: approval })
      assert.match((await answer.json()).message, why)
      const { stderr } = await as(admin, `service disable elsewhere --registry ${node.url}`)
      assert.match(stderr, /edge node changes no rules; send this request to a full node\. Name one with --registry\./)
    }
    await cluster.stop(node)
  }
})

test('the command warns of a rule for a team that no instance allows', async () => {
  await offer('narrow', { allow: ['payments'] })
  assert.doesNotMatch((await as(payments, 'service allow payments/narrow payments')).stderr, /despite the rule/)
  const warning = / support cannot call despite the rule, because the instances allow only other teams/
  assert.match((await as(payments, 'service allow payments/narrow support')).stderr, warning)
  assert.match(await done(payments, 'info narrow'), warning)
  await offer('narrow', {}, onLaptop('wide'), 2)
  assert.doesNotMatch(await done(payments, 'info narrow'), warning)
})

test('a rule gets no such warning if an instance names the team by its id, or if the service does not exist yet', async () => {
  const { id } = a.registry.cluster.teams.list().find(({ name }) => name === 'support')
  await offer('by-id', { allow: ['payments', id] })
  for (const name of ['by-id', 'planned']) {
    const { code, stderr } = await as(payments, `service allow payments/${name} support --no-strict`)
    assert.equal(code, 0)
    assert.doesNotMatch(stderr, /despite the rule/)
  }
})

test('a mistyped name is an error where nothing can come of it, and otherwise a rule in advance', async () => {
  await offer('typos')
  assert.match((await as(payments, 'service allow payments/typos support')).stderr, /no rule allows payments itself/)
  await refused(payments, 'service allow payments/typos suport', /no team has the name "suport"/)
  await refused(admin, 'service disable paymnts/typos', /belongs to no team/)
  await refused(admin, 'service disable payments/typos:', /expected a name, or a pattern/)
  await refused(admin, 'service watchers payments/typos nobody', /no watcher has the name "nobody"/)
  assert.match(
    (await as(admin, 'service disable payments/typos:delete_acount')).stderr,
    /did you mean "delete_account"/,
  )
  assert.match(
    (await as(admin, 'service disable payments/typoz')).stderr,
    /no service has the name payments\/typoz now/,
  )
  assert.match(
    (await as(admin, 'service disable payments/typos:get_balance,delete_account')).stderr,
    /one rule for each tool/,
  )
  await refused(admin, 'service enable payments/typos:get_balance', /nothing was changed/)
})

test('an allow lapses with its team, also if a team of that name is created again', async () => {
  await offer('bonus')
  const before = await editor(await (await cluster.team('interns'))())
  await done(payments, 'service allow payments/bonus interns')
  assert.equal(await before.text('bonus:get_balance'), 'done')
  assert.equal((await cluster.command('team remove interns --yes')).code, 0)
  const after = await editor(await (await cluster.team('interns'))())
  assert.match(await after.text('bonus:get_balance'), /^forbidden/)
  await done(payments, 'service allow payments/bonus interns')
  assert.equal(await after.text('bonus:get_balance'), 'done')
})

test('prompts and resources are only for those who may use the whole service', async () => {
  await offer('archive', { resources: true })
  await done(payments, 'service allow payments/archive payments')
  await done(payments, 'service allow payments/archive:get_* support')
  const read = async (token, model) => {
    const session = plainOf('archive', token)
    const { capabilities } = JSON.parse((await session.begin()).text).result
    await model.call('archive:get_balance')
    const linked = await model.client.readResource({ uri: 'ledger://2026' }).catch(({ message }) => message)
    return JSON.stringify([capabilities, await session.ask('resources/read', { uri: 'ledger://2026' }), linked])
  }
  assert.match(await read(payments, member), /"resources".*all accounts.*all accounts/)
  assert.doesNotMatch(await read(support, helper), /"resources"|all accounts/)
})

test('the command says that it calls directly, and needs a flag for that once the service has rules', async () => {
  const server = await offer('direct')
  server.watcher.want([{ ...server.entry, callable: false }])
  // The watcher refuses calls at once, but the command goes by the record, which changes a moment later.
  await eventually('the end of the offer', async () => {
    const { instances } = JSON.parse(await done(support, 'info payments/direct --json'))
    return instances.length === 1 && !instances[0].callable
  })
  const call = 'call payments/direct delete_account'
  assert.match((await as(support, call)).stderr, /directly at its own address, so no node checks or logs/)
  await done(payments, 'service allow payments/direct payments')
  server.ran.length = 0
  for (const line of [call, 'call payments/direct /mcp']) await refused(support, line, /has rules.*pass --direct/)
  assert.deepEqual(server.ran, [])
  assert.match(await done(support, `${call} --direct`), /^done/)
})

test('a name without a team reaches the earlier service with a warning, and the later team is told', async () => {
  const theirs = await startLedger()
  atEnd(theirs.close)
  await watch([{ name: 'notes', url: theirs.url, callable: true }], { ...onLaptop('desk'), token: support })
  await listed('support/notes')
  const ours = await startLedger()
  atEnd(ours.close)
  const { problems } = await watch([{ name: 'notes', url: ours.url, callable: true }], onLaptop('later'))
  await listed('payments/notes')
  await eventually('the advice', () =>
    /support\/notes had the name notes first.*as payments\/notes/.test(problems.join()),
  )
  const both = /notes means support\/notes.*that of your team is payments\/notes/
  const { content, _meta } = await member.call('notes:get_balance')
  assert.doesNotMatch(JSON.stringify(content), /means/)
  assert.match(_meta['rollcall/warning'], both)
  assert.match((await as(payments, 'call notes:get_balance')).stderr, both)
  assert.match((await as(payments, 'call notes get_balance')).stderr, both)
  assert.doesNotMatch(JSON.stringify(await helper.call('notes:get_balance')), /means/)
  assert.deepEqual(ours.ran, [])
})

test('with `connect` and no `url`, no answer of the registry has the address of a callable server', async () => {
  const server = await startLedger()
  atEnd(server.close)
  await watch([{ name: 'inner', connect: server.url, callable: true, interval: '200ms' }])
  await eventually('a call', async () => (await helper.text('inner:get_balance')) === 'done')
  const answers = async () => {
    const paths = [
      'entities?status=any',
      'services/payments/inner',
      'history',
      'audit/log',
      'tools/definition?id=inner:get_balance',
    ]
    const read = async (path) =>
      (await fetch(`${b.url}/v1/${path}`, { headers: { authorization: `Bearer ${admin}` } })).text()
    return [...(await Promise.all(paths.map(read))), await helper.text('inner:get_balance')].join()
  }
  const address = new RegExp(`:${new URL(server.url).port}\\b`)
  assert.doesNotMatch(await answers(), address)
  server.close()
  await listed('inner', 0)
  assert.doesNotMatch(await answers(), address)
})
