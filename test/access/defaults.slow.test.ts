/** How the closed default meets a policy, a list of developers, and DNS. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startInstance } from '@rollcall/client/node'
import { DEFAULT_ACCESS } from '@rollcall/testkit'
import { freePort } from '../e2e/support/free-port.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { ask } from './ask.ts'
import { LocalCluster } from './local-cluster.ts'

const OPEN = '[access]\nread = "everyone"\n[registration]\npolicy = "open"\n'

const apply = async (cluster, text) => {
  const file = join(cluster.folder, 'policy.toml')
  writeFileSync(file, text)
  const applied = await cluster.command(`cluster apply ${file} --yes --data ${cluster.folder}`)
  assert.equal(applied.code, 0, applied.stderr)
  return applied
}

let strangers = 0
const answersOf = async ({ url }) =>
  `${(await ask(`${url}/v1/search`)).status} ${(await new ZyndAgent(`stranger ${strangers++}`).register(url)).status}`

test('P8: a default gives way to a policy, a named restriction does not, and a policy that says nothing is closed', async (t) => {
  const cluster = new LocalCluster()
  t.after(() => cluster.clear())
  const plain = await cluster.start('plain', DEFAULT_ACCESS)
  const strict = await cluster.start('strict', ['access.read=token', 'registration.policy=token'])
  const lax = await cluster.start('lax', ['access.read=everyone', 'registration.policy=open'])
  const answer = (...expected) =>
    until(30_000, `the answers ${expected}`, async () => {
      assert.deepEqual(await Promise.all([plain, strict, lax].map(answersOf)), expected)
      return true
    })
  await answer('401 401', '401 401', '200 201')
  const { stderr } = await apply(cluster, OPEN)
  assert.deepEqual(stderr.match(/\w+ stays stricter/g), ['strict stays stricter'])
  await answer('200 201', '401 401', '200 201')
  await apply(cluster, '[log]\ncalls = true\n')
  await answer('401 401', '401 401', '401 401')
})

test('B4: beside a list of developers, teams are created and register with their tokens', async (t) => {
  const cluster = new LocalCluster()
  t.after(() => cluster.clear())
  const node = await cluster.start('a', DEFAULT_ACCESS)
  await apply(cluster, `[registration]\npolicy = "developers"\ndevelopers = ["zns:dev:${'0'.repeat(32)}"]\n`)
  const token = await (await cluster.team('payments'))()
  const instance = await startInstance(
    { name: 'ledger', entity_url: 'http://127.0.0.1:1' },
    { registries: [node.url], token },
  )
  await instance.stop()
  const unlisted = await new ZyndAgent('unlisted').register(`${node.url}/t/${await cluster.mint('--scope register')}`)
  assert.equal(unlisted.status, 403)
})

test('a closed node does not start with DNS that nobody may ask, unless a policy decides that', async (t) => {
  const cluster = new LocalCluster()
  t.after(() => cluster.clear())
  const dns = [...DEFAULT_ACCESS, `dns.listen=127.0.0.1:${await freePort()}`]
  const check = (...more) =>
    cluster.command(`node check --data ${join(cluster.folder, 'a')} --set ${dns.at(-1)}`, {}, more)
  const DARK = /dns\.listen is set, but this node is closed.*access\.open_networks/
  await assert.rejects(cluster.start('a', dns), DARK)
  await assert.rejects(cluster.start('a', [...dns, 'access.open_networks=10.0.0.0/8', 'access.open_views=api']), DARK)

  const open = await cluster.start('a', [])
  const whileOpen = await check('--http', new URL(open.url).host)
  assert.deepEqual([whileOpen.code, DARK.test(whileOpen.stderr)], [1, true])
  await cluster.stop(open)
  assert.match((await check()).stderr, DARK)
  await assert.rejects(cluster.start('a', dns), DARK)

  const node = await cluster.start('a', [...dns, 'access.open_networks=127.0.0.1'])
  await apply(cluster, '[access]\nopen_networks = ["127.0.0.1"]\n')
  assert.equal((await check('--http', new URL(node.url).host)).code, 0)
  await cluster.stop(node)
  const withPolicy = await check()
  assert.deepEqual([withPolicy.code, withPolicy.stdout.includes('closed')], [0, false])
  await cluster.start('a', dns)
})
