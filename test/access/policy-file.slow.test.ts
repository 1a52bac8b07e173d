/** The teams and rules of a policy file, and the file as people write and save it. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { company } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { accountAt } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { RequestQueue } from '../../packages/node/http/src/server/request-queue.ts'
import { LocalCluster } from './local-cluster.ts'
import { CLOSED, eventually, operatorOf, statusAt } from './policy-support.ts'

const { cluster, a, b, payments, support, watch, byHand, callable } = await company([])
const { run, done, apply, applied } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const asAdmin = { token: await cluster.mint('--scope admin') }
await watch([{ name: 'ledger', url: (await byHand()).url, callable: true }])
await callable('ledger:about')

const BASE = `${CLOSED}[teams.payments]\n[teams.support]\n`
const RULES = '[services."payments/ledger".allow]\npayments = ["*"]\nsupport = ["ab*"]\n'
const mayCall = async (tool, token = support) =>
  !/^forbidden/.test(await accountAt(b.url, token).call(`payments/ledger:${tool}`))
const stateOf = ({ registry }) => [registry.rules.version, registry.cluster.policy.current]

test('the export of a cluster that never had a policy has no difference', async () => {
  assert.equal((await apply(await done('cluster export'), '--check')).code, 0)
})

test('a bad file changes nothing, and its error names the line', async () => {
  const before = stateOf(a)
  for (const [more, error] of [
    ['[log]\ncalls = yes please', /line 9, column/],
    ['[log]\n\ncals = true', /line 10: unknown setting log.cals; did you mean log.calls/],
    ['[team.billing]', /line 8: unknown section "team" \(did you mean teams/],
    ['[alerts]\nwebhook_url = "https://secret"', /line 9: alerts.webhook_url belongs in each node's own file.\n/],
    [
      '[[access.issuers]]\nissuer = "https://a"\naudiences = [\n"x",\n]\nca_file = "ca.pem"',
      /line 13: ca_file belongs in each node's/,
    ],
    [
      '[[access.grants]]\nclaims = { a = "b" }\n[[access.grants]]\nclaims = { a = "b" }\nscopes = [\n"root"]',
      /line 12: invalid access.grants: scopes/,
    ],
    ['[[access.grants]]\nclaims = { a = "b" }\nscopes = ["admin"]', /line 8: .*is not in access.issuers/],
    ['[interns]', /line 8: unknown section "interns"/],
    ['[teams.Payments]', /line 8: "payments" is listed twice/],
    ['[teams."pay ments"]', /line 8: invalid name of a team/],
    [`${RULES}suport = ["*"]`, /line 11: the file has no \[teams.suport] \(did you mean support/],
    [`${RULES}callers = true`, /line 11: invalid callers: expected a list/],
    [`${RULES}[services."Payments/Ledger".disable]`, /line 11: payments\/ledger is listed twice/],
    ['[services."payments/ledger"]\ndeny = ["*"]', /line 9: unknown key "deny"/],
    ['[services."payments/ledger"]\ndisable = false', /line 9: invalid disable/],
    ['[services."payments/ledger"]\nwatchers = ["east"]', /line 9: invalid watcher "east": expected its id/],
    ['[services."payments/led*"]\ndisable = ["*"]', /line 8: .*is not the name of a service/],
    ['[services."payments/ledger:empty"]\ndisable = ["*"]', /line 8: .*is not the name of a service/],
    ['[services."payments/*".allow]', /line 8: .*can only be disabled/],
  ]) {
    const { code, stderr } = await apply(`${BASE}[teams.new-one]\n${more}\n`.replaceAll('\n', '\r\n'), '--yes')
    assert.match(stderr, error)
    assert.equal(code, 2)
  }
  assert.match((await apply('read = "token"\n')).stderr, /line 1: "read" needs the name of its section/)
  assert.match((await apply('# nothing\n', '--yes --prune')).stderr, /has no policy/)
  assert.deepEqual(stateOf(a), before)
})

test('the key of another cluster gets advice about the key, and not about tokens', async (t) => {
  const other = new LocalCluster()
  t.after(() => other.clear())
  await other.key()
  const { stderr } = await operatorOf(join(other.folder, 'cluster.key'), () => a).apply(BASE)
  assert.match(stderr, /belongs to another cluster. Check --registry, and that --data/)
})

test('a command with the key outlasts a moment of overload', async (t) => {
  const refusals = [true, true]
  t.mock.method(RequestQueue.prototype, 'rejects', () => refusals.pop() ?? false)
  assert.match(await done('team list'), /payments/)
  assert.deepEqual(refusals, [])
})

test('a terminal asks before an apply, and before a disable that matches nothing', async () => {
  const before = stateOf(a)
  assert.match((await apply(BASE + RULES, '', { typed: 'n' })).stderr, /applies to all nodes.*nothing was changed/s)
  const disable = (tool, typed) => run(`service disable payments/ledger:${tool}`, { ...asAdmin, typed })
  assert.match((await disable('emty', 'n')).stderr, /did you mean "empty".*nothing was changed/s)
  assert.deepEqual(stateOf(a), before)
  assert.match((await disable('emty', 'y')).stdout, /nothing is disabled yet/)
  assert.match((await disable('Empty', 'n')).stdout, /disabled payments/)
  await eventually('the refusal', async () => !(await mayCall('empty')))
  for (const tool of ['emty', 'Empty']) await done(`service enable payments/ledger:${tool}`, asAdmin)
  await eventually('the tool', () => mayCall('empty'))
})

test('Q8: a script applies restrictions without --yes, the team cannot widen them, and a repetition changes nothing', async () => {
  const metrics = async () =>
    (await fetch(`${b.url}/metrics`, { headers: { authorization: `Bearer ${asAdmin.token}` } })).text()
  assert.ok((await mayCall('empty')) && (await metrics()).includes('payments/ledger'))
  assert.equal((await apply(BASE + RULES)).code, 0)
  const before = stateOf(a)
  await applied(BASE + RULES)
  assert.doesNotMatch(await metrics(), /payments\/ledger/, 'the metrics of a private node name no service')
  assert.deepEqual(
    [await mayCall('about'), await mayCall('empty'), await mayCall('empty', payments)],
    [true, false, true],
  )
  await assert.rejects(done('service allow payments/ledger support', { token: payments }), /only an admin/)
  assert.match(
    (await apply(BASE + RULES.replace('ab*', '*'))).stdout,
    /^\+ payments\/ledger: support may use everything {2}\[widens/,
  )
  assert.deepEqual(stateOf(a), before)
})

test('a mistyped name of a service cannot take the rules from the real one, unless the file says so', async () => {
  const [before, mistyped] = [stateOf(a), BASE + RULES.replace('ledger', 'leger')]
  for (const options of ['--check', '--prune --yes']) {
    const { code, stderr } = await apply(mistyped, options)
    assert.match(stderr, /line 7: no service has the name payments\/leger, .* rules of payments\/ledger/)
    assert.equal(code, 2)
  }
  assert.equal((await apply(`${mistyped}[services."payments/ledger"]`, '--check')).code, 1)
  assert.deepEqual(stateOf(a), before)
})

test('a script needs --yes to prune a team that is in use', async () => {
  const { code, stdout } = await apply(
    (BASE + RULES).replaceAll('support', 'helpdesk').replace('helpdesk = ["ab*"]', ''),
    '--prune',
  )
  assert.match(stdout, /^- team support, .* 1 token {2}\[cannot be undone]/m)
  assert.deepEqual([code, await mayCall('about')], [1, true])
})

test('an apply changes nothing if the cluster has changed while the terminal asked', async () => {
  const meanwhile = async () => {
    await done('service disable payments/ledger:typed --no-strict', asAdmin)
    return 'y'
  }
  const { stderr } = await apply(`${BASE}${RULES}[teams.late]`, '', { typed: meanwhile })
  assert.match(stderr, /nothing was changed, because the cluster has changed meanwhile/)
  await done('service enable payments/ledger:typed', asAdmin)
})

test('the file counts the same with a byte order mark, CRLF, UTF-16 or names in another case', async () => {
  const windows = `\uFEFF# für alle\n${BASE}${RULES}`.replaceAll('\n', '\r\n')
  const shouted = (BASE + RULES).toUpperCase().replace('AB*', 'ab*')
  for (const saved of [windows, Buffer.from(windows, 'utf16le'), Buffer.from(windows.slice(1), 'latin1'), shouted])
    assert.deepEqual(await apply(saved, '--check', asAdmin), {
      code: 0,
      stdout: 'the cluster matches the file\n',
      stderr: '',
    })
})

test('Q8: a team or a disable that the file leaves out goes only with --prune, which lifts no disable of an incident and touches no approval', async () => {
  await applied(
    `${BASE}[teams.interns]\n[approval]\nrequired = true\n${RULES}[services."payments/ledger"]\ndisable = ["about", "empty"]`,
  )
  await done('service disable payments/ledger:empty --reason incident', asAdmin)
  const approved = () => [...a.registry.rules.all()].filter(({ kind }) => kind.startsWith('approv'))
  const [before, kept] = [approved(), await apply(BASE)]
  assert.match(
    kept.stdout,
    /^= approval.*required = false]\n\? team interns.*\? payments\/ledger: disable about .*= payments\/ledger: disable empty \(incident\).*still differs/s,
  )
  assert.deepEqual([kept.code, (await apply(BASE, '--check')).code, (await apply(BASE, '--prune')).code], [0, 1, 1])
  assert.equal(await mayCall('about'), false)
  await applied(BASE, '--prune')
  assert.deepEqual([await mayCall('about'), await mayCall('typed'), await mayCall('empty')], [true, true, false])
  await eventually('no difference', async () => (await apply(BASE, '--check')).code === 0)
  assert.deepEqual(approved(), before)
})

test('Q8: an allow of the team that still counts is a difference, and a table without teams admits nobody', async () => {
  await done('service allow payments/ledger support payments', { token: payments })
  const nobody = `${BASE}[services."payments/ledger".allow]\n`
  assert.equal((await apply(BASE, '--check')).code, 0)
  assert.match((await apply(nobody)).stdout, /^- payments\/ledger: support may use everything.*^applied the policy/ms)
  await applied(`${nobody}support = ["*"]`, '--prune')
  await applied(nobody, '--prune')
  await assert.rejects(done('service allow payments/ledger support', { token: payments }), /only an admin/)
  assert.deepEqual([await mayCall('about'), await mayCall('about', payments)], [false, false])
})

test('Q8: a right that leaves the file ends without --prune, with its line, its table or the team of its service', async () => {
  for (const without of [BASE + RULES.replace('support = ["ab*"]\n', ''), BASE, `${CLOSED}[teams.support]\n`]) {
    await applied(BASE + RULES)
    await done('service allow payments/ledger:ab* support', asAdmin)
    await eventually('the right', () => mayCall('about'))
    const { code, stdout } = await apply(without)
    assert.match(stdout, /^- payments\/ledger: support may use ab\*$/m)
    assert.equal(code, 0)
    await eventually('the refusal', async () => !(await mayCall('about')))
  }
})

test('Q8: an allow of a command stays until the file lists the callers of its service, and then goes with its line', async () => {
  await applied(BASE, '--prune')
  await done('service allow payments/ledger:ab* support', asAdmin)
  assert.match((await apply(BASE)).stdout, /^\? payments\/ledger: support may use ab/m)
  assert.ok(await mayCall('about'))
  await applied(BASE + RULES)
  assert.match((await apply(BASE)).stdout, /^- payments\/ledger: support may use ab/m)
})

test('Q8: a watcher that leaves its list gets no more calls, and a list that leaves the file stays until --prune', async () => {
  const [one, other] = ['1', '2'].map((digit) => `zns:${digit.repeat(32)}`)
  const listing = (...ids) => `${BASE}[services."payments/other"]\nwatchers = ${JSON.stringify(ids)}\n`
  await applied(listing(one, other), '--prune')
  assert.match((await apply(listing(one))).stdout, new RegExp(`^- payments/other: the watcher ${other}`, 'm'))
  assert.match((await apply(BASE)).stdout, new RegExp(`^\\? payments/other: the watcher ${one}`, 'm'))
})

test('a file that says nothing about access keeps the cluster closed, also with --yes', async () => {
  await applied('[teams.payments]\n[teams.support]\n', '--prune')
  assert.deepEqual([await statusAt(a, '/v1/services'), await statusAt(b, '/v1/services')], [401, 401])
})

test('an interrupted apply lets no new reader in before the rules of its file hold', async (t) => {
  await applied(BASE + RULES, '--prune')
  const wider = `${BASE.replace('read = "token"', 'read = "everyone"')}${RULES.replace('ab*', '*')}`
  const { applyRules } = RollcallClient.prototype
  t.mock.method(RollcallClient.prototype, 'applyRules', function (wanted) {
    return wanted.may_widen ? Promise.reject(new Error('interrupted')) : applyRules.call(this, wanted)
  })
  assert.match((await apply(wider, '--yes').catch(({ message }) => ({ stderr: message }))).stderr, /interrupted/)
  assert.equal(await statusAt(a, '/v1/services'), 401)
})

test('an apply of 200 teams and 10,000 rules is completed after an interruption, and its export has no difference', async (t) => {
  await done('service watchers payments/ledger watcher-1', asAdmin)
  await done('service disable payments/a."b"\\:c.d --no-strict --reason "\'\\\n#\u{e0041}ü\u007f', asAdmin)
  const teams = Array.from({ length: 200 }, (_, at) => `team-${at}`)
  const services = teams.flatMap((team) =>
    [0, 1, 2, 3, 4].map(
      (at) =>
        `[services."${team}/svc${at}".allow]\n${teams
          .slice(at, at + 5)
          .map((one) => `${one} = ["get_*", "list"]\n`)
          .join('')}`,
    ),
  )
  const text = BASE + teams.map((team) => `[teams.${team}]\n`).join('') + services.join('')
  for (const [method, calls] of [
    ['applyRules', 5],
    ['developerOperation', 30],
  ]) {
    t.mock
      .method(RollcallClient.prototype, method)
      .mock.mockImplementationOnce(() => Promise.reject(new Error('interrupted')), calls)
    assert.match((await apply(text).catch(({ message }) => ({ stderr: message }))).stderr, /interrupted/)
  }
  await applied(text)
  const exported = await done('cluster export', { ...asAdmin, at: b })
  assert.deepEqual([exported.match(/^\[teams/gm).length, exported.match(/"get_\*"|"list"/g).length], [202, 10_000])
  assert.match(exported, /\\U000e0041ü/)
  assert.match(await done('audit log --service team-7/svc1', asAdmin), /applied rules to team-7\/svc1 /)
  const { code, stdout, stderr } = await apply(exported, '--check --prune')
  assert.deepEqual([code, stdout], [0, 'the cluster matches the file\n'])
  assert.match(stderr, /no service has the name team-0\/svc0 now/)
})
