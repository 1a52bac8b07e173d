/** Calls as the person who makes them, through real nodes and watchers. */
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { isRouted } from '@rollcall/core'
import { loginFolderOf } from '../../../serving/src/logins/store.ts'
import { startAgent } from './support/agent.ts'
import { company, eventually } from './support/company.ts'
import { accountAt, startGuarded, WHOAMI } from './support/guarded.ts'
import { isRunning } from './support/servers.ts'

const DASHBOARD = 'https://rollcall.example.org/tools'
const world = await company([
  'access.read=token',
  `http.dashboard_url=${DASHBOARD}`,
  'limits.reads_per_address_per_minute=0',
])
const { cluster, a, b, mint, listed, watch } = world
const caller = (value) => `\${caller.${value}}`
/** The owner is of the team of the services, and Sam is not. */
const [owner, sam] = [accountAt(b.url, world.payments), accountAt(b.url, world.support)]
const subjectOf = async (account) => (await account.ask('GET', '/v1/login')).caller.subject
const stranger = async (options = '') => accountAt(b.url, await mint.support(options))

const guarded = async (options) => {
  const server = await startGuarded(options)
  world.atEnd(server.close)
  return server
}
const callsOf = async (name) => (await owner.ask('GET', `/v1/services/payments/${name}`)).calls
const reaches = (name, reason) =>
  eventually(`${name}: ${reason ?? 'callable'}`, async () => {
    const calls = await callsOf(name)
    return calls !== undefined && calls.reason === reason
  })
const answers = (name, account = owner) =>
  eventually(`a watcher of ${name}`, async () => !['unknown', undefined].includes((await account.show(name))?.state))
const folderOf = ({ name }) => loginFolderOf(join(cluster.folder, 'watcher.json'), name)
const filesOf = (watcher) => readdirSync(folderOf(watcher)).map((file) => join(folderOf(watcher), file))
const heldBy = (watcher) =>
  filesOf(watcher)
    .map((path) => readFileSync(path, 'utf8'))
    .join('\n')

/** A service at which the owner has logged in, so that its tools are registered. */
const offered = async (name, more = {}, options = {}) => {
  const server = await guarded(options)
  const service = { name, url: server.url, callable: true, login: 'each', ...more }
  const watcher = await watch([service])
  await reaches(name, 'login_awaited')
  assert.equal((await owner.logIn(name, server, 'olga')).state, 'connected')
  await reaches(name, undefined)
  await eventually('the tools', async () => (await owner.ask('GET', `/v1/tools/definition?id=${name}:whoami`)).callable)
  return { server, service, watcher }
}

test('a server learns who calls only if its owner asks, and an odd name stays text', async () => {
  const [plain, told, common] = [
    await guarded({ isOpen: true }),
    await guarded({ isOpen: true }),
    await guarded({ isOpen: true }),
  ]
  const headers = { 'Mcp-Param-Who': caller('id'), 'X-Name': `"${caller('name')}"`, 'X-Teams': caller('teams') }
  await watch([
    { name: 'plain', url: plain.url, callable: true },
    { name: 'told', url: told.url, callable: true, headers },
    { name: 'common', url: common.url, callable: true, headers, shared: true },
  ])
  for (const name of ['plain', 'told', 'common']) await reaches(name, undefined)
  const odd = await stranger(`--note Zoë",${caller('id')}`)
  const lastOf = ({ seen }) => seen.findLast(({ method }) => method === 'tools/call').headers
  const valuesAt = (server) => ['mcp-param-who', 'x-name', 'x-teams'].map((name) => lastOf(server)[name])
  assert.equal(await odd.call('plain:whoami'), 'anybody')
  assert.doesNotMatch(JSON.stringify(plain.seen), /token:|support|Zo/)
  assert.deepEqual(told.seen[0].headers['mcp-param-who'], 'rollcall-watcher')
  for (const [name, server] of Object.entries({ told, common })) {
    await odd.call(`${name}:whoami`)
    assert.deepEqual(valuesAt(server), [await subjectOf(odd), '"Zo%C3%AB%22%2C%24%7Bcaller.id%7D"', 'support'])
    const editor = world.plainOf(name, owner.token)
    await editor.begin()
    await editor.send({ id: 1, method: 'tools/call', params: { name: 'whoami' } }, { 'mcp-param-who': 'somebody-else' })
    assert.deepEqual(valuesAt(server), [await subjectOf(owner), '"laptop-7"', 'payments'])
  }
  assert.equal(common.sessions.size, 1)
})

test("R15: a call without a login has a link on every surface, and works after the login in the editor's open connection", async () => {
  const { server } = await offered('boards')
  const link = `${DASHBOARD}/connections?service=payments/boards&for=${encodeURIComponent(await subjectOf(sam))}`
  const [model, own] = [await world.editor(sam.token), await world.editorOf('boards', { mode: 'auto' })]
  const atOwn = async () => (await own.use('whoami')).content[0].text
  const command = () => cluster.command('call payments/boards whoami', { ROLLCALL_TOKEN: sam.token })
  assert.deepEqual((await own.client.listTools()).tools.map(({ name }) => name).sort(), ['fail', 'purge', 'whoami'])
  for (const said of [
    await sam.call('boards:whoami'),
    await model.text('boards:whoami'),
    await atOwn(),
    (await command()).stderr,
  ]) {
    assert.match(said, /login_required: .*"desk-2".*has not run/)
    assert.ok(said.includes(`${link} `), said)
  }
  assert.deepEqual(
    server.seen.filter(({ method }) => method === 'tools/call'),
    [],
  )

  const { authorization_url: url } = await sam.begin('boards')
  assert.equal(new URL(url).searchParams.get('redirect_uri'), `${DASHBOARD}/connections/callback`)
  assert.equal((await accountAt(a.url, sam.token).finish(server.agree(url, 'sam'))).state, 'connected')
  const said = [
    await model.text('boards:whoami'),
    await atOwn(),
    (await command()).stdout,
    await owner.call('boards:whoami'),
  ]
  assert.deepEqual(said, ['sam', 'sam', 'sam', 'olga'])
  assert.equal(server.clients.size, 2, 'both people use the one client that has registered itself')
  assert.match(
    (await cluster.command('connections', { ROLLCALL_TOKEN: sam.token })).stdout,
    /payments\/boards +your login +connected/,
  )

  assert.equal((await cluster.command('logout boards', { ROLLCALL_TOKEN: sam.token })).code, 0)
  assert.match(await atOwn(), /^login_required/)
  assert.ok(![...server.sessions.values()].includes('sam'), 'his sessions have ended')
  assert.equal(await owner.call('boards:whoami'), 'olga')
})

describe('each at a service of its own', { concurrency: 4 }, () => {
  test('a service that waits for its first login says so, and an editor that is open then learns its tools', async () => {
    const server = await guarded()
    await watch([{ name: 'first', url: server.url, callable: true, login: 'each' }])
    await reaches('first', 'login_awaited')
    await listed('first')
    assert.ok((await callsOf('first')).remedy.includes(`${DASHBOARD}/connections?service=payments/first `))
    const { client } = await world.editorOf('first')
    let hasHeard = false
    client.setNotificationHandler('notifications/tools/list_changed', () => {
      hasHeard = true
    })
    assert.match(client.getInstructions(), /connections\?service=payments\/first/)
    await sam.logIn('first', server, 'sam')
    assert.equal(await sam.call('first:whoami'), 'sam')
    assert.equal((await callsOf('first')).reason, 'login_awaited', 'the list of another team is not registered')
    await owner.logIn('first', server, 'olga')
    await reaches('first', undefined)
    await eventually('the notification', () => hasHeard)
  })

  test("an answer of the provider counts only for the caller who began, only once, and only with the provider's iss", async () => {
    const { server } = await offered('links')
    const eve = await stranger()
    const begin = async (account, user) => server.agree((await account.begin('links')).authorization_url, user)
    // Eve has forwarded the page of the provider to Sam, whose browser then posts the answer with his token.
    const forwarded = await begin(eve, 'sam')
    await sam.begin('links')
    assert.match((await sam.finish(forwarded)).message, /no login that you have begun/)
    for (const iss of ['https://other.example.org', ''])
      assert.match((await sam.finish({ ...(await begin(sam, 'sam')), iss })).message, /issuer/i)
    assert.match(
      (await sam.finish({ ...(await begin(sam, 'sam')), code: '', error: 'access_denied' })).message,
      /access_denied/,
    )
    for (const account of [eve, sam]) assert.match(await account.call('links:whoami'), /^login_required/)

    const answer = await begin(sam, 'sam')
    assert.equal((await sam.finish(answer)).state, 'connected')
    assert.match((await sam.finish(answer)).message, /used already/)
    assert.equal(await sam.call('links:whoami'), 'sam')
    assert.match(await eve.call('links:whoami'), /^login_required/)
    const stolen = await eve.finish({ ...(await begin(eve, 'eve')), code: answer.code })
    assert.match(stolen.message, /invalid_grant/)
    assert.ok(!stolen.message.includes(answer.code))

    server.authorizationEndpoint = 'ftp://127.0.0.1/login'
    assert.match((await eve.begin('links')).message, /no http or https page/)
  })

  test('many calls at once renew a login once, and it survives a restart of the watcher in a private file', async () => {
    const { server, service, watcher } = await offered('renewed')
    await sam.logIn('renewed', server, 'sam')
    await sam.call('renewed:whoami')
    server.expireTokens()
    const before = server.refreshes
    assert.deepEqual(
      await Promise.all(Array.from({ length: 20 }, () => sam.call('renewed:whoami'))),
      Array(20).fill('sam'),
    )
    assert.deepEqual([server.refreshes - before, server.reuses], [1, 0])
    for (const path of filesOf(watcher)) assert.equal(statSync(path).mode & 0o777, 0o600)

    await watcher.stop()
    writeFileSync(`${filesOf(watcher)[0]}.part`, '{"format":1,"gra')
    server.expireTokens()
    const next = await watch([service], { name: watcher.name })
    await eventually('the call', async () => (await sam.call('renewed:whoami')) === 'sam')
    assert.deepEqual([server.reuses, filesOf(next).length], [0, 2])
  })

  test('a watcher warns if its key was moved without its logins, and if a copy of its folder runs', async () => {
    const { service, watcher } = await offered('moved')
    const from = (folder, withLogins) => {
      const key = join(cluster.folder, folder, 'watcher.json')
      cpSync(join(cluster.folder, 'watcher.json'), key)
      if (withLogins) cpSync(folderOf(watcher), loginFolderOf(key, watcher.name), { recursive: true })
      return watch([service], { name: watcher.name, key })
    }
    const copy = await from('copy', true)
    await eventually('the warning', () => watcher.problems.some((one) => /has a copy of .*refresh token/.test(one)))
    await Promise.all([watcher.stop(), copy.stop()])
    const moved = await from('moved', false)
    await eventually('the warning', () =>
      moved.problems.some((one) => /no logins in .*moved.watcher\.json\.logins/.test(one)),
    )
    assert.doesNotMatch([...watcher.problems, ...copy.problems].join(), /no logins in/)
  })

  test("one person's expired login is no outage, and a provider that is down loses none", async () => {
    const { server, service, watcher } = await offered('expiring')
    await sam.logIn('expiring', server, 'sam')
    server.endGrantsOf('olga')
    const refusal = await owner.call('expiring:whoami')
    assert.match(refusal, /^login_required: .*has expired.*invalid_grant/)
    assert.doesNotMatch(refusal, /planted/)
    await watcher.stop()
    await watch([service], { name: watcher.name })
    await eventually('the call', async () => (await sam.call('expiring:whoami')) === 'sam')
    await reaches('expiring', undefined)
    await listed('expiring')

    server.expireTokens()
    server.isProviderDown = true
    assert.match(await sam.call('expiring:whoami'), /^agent_offline: .*cannot be renewed now/)
    server.isProviderDown = false
    assert.equal(await sam.call('expiring:whoami'), 'sam')
  })

  test('a login outlasts a wrong secret of the client, and a refusal that may be the fault of the server', async () => {
    const client = { client_id: 'known', client_secret: 'secret-of-the-client' }
    const { server } = await offered('lasting', client)
    server.expireTokens()
    server.clients.set('known', { secret: 'rotated' })
    assert.match(await owner.call('lasting:whoami'), /^login_required: .*invalid_client/)
    server.clients.set('known', { secret: client.client_secret })
    assert.equal(await owner.call('lasting:whoami'), 'olga')

    server.givesNoRefreshToken = true
    await sam.logIn('lasting', server, 'sam')
    server.refusedMethod = 'tools/call'
    assert.match(await sam.call('lasting:whoami'), /^login_required: .*may have run in part/)
    server.refusedMethod = undefined
    assert.equal(await sam.call('lasting:whoami'), 'sam')
  })

  test('a server that wants more rights gets them with the next login, and its errors show no token', async () => {
    const { server } = await offered('rights')
    assert.match(await owner.call('rights:purge'), /^login_required: .*more rights/)
    await owner.logIn('rights', server, 'olga')
    assert.equal(await owner.call('rights:purge'), 'olga')
    assert.equal(server.seen.findLast(({ method }) => method === 'tools/call').scope, 'read purge')
    const own = world.plainOf('rights', owner.token)
    await own.begin()
    for (const said of [await owner.call('rights:fail'), await own.call('fail')])
      assert.match(said, /has refused Bearer …/)
  })

  test('a member of the team logs in once for everybody, with a registered client', async () => {
    const server = await guarded({ registers: false })
    const service = { name: 'team-wide', url: server.url, callable: true, login: 'shared' }
    const watcher = await watch([service])
    await reaches('team-wide', 'login_awaited')
    assert.match((await owner.begin('team-wide')).message, /must register one .*, and set client_id/)
    watcher.want([{ ...service, client_id: 'known', client_secret: 'secret-of-the-client' }])
    assert.match(await sam.call('team-wide:whoami'), /^login_required: .*A member of its team can open/)
    assert.equal((await sam.show('team-wide')).may_connect, false)
    assert.equal((await sam.begin('team-wide')).error, 'forbidden')
    await owner.logIn('team-wide', server, 'robot')
    await reaches('team-wide', undefined)
    assert.equal(await sam.call('team-wide:whoami'), 'robot')
    assert.equal((await sam.show('team-wide')).connected_by, 'laptop-7')
    assert.equal((await sam.end('team-wide')).error, 'forbidden')
    server.endGrantsOf('robot')
    assert.match(await sam.call('team-wide:whoami'), /^login_required/)
    await reaches('team-wide', 'login_awaited')
  })

  test('a key goes into a header, and only to the address for which it was given', async () => {
    const [server, other] = [await guarded(), await guarded()]
    for (const { keys } of [server, other]) keys.set('key-of-olga', 'olga').set('key-of-sam', 'sam')
    const service = {
      name: 'keyed',
      url: server.url,
      callable: true,
      headers: { 'X-Key': caller('secret') },
      login_hint: 'See your profile.',
    }
    const watcher = await watch([service])
    await reaches('keyed', 'login_awaited')
    const { hint, host, watcher: name } = await sam.show('keyed')
    assert.deepEqual([hint, host, name], ['See your profile.', new URL(server.url).host, watcher.name])
    await owner.begin('keyed', { key: 'key-of-olga' })
    await reaches('keyed', undefined)
    const told = async () =>
      (await cluster.command(`info keyed --registry ${b.url}`, { ROLLCALL_TOKEN: sam.token })).stdout
    assert.match(
      await told(),
      /^for you +You can use it after you connect your own key. Run `rollcall login payments\/keyed`/m,
    )
    assert.match((await sam.begin('keyed', { key: 'one\r\nX-Other: two' })).message, /invalid key/)
    assert.match((await sam.begin('keyed', { key: sam.token })).message, /token of rollcall/)
    server.keys.set('withdrawn', 'sam')
    await sam.begin('keyed', { key: 'withdrawn' })
    server.keys.delete('withdrawn')
    assert.match(await sam.call('keyed:whoami'), /^login_required: .*refused your key/)
    assert.equal((await sam.show('keyed')).state, 'refused')
    await sam.begin('keyed', { key: ' key-of-sam\n' })
    assert.deepEqual([await sam.call('keyed:whoami'), await owner.call('keyed:whoami')], ['sam', 'olga'])
    assert.match(await told(), /^for you +You can use it with your own key\.$/m)

    watcher.want([{ ...service, url: other.url }])
    assert.match(await sam.call('keyed:whoami'), /^login_required: .*another address/)
    assert.equal((await sam.show('keyed')).state, 'outdated')
    await eventually('the new address', async () => (await sam.show('keyed')).host === new URL(other.url).host)
    assert.deepEqual(other.seen, [])
  })

  test('a local server gets the key and the values of each caller in its own process, and a revoked token ends them', async () => {
    const env = {
      NEEDS_KEY: '1',
      KEY: caller('secret'),
      WHO: caller('id'),
      NAME: caller('name'),
      TEAMS: caller('teams'),
    }
    const watcher = await watch([{ name: 'local', ...WHOAMI, env, callable: true }])
    await reaches('local', 'login_awaited')
    await listed('local')
    const tess = await stranger('--note $(reboot);ü')
    await owner.begin('local', { key: 'olga-0123456789' })
    await reaches('local', undefined)
    assert.equal((await owner.ask('GET', '/v1/tools/definition?id=local:whoami')).tool.description, 'Uses ….')
    await tess.begin('local', { key: 'first-0123456789' })
    const { pid: first } = JSON.parse(await tess.call('local:whoami'))
    await tess.begin('local', { key: 'tess-0123456789' })
    const { pid, ...told } = JSON.parse(await tess.call('local:whoami'))
    assert.notEqual(pid, first)
    assert.deepEqual(told, {
      key: 'tess-',
      who: await subjectOf(tess),
      name: '$(reboot);ü',
      teams: 'support',
      args: [],
    })

    await owner.begin('local', { key: 'expired-0123456789' })
    assert.match(await owner.call('local:whoami'), /^login_required: .*exited with code 1 .*your key is wrong/)
    assert.equal(JSON.parse(await tess.call('local:whoami')).pid, pid)

    assert.equal((await cluster.command(`token revoke ${(await subjectOf(tess)).slice(6)}`)).code, 0)
    await eventually('the end of her key', () => !isRunning(pid) && filesOf(watcher).length === 1)
    assert.doesNotMatch(heldBy(watcher), /tess-/)
    await watcher.stop()
    await watch([{ name: 'local', ...WHOAMI, env, callable: true }], {
      name: watcher.name,
    })
    await eventually('the reading with the expired key', async () => (await owner.show('local'))?.state === 'refused')
    await listed('local')
    await reaches('local', undefined)
  })

  test('R15a: with two watchers, calls find the one that has the login, and never use one that was replaced while its watcher was away', async () => {
    const { server, service, watcher: first } = await offered('twice')
    const people = [await stranger(), await stranger(), await stranger(), await stranger()]
    for (const [at, person] of people.entries()) await person.logIn('twice', server, `person-${at}`)
    const second = await watch([service])
    const { catalog } = b.registry
    const { id: instance } = await eventually('the replica', () =>
      catalog
        .entities(catalog.find('twice').value.id)
        .filter(isRouted)
        .find(({ record }) => record.profile.observedBy === second.name),
    )
    await eventually(
      'a login at the replica',
      async () => !(await sam.logIn('twice', server, 'sam', { instance })).error,
    )
    assert.equal(await sam.call('twice:whoami'), 'sam', 'although that watcher has registered no tools')
    for (const [at, person] of people.entries()) assert.equal(await person.call('twice:whoami'), `person-${at}`)

    await people[1].logIn('twice', server, 'moved', { instance })
    assert.equal(await people[1].call('twice:whoami'), 'moved')
    assert.equal(filesOf(first).length, 4, 'the owner and three people are left')

    await first.stop()
    const [person] = people
    const lost = new RegExp(`^login_required: .*one at ${first.name} cannot be reached`)
    await eventually('the refusal', async () => lost.test(await person.call('twice:whoami')))
    assert.equal(filesOf(second).length, 2, 'no token was copied')
    assert.equal((await person.logIn('twice', server, 'test-account')).watcher, second.name)
    assert.equal(await person.call('twice:whoami'), 'test-account')
    assert.deepEqual((await people[2].end('twice')).unreachable, [first.name])

    // The first watcher returns with two logins that their people have given up.
    await second.stop()
    await watch([service], { name: first.name })
    await eventually('the first watcher', async () => (await people[3].call('twice:whoami')) === 'person-3')
    for (const one of [person, people[2], accountAt(a.url, person.token)]) {
      assert.match(await one.call('twice:whoami'), /^login_required: .*at a watcher that answers/)
      assert.equal((await one.show('twice')).state, 'none')
    }
    await person.logIn('twice', server, 'third-account')
    assert.equal(await person.call('twice:whoami'), 'third-account')
  })

  test('rules hold for connecting and for what an editor is shown before it, and a caller who may not read can connect', async () => {
    const { server } = await offered('ruled')
    const rule = async (line) =>
      assert.equal((await cluster.command(`service ${line}`, { ROLLCALL_TOKEN: owner.token })).code, 0)
    const narrow = await stranger('--scope call')
    await rule('allow payments/ruled:whoami support')
    const { client } = await world.editorOf('ruled', { token: narrow.token })
    assert.deepEqual(
      (await client.listTools()).tools.map(({ name }) => name),
      ['whoami'],
    )
    await narrow.logIn('payments/ruled', server, 'nina')
    assert.equal((await client.callTool({ name: 'whoami' })).content[0].text, 'nina')

    await rule('disable payments/ruled')
    assert.match((await sam.begin('ruled')).message, /disabled/)
    assert.ok(!(await sam.list()).some(({ service }) => service === 'payments/ruled'))
    assert.equal((await narrow.end('payments/ruled')).state, 'none')
    const [hidden, absent] = [await narrow.begin('payments/ruled'), await narrow.begin('payments/other')]
    assert.equal(hidden.message.replace('ruled', 'other'), absent.message)
  })

  test('a watcher that cannot write connects nobody, and says so', async () => {
    const server = await guarded()
    const watcher = await watch([{ name: 'unsaved', url: server.url, callable: true, login: 'each' }])
    await answers('unsaved')
    mkdirSync(join(folderOf(watcher), '..'), { recursive: true })
    writeFileSync(folderOf(watcher), '')
    assert.match((await sam.logIn('unsaved', server, 'sam')).message, /cannot write to the folder of its key \(E/)
    assert.equal((await sam.show('unsaved')).state, 'none')
    rmSync(folderOf(watcher))
    assert.equal((await sam.logIn('unsaved', server, 'sam')).state, 'connected')
  })

  test('an agent gets the key of the person who gives it a task', async () => {
    const agent = await startAgent()
    world.atEnd(agent.close)
    await watch([{ name: 'translator', url: agent.url, callable: true, headers: { 'X-Key': caller('secret') } }])
    await reaches('translator', undefined)
    const { client, use } = await world.editorOf('translator')
    const [{ name }] = (await client.listTools()).tools
    assert.match((await use(name, { message: 'hello' })).content[0].text, /^login_required/)
    assert.deepEqual(agent.ran, [])
    await sam.begin('translator', { key: 'key-of-sam' })
    await use(name, { message: 'hello' })
    assert.deepEqual([agent.ran.length, agent.headers.at(-1)['x-key']], [1, 'key-of-sam'])
  })
})

test('a person connects, calls and disconnects at an edge node', async () => {
  const { server } = await offered('far', { headers: { 'X-Name': caller('name') } })
  const edge = await cluster.start('edge', ['node.mode=edge', 'access.read=token'])
  const far = accountAt(edge.url, sam.token)
  await answers('far', far)
  assert.ok((await far.call('far:whoami')).includes(DASHBOARD))
  await far.logIn('far', server, 'sam')
  assert.equal(await far.call('far:whoami'), 'sam')
  assert.equal(server.seen.findLast(({ method }) => method === 'tools/call').headers['x-name'], 'desk-2')
  assert.equal((await far.end('far')).state, 'none')
  await cluster.stop(edge)
})
