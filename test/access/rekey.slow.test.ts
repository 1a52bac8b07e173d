/** The replacement of the cluster key on three nodes and a thief's, while a watcher serves calls. The tests build on each other. */
import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { putDecision } from '@rollcall/core'
import { createStore } from '@rollcall/data'
import { loadConfig } from '@rollcall/node'
import { decodeDecision, hashOfToken } from '@rollcall/protocol'
import { accountAt, WHOAMI } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { watch } from '../../packages/calls/watcher/src/index.ts'
import { parseFileService } from '../../packages/calls/watcher/src/sources/local-server.ts'
import { clusterTokenId as idOf } from '../../packages/command/cluster/src/tokens/cluster-tokens.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { Machines } from './machines.ts'
import { CLOSED, eventually, statusAt } from './policy-support.ts'
import { decide } from './sign-decision.ts'

const machines = new Machines()
const { folder } = machines
const [run, done, refused] = ['run', 'done', 'refused'].map((name) => machines[name].bind(machines))
let watcher = null
after(async () => {
  await watcher?.stop()
  await machines.clear()
})

const a = await machines.add('a')
const old = join(folder, 'leaver')
mkdirSync(old)
copyFileSync(join(a.data, 'cluster.key'), join(old, 'cluster.key'))
const [b, c, rogue] = [await machines.add('b', old), await machines.add('c', old), await machines.add('rogue', old)]
const honest = [a, b, c]
await machines.connected()

const policy = join(folder, 'policy.toml')
const POLICY = '[approval]\nrequired = true\n[teams.payments]\n[teams.support]\n'
const applyAs = (how, text) => {
  writeFileSync(policy, text)
  return done(`cluster apply ${policy} --yes`, how)
}
const spam = new ZyndAgent('spam')
await spam.register(a.url)
await applyAs({ key: old }, `[access]\nread = "token"\n[registration]\npolicy = "open"\n${POLICY}`)
const mint = (line, how = { key: old }) => done(`${line} -q`, how)
const payments = await mint('team token payments --note watcher')
const support = await mint('team token support --note sam')
const onCall = await mint('token mint --cluster --scope admin --note on-call')
const leavers = await mint('team token support --note leaver')
const revoked = await mint('team token support --note lost')
await done(`token revoke ${revoked}`)
await done(`ban ${spam.id}`, { key: old })

const BACKDATED = 'rcc_of-the-leaver'
const grant = {
  sha256: hashOfToken(BACKDATED),
  scopes: ['admin'],
  teams: [],
  expiresAtMs: undefined,
  note: 'backup job',
}
const decision = { kind: 'grant', subjects: [], grant, nowMs: Date.parse('2025-01-01') }
await new RollcallClient({ registries: [a.url] }).decide(await decide(loadConfig({ data: old }, {}).config, decision))

const entries = ['vault', 'notes'].map((name) => ({ name, ...WHOAMI, callable: true }))
entries[0].env = { KEY: `\${caller.secret}` }
const targets = entries.map((one) => parseFileService(one, one, { folder, environment: {}, mayStart: true }))
watcher = await watch({
  registries: honest.map(({ url }) => url),
  token: payments,
  key: join(folder, 'watcher.json'),
  sources: [{ name: 'test', follow: async (to) => to.want(targets) }],
})
const sam = accountAt(b.url, support)
// The watcher reads the tools with the key of a member of its team.
for (const [account, key] of [
  [accountAt(a.url, payments), 'olgas-key'],
  [sam, 'sams-key'],
])
  await eventually('the account', async () => (await account.begin('vault', { key })).state === 'connected')
const callsWork = (account = sam) =>
  eventually('calls', async () => {
    assert.match(await account.call('vault:whoami'), /"key":"sams-"/)
    return true
  })
await eventually('the approvals', async () => {
  for (const { name } of entries) await run(`service approve payments/${name} --yes`, { token: onCall })
  for (const { name } of entries) assert.match(await sam.call(`${name}:whoami`), /"pid"/)
  return true
})
await done('service allow payments/vault support', { token: payments })

const statuses = (token) => Promise.all(honest.map((one) => statusAt(one, '/v1/services', token)))
const rulesAt = (at) => accountAt(at.url, onCall).ask('GET', '/v1/rules')
const teamsAt = async (at) =>
  (await accountAt(at.url, onCall).ask('GET', '/v1/teams')).teams.map((one) => one.developer_id)
let key = old

test('C10a: the review shows when a backdated token arrived, and leaves out admin tokens unless they are named', async () => {
  const local = JSON.parse(await done('token mint --json --note pager', { key: c.data }))
  const { items, own_tokens: own, instances, files } = JSON.parse(await done('cluster rekey --json', { key }))
  const backdated = items.find(({ id }) => id === idOf(BACKDATED))
  assert.deepEqual(
    [backdated.kept, Date.now() - Date.parse(backdated.arrived_at) < 3_600_000, files],
    [false, true, undefined],
  )
  const kept = (kind) => items.filter((one) => one.kind === kind && one.kept).length
  assert.deepEqual(['node', 'token', 'team', 'ban', 'policy'].map(kept), [4, 3, 2, 1, 1])
  assert.equal(own.find(({ node }) => node === 'c').tokens[0].id, local.id)
  assert.ok(instances.some(({ name }) => name === 'vault'))
  assert.match(
    await done('cluster rekey', { key }),
    /LEFT OUT .* admin: on-call.*allow payments\/vault support.*may have copied every token/s,
  )
  await refused('cluster rekey --without rouge', { key }, /the review has no rouge/)
  await refused('cluster rekey', { token: support }, /scope admin/)
  await refused(`cluster rekey --out ${a.data}`, { key }, /cluster.key exists/)
  assert.deepEqual(readFileSync(join(a.data, 'cluster.key')), readFileSync(join(old, 'cluster.key')))
})

test('C10c, C10d: restrictions that the review never saw are carried over to every node, and grants are dropped', async () => {
  const [rules, teams] = [await rulesAt(a), await teamsAt(a)]
  const [late, later, seen] = [
    await mint('team token support'),
    await mint('team token support'),
    await mint('team token support'),
  ]
  key = await machines.rekey(`--keep ${idOf(onCall)} --without rogue --without ${idOf(leavers)}`, { key })
  await a.handOver(key)
  const atB = { key: old, at: b }
  const [stranger, second] = [await mint('token mint --cluster --scope admin', atB), new ZyndAgent('second-spam')]
  await second.register(b.url)
  await done(`ban ${second.id}`, atB)
  await done(`unban ${spam.id}`, atB)
  await done(`token replace ${seen} --overlap 0`, atB)
  await done(`token revoke ${idOf(late)} --keep-instances`, atB)
  await done(`token revoke ${idOf(later)} --keep-instances`, { token: onCall, at: b })
  await done('service disable payments/notes --reason incident', { token: onCall, at: b })
  await done('service allow payments/vault payments', { token: payments, at: b })
  await applyAs(atB, CLOSED + POLICY)
  await b.handOver(key)
  await machines.connected([a, b])
  const { stdout, stderr } = await run('status', { token: onCall })
  assert.match(stdout + stderr, /the old one may still count at c;/)
  await c.handOver(key)
  await machines.connected(honest)

  for (const token of [late, later, seen, stranger]) assert.deepEqual(await statuses(token), [401, 401, 401])
  for (const { node } of honest) {
    const { cluster } = node.registry
    assert.deepEqual(new Set(cluster.bans().map(({ subject }) => subject)), new Set([spam.id, second.id]))
    assert.equal(cluster.policy.current.registration.needsToken, true)
    // The thief's node still dials, and the policy overrules the open settings of this test.
    const kinds = () => [...new Set(cluster.view().warnings.map(({ kind }) => kind))].join()
    await eventually('the warnings', () => kinds() === 'removed_node_running,settings_ignored,access_differs')
  }
  assert.match(await accountAt(a.url, support).call('notes:whoami'), /disabled the service \(incident\)/)
  const log = await done('audit log', { token: onCall })
  for (const text of [
    `left out: the token ${idOf(leavers)}`,
    `carried over: the ban of ${second.id}`,
    `dropped: the token ${idOf(stranger)}`,
    'dropped: the rule allow payments/vault payments',
  ])
    assert.ok(log.includes(text), log)
  await done('service enable payments/notes', { token: onCall })
  await applyAs({ key }, CLOSED + POLICY)
  assert.deepEqual([await rulesAt(c), await teamsAt(c)], [rules, teams])
})

test('C10: the old key, and a node and tokens that were left out, can do nothing', async () => {
  for (const line of [
    'token mint --cluster --scope admin',
    `ban ${new ZyndAgent('x').id}`,
    `cluster apply ${policy} --yes`,
    'team list',
    'cluster rekey',
  ])
    await refused(line, { key: old }, /another cluster/)
  await refused('cluster invite', { key: a.data }, /was replaced/)
  for (const token of [leavers, BACKDATED, revoked]) assert.deepEqual(await statuses(token), [401, 401, 401])
  const invited = await machines.add('invited', old)
  const refusalAt = ({ node }) => node.registry.cluster.view().reasons.join()
  for (const one of [invited, rogue]) await eventually('the refusal', () => /is not a member/.test(refusalAt(one)))
  await invited.stop()
  await rogue.stop()
  assert.deepEqual(
    a.node.registry.cluster
      .view()
      .nodes.map(({ name }) => name)
      .sort(),
    ['a', 'b', 'c'],
  )
  await assert.rejects(rogue.handOver(key), /the handover leaves out this node/)
})

test('kept tokens, accounts and approvals work, and a new token of an old team changes its services', async () => {
  await callsWork()
  const fresh = await mint('team token payments', { key })
  assert.equal(fresh.split('.')[2].slice(0, 64), payments.split('.')[2].slice(0, 64))
  await done('service create checkout', { token: fresh })
  await done(`cluster apply ${policy} --check`, { key })
})

test('a node that joins later takes what was carried over, and the log shows each change once', async () => {
  const d = await machines.add('d', key)
  await machines.connected([...honest, d])
  assert.equal(d.node.registry.cluster.bans().length, 2)
  const log = await eventually('all logs', () => done('audit log', { token: onCall, at: d }))
  assert.deepEqual(
    [/created the team payments/g, /disabled payments\/notes/g].map((text) => log.match(text).length),
    [1, 1],
  )
  for (const { node } of honest) assert.equal((await node.registry.audit.verify()).result, 'ok')
  await d.stop()
  await done('cluster remove d', { key })
})

test('P4a: a node that was away never accepts a token that was revoked without the key', async () => {
  const leaked = await mint('team token support', { key })
  await c.stop()
  await done(`token revoke ${leaked} --keep-instances`, { token: leaked })
  const { cluster } = (await c.start()).node.registry
  while (!cluster.knowsRevocations()) await new Promise(setImmediate)
  assert.ok(cluster.tokens.isRevoked(idOf(leaked)))
  await machines.connected(honest)
})

test('C10c: a dishonest node can pass on a ban of the retired key, but no token, no unban and no other policy', async () => {
  const { cluster } = a.node.registry
  const [banned, policies] = [new ZyndAgent('third-spam'), cluster.policy.current.applied]
  const forged = [
    { ...decision, grant: { ...grant, sha256: hashOfToken('rcc_forged') } },
    { kind: 'unban', subjects: [spam.id] },
    { kind: 'policy', subjects: [], policy: { replaces: policies.map(({ id }) => id), text: '{}' } },
    { kind: 'ban', subjects: [banned.id] },
  ]
  const signed = await Promise.all(
    forged.map((one) => decide(loadConfig({ data: old }, {}).config, { nowMs: Date.now(), ...one })),
  )
  assert.equal((await cluster.decide(signed.at(-1))).code, 'signature_invalid')
  await c.stop()
  const store = createStore(join(c.data, 'store'))
  await store.open()
  await store.write(
    signed.map((bytes) => putDecision(decodeDecision(bytes).value)),
    { durable: true },
  )
  await store.close()
  await c.start()
  await eventually('the ban', () => cluster.bans().some(({ subject }) => subject === banned.id))
  assert.deepEqual(
    [cluster.bans().length, cluster.tokens.get(idOf('rcc_forged')), cluster.policy.current.applied],
    [3, undefined, policies],
  )
})

test('a lost key is replaced with the token of an admin, and the tokens of teams bring their keys along', async () => {
  const [lost, file] = [key, join(folder, 'team.tokens')]
  writeFileSync(file, `\uFEFF# of the watcher\r\n${payments}\r\n`)
  const options = `--team-tokens ${file} --keep ${idOf(onCall)}`
  assert.match((await run(`cluster rekey ${options}`, { token: onCall })).stderr, /the key of support is unknown/)
  key = await machines.rekey(`${options} --stolen`, { token: onCall })
  await done('service disable payments/vault', { token: onCall })
  await done(`token revoke ${idOf(support)} --keep-instances`, { key: lost })
  for (const one of honest) await one.stop()
  for (const one of honest) await one.handOver(key)
  await machines.connected(honest)
  assert.deepEqual(await statuses(support), [200, 200, 200])
  assert.doesNotMatch(await sam.call('vault:whoami'), /disabled/)
  assert.equal(c.node.registry.cluster.bans().length, 3)
  await refused('team list', { key: lost }, /another cluster/)
  await done('service rotate checkout', { token: await mint('team token payments', { key }) })
  await refused('team token support', { key }, /--team-tokens/)
})
