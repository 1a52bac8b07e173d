/** Limited tokens, parents and their children, through the commands and on whole nodes. The tests build on each other. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { endsOf } from '../../../packages/calls/calls/src/logins/ended.ts'
import { company, eventually } from '../../../packages/calls/calls/test/memory/support/company.ts'
import { startAgent } from '../../../packages/calls/calls/test/nodes/support/agent.ts'
import { startGuarded } from '../../../packages/calls/calls/test/nodes/support/guarded.ts'
import { operatorOf, statusAt } from '../policy-support.ts'

const SETTINGS = ['access.read=token', 'limits.reads_per_address_per_minute=0']
const { cluster, a, b, payments, watch, callable, listed, atEnd, editorOf } = await company(SETTINGS)
const edge = await cluster.start('edge', [...SETTINGS, 'node.mode=edge'])
const { run, done } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const json = async (line, how) => JSON.parse(await done(`${line} --json`, how))
const refused = async (line, how, pattern) => {
  const { code, stderr } = await run(line, how)
  assert.match(stderr, pattern)
  assert.notEqual(code, 0)
}
const statuses = ({ token }) =>
  Promise.all(cluster.nodes.map((node) => statusAt(node, '/v1/cluster/tokens/self', token)))
const works = async (...tokens) => {
  for (const one of tokens) assert.deepEqual(await statuses(one), [200, 200, 200], one.note)
}
const hasEnded = async (...tokens) => {
  for (const one of tokens)
    await eventually(`the end of ${one.note}`, async () => `${await statuses(one)}` === '401,401,401')
}
const newParent = async (options = '--scope search,register,call,mint') => {
  const parent = await json(`team token payments --note parent ${options}`)
  await cluster.agreed()
  return parent
}
const childOf = ({ token }, note, options = '') =>
  json(`team token payments --note ${note} ${options}`.trim(), { token })

const server = await startGuarded({ isOpen: true })
const agent = await startAgent()
atEnd(server.close)
atEnd(agent.close)
await watch([
  { name: 'ledger', url: server.url, callable: true },
  { name: 'translator', url: agent.url, callable: true },
])
await callable('ledger:whoami')
await callable('translator:proofread')
await cluster.agreed()

test('P14: a limited token finds, lists and calls its own tools and no others, also through an edge node', async () => {
  const made = await run('team token support --tools payments/ledger:who*,payments/ledger:gone,payments/nothing')
  assert.deepEqual(made.stderr.match(/\S+(?= matches no tool)/g), ['payments/ledger:gone', 'payments/nothing'])
  const token = made.stdout.trim()
  assert.ok(!token.includes('.'))
  const { key_file: anyKey } = await newParent()
  for (const at of [b, edge]) {
    for (const line of ['tools -q', `tools -q --key ${anyKey}`, 'tools payments/ledger -q', 'search --tools -q'])
      assert.equal(await done(line, { token, at }), 'payments/ledger:whoami')
    for (const line of ['call payments/ledger:whoami', 'call payments/ledger whoami']) await done(line, { token, at })
    await refused('call payments/ledger:purge', { token, at }, /forbidden|not_found/)
    await refused('ls', { token, at }, /lacks the scope search/)
    const { client } = await editorOf('ledger', { token, node: at })
    assert.deepEqual(
      (await client.listTools()).tools.map(({ name }) => name),
      ['whoami'],
    )
  }
  assert.match(await done('connect cursor payments/ledger', { token }), /mcp\/payments\/ledger/)
  assert.match(await done('whoami', { token }), /may call for support\ntools +payments\/ledger:gone,/)
  assert.match(await done('token list --cluster'), /TOOLS.*payments\/ledger:who\*/s)
  assert.equal(
    (await json(`token replace ${token}`)).tools,
    'payments/ledger:gone,payments/ledger:who*,payments/nothing',
  )
  await refused('team token support --tools payments/ledger --scope search,call', {}, /only the scope call/)
  await refused('team token support --tools payments/*', {}, /only TOOL can be a pattern/)
})

test('P3, P14: the largest selection, with the most teams and the longest note, passes an edge node', async () => {
  const tools = [
    'payments/ledger:whoami',
    ...Array.from({ length: 41 }, (_, at) => `payments/ledger:${'ü'.repeat(39)}${at + 10}`),
  ]
  const teams = Array.from({ length: 100 }, (_, at) => `--handle zns:dev:${String(at).padStart(32, '0')}`)
  const { token } = await json(`token mint --cluster --tools ${tools} --note ${'🙂'.repeat(200)} ${teams.join(' ')}`)
  await cluster.agreed()
  await done('call payments/ledger:whoami', { token, at: edge })
  await refused(`token mint --cluster --tools ${tools},payments/a`, {}, /more than 200 items or 4000 bytes/)
})

test('P14: a token that is limited to an agent gives it a task', async () => {
  const { token } = await json('token mint --cluster --tools payments/translator')
  assert.equal(await done('call payments/translator chat', { token }), 'Salut')
})

test('P15, P15a: a child that one node has taken works at the others, and ends with its parent and its instances', async () => {
  const parent = await newParent()
  if (process.platform !== 'win32') assert.equal(statSync(parent.key_file).mode & 0o777, 0o600)
  const [laptop, job] = [
    await childOf(parent, 'laptop'),
    await childOf(parent, 'job', '--tools payments/ledger --expires 1h'),
  ]
  assert.deepEqual(
    [laptop.has_key, laptop.scopes, Date.parse(laptop.expires_at) - Date.parse(laptop.created_at), job.has_key],
    [true, ['search', 'register', 'call'], 90 * 86_400_000, false],
  )
  await works(laptop, job)
  await done('call payments/ledger:whoami', { token: job.token, at: b })
  await watch([{ name: 'notes', url: server.url }], { token: laptop.token, key: join(cluster.folder, 'laptop.json') })
  await listed('notes')
  assert.match(
    await done('token list --cluster', { at: b }),
    new RegExp(`^${parent.id} .*\n└ ${laptop.id} .*\n└ ${job.id} `, 'm'),
  )
  assert.match(
    await done('audit log', { at: b }),
    new RegExp(`parent \\(token ${parent.id}\\) created the token ${job.id} "job"`),
  )

  const { code, stdout, stderr } = await run(`token revoke ${parent.id}`, { at: b })
  assert.match(stderr, /this also ends 2 tokens/)
  assert.match(stdout, /payments\/notes/)
  assert.equal(code, 1)
  await hasEnded(parent, laptop, job)
  await refused('call payments/ledger:whoami', { token: job.token }, /revoked with its parent/)
  assert.deepEqual(endsOf(b.registry, [`token:${laptop.id}`], 7), { [`token:${laptop.id}`]: 7 })
})

test('P15b: a child needs both the token and the key of its parent, and gets no more than that parent has', async () => {
  const file = join(cluster.folder, 'elsewhere.json')
  const parent = await newParent(`--scope call,mint --tools payments/ledger:who* --expires 1d --key ${file}`)
  const other = await newParent()
  const { token } = parent
  const line = 'team token payments --tools payments/ledger:whoami'
  await refused(line, { token }, /no cluster key.* pass its key file as --key/s)
  await refused(`${line} --key ${other.key_file}`, { token }, /is not the key of the token/)
  await refused(`${line} --key ${file}`, { token: payments }, /lacks the scope mint/)
  await refused(`team token payments --key ${file}`, { token }, /limited to tools, and the child is not/)
  await refused(
    `team token payments --tools payments/ledger --key ${file}`,
    { token },
    /do not include payments\/ledger/,
  )
  await refused(`team token support --tools payments/ledger:whoami --key ${file}`, { token }, /not of the team support/)
  await refused(
    'team token payments --scope call,mint',
    { token: other.token },
    /Only the cluster key gives the scope mint/,
  )
  await refused(`team token payments --scope call,mint --key ${file}`, {}, /exists, and a parent needs a new key/)
  assert.equal((await json(`${line} --key ${file}`, { token })).expires_at, parent.expires_at)

  await refused(
    'token mint --cluster --scope admin',
    { token: other.token },
    /only the cluster key gives the scope admin/,
  )
  const withKey = { ROLLCALL_MESH_CLUSTER_KEY_FILE: join(cluster.folder, 'cluster.key'), ROLLCALL_TOKEN: payments }
  assert.match((await cluster.command('team token payments', withKey)).stderr, /no child of your token/)

  const admin = await json('token mint --cluster --scope admin,mint')
  const ofAdmin = await json('team token support', { token: admin.token })
  assert.deepEqual([ofAdmin.has_key, ofAdmin.parent], [false, admin.id])
  await refused(
    'token mint --cluster --scope admin',
    { token: admin.token },
    /only the cluster key gives the scope admin/,
  )
})

test('P15a: a parent lists and revokes its own children, and the cluster key revokes one without a decision', async () => {
  const [parent, other] = [await newParent(), await newParent()]
  const [first, second, third] = [
    await childOf(parent, 'first'),
    await childOf(parent, 'second'),
    await childOf(parent, 'third'),
  ]
  assert.equal(
    await done('token list --cluster -q', { token: parent.token }),
    [parent, first, second, third].map(({ id }) => id).join('\n'),
  )
  await refused(`token revoke ${first.id}`, { token: other.token }, /forbidden: your token has no child/)
  await refused(`token replace ${first.id}`, {}, /gets no successor/)
  const counts = () => [a.registry.cluster.control().value.decisions.length, a.registry.rules.size]
  const before = counts()
  await done(`token revoke ${first.id}`, { token: parent.token })
  await done(`token revoke ${second.id}`)
  await hasEnded(first, second)
  await works(parent, third)
  assert.deepEqual(counts(), before)
})

test('P15c: a successor has a new key and keeps the children, but after a leak only those that are named', async () => {
  const parent = await newParent('--scope search,register,call,mint --expires 1d')
  const [good, bad] = [await childOf(parent, 'good'), await childOf(parent, 'bad')]
  assert.equal(good.expires_at, parent.expires_at)
  const second = await json(`token replace ${parent.id} --expires 30d`)
  assert.equal(a.registry.cluster.tokens.get(good.id).expiresAtMs, Date.parse(second.expires_at))
  const late = await childOf(parent, 'late')
  assert.equal(late.expires_at, second.replaced_ends_at)
  assert.notEqual(readFileSync(second.key_file, 'utf8'), readFileSync(parent.key_file, 'utf8'))
  await done(`token revoke ${parent.id} --keep-instances`)
  await hasEnded(parent, late)
  await works(good, bad)

  await refused(`token replace ${second.id} --overlap 0 --keep ${late.id}`, {}, /is no valid child/)
  const third = await json(`token replace ${second.id} --overlap 0 --keep ${good.id}`)
  await hasEnded(second, bad)
  await works(good, await childOf(third, 'new'))
})

test('P16: a token with the scope check compares and exports the policy, one with backup makes a backup, and neither does more', async () => {
  const check = await json('token mint --cluster --scope check')
  const backup = await json('token mint --cluster --scope backup')
  const [policy, copy] = [join(cluster.folder, 'exported.toml'), join(cluster.folder, 'copy.backup')]
  writeFileSync(policy, await done('cluster export', check))
  await done(`cluster apply ${policy}`)
  assert.match(await done(`cluster apply ${policy} --check`, check), /matches the file/)
  await done(`backup ${copy} --online`, backup)
  assert.ok(existsSync(copy))

  const put = await fetch(`${a.url}/v1/rules/admins`, {
    method: 'PUT',
    headers: { authorization: `Bearer ${check.token}`, 'content-type': 'application/json' },
    body: JSON.stringify({ teams: [], services: [], prune: true }),
  })
  assert.equal(put.status, 403)
  await refused(`backup ${copy} --online --force`, check, /forbidden/)
  await refused('cluster export', backup, /forbidden/)
  for (const { token } of [check, backup])
    for (const path of ['/v1/services', '/v1/cluster/tokens', '/v1/cluster/control'])
      assert.equal(await statusAt(a, path, token), 403)
})

test('a revocation names a node that is down as the cause of its doubt, to a parent too', async () => {
  const parent = await newParent()
  const child = await childOf(parent, 'leaver')
  await cluster.start('c', SETTINGS)
  await cluster.agreed()
  await cluster.stop(b)
  await refused(`token revoke ${child.id}`, { token: parent.token }, /a node is silent or gone.*An admin can run/)
  await refused(
    `team token payments --key ${join(cluster.folder, 'cluster.key')}`,
    { token: parent.token },
    /its folder as --data/,
  )
})
