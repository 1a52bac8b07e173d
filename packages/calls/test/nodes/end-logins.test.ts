/** What the commands say about a person's login: whether they use it, and whether an admin has ended the right one. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { AUDIENCE, MockIssuer } from '../../../cli/test/mock-issuer.ts'
import { company, eventually } from './support/company.ts'

const issuer = await MockIssuer.start()
after(issuer.close)
const { cluster, a, b, listed, server, watch } = await company([
  'access.read=token',
  'access.dashboard_client_id=rollcall',
  `access.issuers=${JSON.stringify([{ issuer: issuer.url, audiences: [AUDIENCE] }])}`,
  `access.grants=${JSON.stringify([{ claims: { groups: 'staff' }, scopes: ['search', 'call'] }])}`,
])
const admin = await cluster.mint('--scope admin')
await watch([{ name: 'ledger', url: (await server()).url, callable: true }])
await listed('ledger')
await eventually('the login', async () => (await cluster.command('login --device')).code === 0)

test('a command says so if it uses the cluster key instead of the saved login', async () => {
  const withKey = { ROLLCALL_MESH_CLUSTER_KEY_FILE: join(cluster.folder, 'cluster.key') }
  assert.match((await cluster.command('audit log', withKey)).stderr, /using the cluster key/)
  const withLogin = await cluster.command('audit log')
  assert.equal(withLogin.code, 0)
  assert.doesNotMatch(withLogin.stderr, /using the cluster key/)
})

test('a command that asks all nodes names each URL once, and says that a login must cover them', async () => {
  const c = await cluster.start('c', ['access.read=token'])
  for (const line of ['search ledger --all-nodes', 'audit verify --all-nodes']) {
    await eventually(`the advice of ${line}`, async () => {
      const { stdout, stderr } = await cluster.command(line)
      const [, options] = /pass (.*), first to `rollcall login`/.exec(stdout + stderr) ?? assert.fail(stdout + stderr)
      assert.deepEqual(options.match(/http\S+/g).sort(), [a.url, b.url, c.url].sort())
      return true
    })
  }
})

test('a user name in place of the subject gets a warning, and the subject that whoami shows ends the login', async () => {
  const call = () => cluster.command('call ledger echo -d {"text":"hi"}')
  const revoke = (subject) => cluster.command(`token revoke ${subject}`, { ROLLCALL_ADMIN_TOKEN: admin })
  await eventually('a call', async () => (await call()).stdout === 'hi')
  const wrong = await revoke(`${issuer.url}#ada`)
  assert.equal(wrong.code, 0)
  assert.match(wrong.stderr, /warning: found no call of this person, .* check .* not their user name/)
  assert.equal((await call()).stdout, 'hi')

  const subject = /^subject +(.*)/m.exec((await cluster.command('whoami')).stdout)?.[1]
  assert.equal(subject, `${issuer.url}#1815`)
  const { stderr } = await revoke(subject)
  assert.match(stderr, /they called a tool at \d{4}-.*, under the name "ada"/)
  assert.doesNotMatch(stderr, /found no call/)
  assert.match((await call()).stderr, /an admin has ended this login/)
})
