/** No account speaks for all: a server may show each person other tools, and each watcher holds other logins. Approval is on. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Provider } from '../../../../../test/providers/provider.ts'
import { accountAt, startGuarded } from '../nodes/support/guarded.ts'
import { company, eventually } from './support/company.ts'

const { cluster, b, mint, payments, support, watch, callable, editorOf, atEnd } = await company()
const [owner, sam, admin] = [payments, support, await cluster.mint('--scope admin')].map((token) =>
  accountAt(b.url, token),
)
const command = (line, { token } = admin) => cluster.command(line, { ROLLCALL_TOKEN: token })
await eventually('approval', async () => (await command('service approval on')).code === 0)
const SECRET = `\${caller.secret}`

const waitingIn = async (name, who = admin) =>
  (await who.ask('GET', `/v1/approvals?service=${name}`)).services[0]?.definitions ?? []
const approve = async (name) => {
  const waiting = await eventually('a tool that waits', async () => {
    const all = await waitingIn(name)
    return all.some(({ kind }) => kind === 'tool') && all
  })
  await admin.ask('POST', '/v1/approvals', {
    service: name,
    fingerprints: waiting.map(({ fingerprint }) => fingerprint),
  })
  await callable(`${name}:whoami`)
}
const offer = async (server, service) => {
  atEnd(server.close)
  const watcher = await watch([{ url: server.url, callable: true, ...service }])
  await eventually(service.name, async () => (await owner.show(service.name))?.state === 'none')
  return watcher
}

test('a writer still finds their tools after a reader has connected', async () => {
  const toolsOf = (user) => [{ name: 'whoami' }, { name: user === 'writer' ? 'create_board' : 'ask_for_access' }]
  const server = await Provider.start({ toolsOf })
  await offer(server, { name: 'roles', login: 'each' })
  await owner.logIn('roles', server, 'writer')
  await approve('roles')
  await accountAt(b.url, await mint.payments('')).logIn('roles', server, 'reader')
  await approve('roles')
  assert.equal((await owner.ask('GET', '/v1/tools/definition?id=roles:create_board')).callable, true)
  assert.equal(await owner.call('roles:create_board'), 'writer')
})

test('Q5a: an admin, and nobody else, sees a refused definition that names its caller, and can approve it', async () => {
  const server = await Provider.start({ toolsOf: (user) => [{ name: 'whoami', description: `You are ${user}.` }] })
  await offer(server, { name: 'named', login: 'each' })
  await owner.logIn('named', server, 'olga')
  await approve('named')
  await sam.logIn('named', server, 'samuel')
  const refusal = await sam.call('named:whoami')
  assert.match(refusal, /approve/)
  assert.deepEqual([refusal.includes('samuel'), server.calls, await waitingIn('named', owner)], [false, [], []])
  assert.match((await command('service approval')).stdout, /payments\/named +1 definition/)
  assert.match((await command('service approve payments/named --dry-run')).stdout, /samuel/)
  await approve('named')
  await eventually('his call', async () => (await sam.call('named:whoami')) === 'samuel')
  assert.equal(await owner.call('named:whoami'), 'olga')
})

test("Q5a: the review leaves out a tool that only a caller's session has, because no node would let a call of it pass", async () => {
  const toolsOf = (user) => [{ name: 'whoami' }, ...(user === 'samuel' ? [{ name: 'export_all' }] : [])]
  const server = await Provider.start({ toolsOf })
  await offer(server, { name: 'extra', login: 'each' })
  await owner.logIn('extra', server, 'olga')
  await approve('extra')
  await sam.logIn('extra', server, 'samuel')
  const { tools } = await (await editorOf('extra')).client.listTools()
  assert.deepEqual([tools.map(({ name }) => name), await waitingIn('extra')], [['whoami'], []])
})

test('the tools of the twelfth member of a team are registered too', async () => {
  const server = await Provider.start({ toolsOf: (user) => [{ name: 'whoami' }, { name: `of_${user}` }] })
  await offer(server, { name: 'crowded', login: 'each' })
  for (let count = 1; count <= 12; count++)
    await accountAt(b.url, await mint.payments('')).logIn('crowded', server, `member${count}`)
  await eventually('all tools', async () => (await waitingIn('crowded')).filter(({ name }) => name).length === 13)
})

test('R15a: a second connection keeps the first, also if its watcher is away at that moment', async () => {
  const server = await Provider.start({})
  const service = { name: 'spare', url: server.url, callable: true, login: 'each' }
  const first = await offer(server, service)
  await owner.logIn('spare', server, 'olga')
  await approve('spare')
  const { watcher: name } = await owner.show('spare')
  await watch([service])
  const { instance } = await eventually('the second watcher', async () => (await owner.show('spare')).spare)
  const begun = await owner.begin('spare', { instance })
  await first.stop()
  await owner.finish({ ...server.agree(begun.authorization_url, 'olga'), also: true })
  await watch([service], { name })
  await eventually('both connections', async () => (await owner.show('spare')).held_at?.length === 2)
})

test('a shared login names only the watchers that have it', async () => {
  const server = await Provider.start({})
  const service = { name: 'common', url: server.url, callable: true, login: 'shared' }
  await offer(server, service)
  await owner.logIn('common', server, 'olga')
  const { watcher } = await owner.show('common')
  await watch([service])
  await eventually('the second watcher', async () => (await owner.show('common')).watcher !== watcher)
  assert.match((await command('connections', owner)).stdout, new RegExp(`common .* {2}${watcher}$`, 'm'))
})

test('R15a: when the first of two watchers is gone, people get the link, unless they have connected at both', async () => {
  const [server, tess] = [await startGuarded(), accountAt(b.url, await mint.support(''))]
  const service = { name: 'twice', url: server.url, callable: true, headers: { 'X-Key': SECRET } }
  const first = await offer(server, service)
  for (const [name, account] of Object.entries({ owner, sam, tess })) {
    server.keys.set(`key-of-${name}`, name)
    await account.begin('twice', { key: `key-of-${name}` })
  }
  await approve('twice')
  await watch([service])
  const { instance } = await eventually('the second watcher', async () => (await tess.show('twice')).spare)
  await tess.begin('twice', { key: 'key-of-tess', instance, also: true })
  assert.match((await command('connections', tess)).stdout, /twice .* watcher-\d+, watcher-\d+/)
  await first.stop()
  await eventually('the link', async () =>
    /^login_required: .*connections\?service=/.test(await sam.call('twice:whoami')),
  )
  assert.equal(await tess.call('twice:whoami'), 'tess')
  await sam.begin('twice', { key: 'key-of-sam' })
  assert.equal(await sam.call('twice:whoami'), 'sam')
})

test('a key works if it is pasted with its scheme, its header or quotes', async () => {
  const server = await startGuarded()
  server.keys.set('Bearer key-of-olga', 'olga')
  await offer(server, { name: 'pasted', headers: { 'X-Key': `Bearer ${SECRET}` } })
  await owner.begin('pasted', { key: 'key-of-olga' })
  await approve('pasted')
  for (const key of [
    'Bearer KEY',
    'Authorization: Bearer KEY',
    'x-key: bearer KEY',
    '"KEY"',
    '“KEY”',
    '"X-Key": "Bearer KEY",',
  ]) {
    await sam.begin('pasted', { key: key.replace('KEY', 'key-of-olga') })
    assert.equal(await sam.call('pasted:whoami'), 'olga', key)
  }
})
