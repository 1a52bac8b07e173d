/** What the commands say about a person's login: whether they use it, and whether an admin has ended the right one. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { operatorOf } from '../../../../../test/access/policy-support.ts'
import { AUDIENCE, MockIssuer } from '../../../../command/connection/test/mock-issuer.ts'
import { company, eventually } from './support/company.ts'

const issuer = await MockIssuer.start()
after(issuer.close)
const { cluster, a, b, listed, server, watch, plainOf } = await company([
  'access.read=token',
  'access.dashboard_client_id=rollcall',
  `access.issuers=${JSON.stringify([{ issuer: issuer.url, audiences: [AUDIENCE] }])}`,
  `access.grants=${JSON.stringify([{ claims: { groups: 'staff' }, scopes: ['search', 'call'] }])}`,
])
const admin = await cluster.mint('--scope admin')
const workshop = await server()
await watch([{ name: 'ledger', url: workshop.url, callable: true }])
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

const { applied, done } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const policyWith = (scopes) =>
  `[access]\ndashboard_client_id = "rollcall"\n[[access.issuers]]\nissuer = "${issuer.url}"\naudiences = ["${AUDIENCE}"]\n` +
  `[[access.grants]]\nclaims = { groups = "staff" }\nscopes = ${JSON.stringify(scopes)}\n`

test('P8: a policy that takes the scope call from a login ends its running call, and its session serves no further one', async () => {
  const post = async (path, form) =>
    (await fetch(issuer.url + path, { method: 'POST', body: new URLSearchParams(form) })).json()
  const begun = await post('/device', { code_challenge: hash('sha256', '', 'base64url') })
  const session = plainOf('ledger', (await post('/token', begun)).access_token)
  await eventually('a session', async () => (await session.begin()).status === 200)
  const running = session.ask('tools/call', { name: 'wait', arguments: {}, _meta: { progressToken: 1 } })
  await eventually('the call', () => workshop.waiting.size === 1)
  await applied(policyWith(['search']))
  assert.match((await running).error.message, /may have run/)
  assert.equal((await session.send({ id: 2, method: 'tools/list' })).status, 403)
  await applied(policyWith(['search', 'call']))
})

const call = () => cluster.command('call ledger echo -d {"text":"hi"}')
const revoke = (who) => cluster.command(`token revoke ${issuer.url}#${who}`, { ROLLCALL_ADMIN_TOKEN: admin })

test('a name that no log has ends no known login', async () => {
  await eventually('a call', async () => (await call()).stdout === 'hi')
  const { code, stdout } = await revoke('adda')
  assert.equal(code, 3)
  assert.match(stdout, /^no known login was ended/)
  const { revoked, matched } = JSON.parse((await revoke('adda --json')).stdout)
  assert.deepEqual([revoked, matched, (await call()).stdout], [true, false, 'hi'])
})

test('a user name from the log of calls ends the login, and the subject that whoami shows is known too', async () => {
  assert.equal(/^subject +(.*)/m.exec((await cluster.command('whoami')).stdout)?.[1], `${issuer.url}#1815`)
  assert.equal((await revoke('Ada')).stdout, `the existing logins of ${issuer.url}#1815 ("ada") are refused`)
  assert.match((await call()).stderr, /an admin has ended this login/)
  assert.equal(JSON.parse((await revoke('1815 --json')).stdout).matched, true)
})

test('a name from the audit log counts only if it is that of one person of this issuer, and no subject', async () => {
  const people = { '#1': 'bob', '/other#2': 'bob', '#3': 'ada', '#4': '1815' }
  for (const [end, note] of Object.entries(people)) {
    const drafts = [{ team: 'payments', service: 'old', kind: 'disable', isOfAdmin: true, item: end, isOn: true }]
    const plan = { drafts, deeds: [{ action: 'disable', subject: 'payments/old' }] }
    await a.registry.rules.change(() => ({ ok: true, value: plan }), {
      caller: { subject: issuer.url + end, note },
      address: '',
    })
  }
  const endedBy = async (who) =>
    JSON.parse((await revoke(`${who} --json`)).stdout).ended.map((one) => one.slice(issuer.url.length))
  assert.deepEqual(await endedBy('bob'), ['#bob', '#1'])
  assert.deepEqual(await endedBy('1815'), ['#1815'])
  assert.deepEqual(await endedBy('ada'), ['#ada'])
  assert.match((await revoke('ada')).stdout, /^no known login was ended: 2 people .*\n.*#1815.*\n.*#3/)
})

test("Q7: the object id that Entra shows to admins ends a person's login", async () => {
  issuer.claims = { sub: 'of-this-application', oid: 'object-7', tid: 'tenant', ver: '2.0' }
  await cluster.command('login --device')
  assert.equal((await call()).stdout, 'hi')
  await revoke('object-7')
  assert.match((await call()).stderr, /an admin has ended this login/)
})

test('ending the logins of a person fails while an instance that they registered gets requests', async () => {
  issuer.claims = { sub: 'leaver' }
  await applied(policyWith(['search', 'register']))
  await cluster.command('login --device')
  const key = join(cluster.folder, 'own.json')
  const registered = await cluster.command(`register --key ${key} --name own --url http://own.test`)
  assert.equal(registered.code, 0, registered.stderr)
  const { code, stderr } = await revoke('leaver')
  assert.equal(code, 1)
  assert.match(
    stderr,
    /^rollcall: instances_left: ended .* 1 instance registered with it can still get requests \(own\)/m,
  )
  assert.equal((await revoke('leaver --keep-instances')).code, 0)
  await done(/`rollcall (remove .*?)`/.exec(stderr)[1])
  assert.equal((await revoke('leaver')).code, 0)
})
