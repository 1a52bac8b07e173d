/** Revoking a token without the cluster key, and replacing one by a successor. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { mintToken } from '@rollcall/node'
import { operatorOf, statusAt } from '../../../../../test/access/policy-support.ts'
import { clusterTokenId as idOf } from '../../../../command/cluster/src/tokens/cluster-tokens.ts'
import { endsOf } from '../../src/logins/ended.ts'
import { company, eventually } from './support/company.ts'
import { accountAt, WHOAMI } from './support/guarded.ts'

const SETTINGS = ['access.read=token', 'limits.reads_per_address_per_minute=0']
const { cluster, a, b, mint, support, server, listed, watch } = await company(SETTINGS)
const { run, done } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const admin = await cluster.mint('--scope admin --note on-call')
const statuses = (token) => Promise.all(cluster.nodes.map((node) => statusAt(node, '/v1/services', token)))

test('P4a: an admin revokes any token without the key, its holder that one, and nobody else any', async () => {
  const [first, second] = [await mint.support('--note laptop'), await cluster.mint('--scope read')]
  const local = mintToken(join(cluster.folder, 'a', 'admin-tokens'), 'pager').token
  for (const token of [support, second, local])
    assert.match((await run(`token revoke ${idOf(first)}`, { token })).stderr, /forbidden/)
  assert.equal((await fetch(`${a.url}/v1/cluster/revocations`, { method: 'POST', body: '{}' })).status, 401)
  assert.deepEqual(await statuses(first), [200, 200])

  assert.match(await done('token list --cluster', { token: admin }), new RegExp(`${idOf(first)} .* laptop`))
  await done(`token revoke ${idOf(first)} --strict`, { token: admin })
  await done(`token revoke ${second} --strict`, { token: support })
  for (const token of [first, second]) assert.deepEqual(await statuses(token), [401, 401])
  assert.ok(!(await done('token list --cluster')).includes(idOf(first)))
  assert.match(await done('audit log', { at: b }), /on-call .* revoked the token \w+ "laptop" of support/)
  assert.equal((await run(`token revoke ${'0'.repeat(12)}`, { token: admin })).code, 3)
})

test('P4b: a successor keeps the accounts of a token, which ends after the overlap', async () => {
  await watch([{ name: 'vault', ...WHOAMI, callable: true, env: { KEY: `\${caller.secret}` } }])
  const first = await mint.support('--note sam --expires 30d')
  const keyOf = async (token) =>
    /"key":"(.*?)"|^\w+/.exec(await accountAt(b.url, token).call('vault:whoami')).findLast(Boolean)
  await eventually(
    'the account',
    async () => (await accountAt(b.url, first).begin('vault', { key: 'sams-key' })).state === 'connected',
  )
  await eventually('a call', async () => (await keyOf(first)) === 'sams-')

  const second = JSON.parse(await done(`token replace ${idOf(first)} --json`))
  await cluster.agreed()
  assert.deepEqual(
    [second.note, second.has_key, Date.parse(second.expires_at) - Date.parse(second.created_at)],
    ['sam', true, 30 * 86_400_000],
  )
  assert.deepEqual(
    [await keyOf(first), await keyOf(second.token), await keyOf(support)],
    ['sams-', 'sams-', 'login_required'],
  )
  assert.match((await run(`token replace ${idOf(first)}`)).stderr, /has a successor already/)

  // Whoever has seen the old token cannot end the new one with it.
  assert.match((await run(`token revoke ${second.id}`, { token: first })).stderr, /forbidden/)
  await done(`token revoke ${first}`, { token: first })
  const third = await done(`token replace ${second.token.split('.')[0]} --overlap 0 -q`)
  await cluster.agreed()
  assert.ok(!third.includes('.'))
  assert.match(
    await accountAt(b.url, second.token).call('vault:whoami'),
    new RegExp(`the token ${idOf(third)} has replaced it`),
  )
  const isEnded = () => `token:${idOf(first)}` in endsOf(a.registry, [`token:${idOf(first)}`], Date.now())
  assert.deepEqual([await keyOf(third), isEnded()], ['sams-', false])
  await done(`token revoke ${third}`)
  assert.ok(isEnded())
})

test('a successor has the instances of the token that it replaces', async () => {
  const token = await mint.payments()
  await watch([{ name: 'inherited', url: (await server()).url }], { token })
  await listed('inherited')
  const successor = await done(`token replace ${token} -q`)
  assert.equal(JSON.parse(await done(`token revoke ${successor} --remove-instances --json`)).removed, 2)
})
