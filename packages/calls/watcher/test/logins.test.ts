import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { errorOfAnswer, systemClock } from '@rollcall/client'
import { ManualClock } from '@rollcall/testkit'
import { WHOAMI } from '../../calls/test/nodes/support/guarded.ts'
import { Access } from '../../serving/src/logins/access.ts'
import { LoginFiles } from '../../serving/src/logins/files.ts'
import { ServerLogins } from '../../serving/src/logins/server-logins.ts'
import { LoginStore } from '../../serving/src/logins/store.ts'
import { SessionPool } from '../../serving/src/sessions/pool.ts'
import { readWithLogin } from '../src/logins/reading.ts'
import { cleanUpLogins, UNUSED_MS } from '../src/loop/login-cleanup.ts'
import { withAllowedOffer } from '../src/offers/offer.ts'
import { StdioServer } from '../src/probes/stdio.ts'
import { targetOfKeys } from '../src/sources/keys.ts'
import { parseFileService } from '../src/sources/local-server.ts'

const caller = (value) => `\${caller.${value}}`
const read = (service, environment = {}) => {
  const written = {
    name: 'tides',
    callable: true,
    ...(service.command ? {} : { url: 'http://127.0.0.1:1/mcp' }),
    ...service,
  }
  return parseFileService(written, written, { folder: '/', environment, mayStart: true })
}

const folderFor = (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-logins-'))
  t.after(() => rmSync(folder, { recursive: true }))
  return folder
}
const saved = (who, more) => ({
  ...{ format: 1, service: 'tides', server: 'one', caller: who, isShared: false, isOfMember: false },
  ...{ endedAtMs: 0, connectedAtMs: 0, usedAtMs: Date.now(), key: `key of ${who}`, ...more },
})
const callersIn = (folder) =>
  new LoginStore(new LoginFiles(folder), assert.fail)
    .all()
    .map(({ saved }) => saved.caller)
    .sort()

test('what cannot work is refused with the reason', () => {
  const refusals = [
    [{ command: 'tides', shared: true, env: { WHO: caller('id') } }, /all callers use one process/],
    [{ command: 'tides', login: 'each' }, /login needs a url/],
    [{ login: 'each', shared: true }, /cannot each have an account/],
    [{ login: 'each', headers: { 'X-Key': caller('secret') } }, /not both/],
    [{ login: 'shared', headers: { Authorization: 'Bearer fixed' } }, /sends the header Authorization itself/],
    [{ headers: { 'X-User': { 'caller.id': null } } }, /X-User is not a text; put its value in quotes/],
    [{ login: 'every' }, /expected one of each, shared, optional, none/],
    [{ login: 'each', client_secret: 'one' }, /needs a client_id/],
    [{ login: 'each', client_id: 'one', client_secret: `\${SECRET}` }, /SECRET is not set/],
  ]
  for (const [service, reason] of refusals) assert.throws(() => read(service), reason)
})

test('in every spelling and every place, a value of the caller is filled in or refused', () => {
  const spellings = ['$[X]', '$[ X ]', '[[X]]', '[[ X ]]', '[X]', '$X', '$[[ X ]]']
  const texts = ['caller.id', 'caller.secret', 'caller.mail', 'Caller.id', 'caler.id'].flatMap((name) =>
    spellings.map((spelling) => spelling.replaceAll('[', '{').replaceAll(']', '}').replace('X', name)),
  )
  const places = {
    header: (text) => ({ headers: { 'X-User': `{"user":${text}}` } }),
    variable: (text) => ({ command: 'tides', env: { USER: text } }),
    'part of a variable': (text) => ({ command: 'tides', env: { USER: `user ${text}` } }),
    args: (text) => ({ command: 'tides', args: ['--user', text] }),
    ...Object.fromEntries(
      ['url', 'connect', 'check', 'openapi'].map((one) => [one, (text) => ({ [one]: `http://a.test/?key=${text}` })]),
    ),
    login_parameters: (text) => ({ login: 'each', login_parameters: { login_hint: text } }),
  }
  for (const [place, serviceWith] of Object.entries(places))
    for (const text of texts) {
      const isFilled = ['header', 'variable'].includes(place) && [caller('id'), caller('secret')].includes(text)
      if (isFilled) assert.ok(read(serviceWith(text)).forCallers)
      else assert.throws(() => read(serviceWith(text)), /would not be filled in/, `${text} in ${place}`)
    }
})

test('a login of a service that is not callable gets a warning', () => {
  assert.deepEqual(read({ login: 'each', callable: false }).warnings, [
    'login has no effect: the service is not callable',
  ])
})

test("labels ask for people's credentials only where the watcher allows it, and take no call elsewhere", () => {
  const place = { name: 'tides', id: '1', scope: { name: 'shop', createdAtMs: 0 }, origin: () => 'http://127.0.0.1:1' }
  for (const labels of [{ login: 'each' }, { login: 'shared' }, { 'headers.X-Key': caller('secret') }]) {
    const target = { ...targetOfKeys({ callable: 'true', ...labels }, place, {}), team: 'payments' }
    const refused = withAllowedOffer(target, ['*'], ['helpdesk'])
    assert.deepEqual(
      [refused.callable, refused.warnings],
      [undefined, ['callable has no effect: start the watcher with --logins-in shop']],
    )
    assert.ok(withAllowedOffer(target, ['*'], ['shop']).callable.login)
  }
})

test('the sessions of a caller end when its teams change, and those of others go on', () => {
  const target = read({ headers: { 'X-Teams': caller('teams') } })
  const [logins, pool] = [new ServerLogins({ target: () => target }), new SessionPool(new ManualClock())]
  const visit = (who, window, ...teams) => {
    const basis = { caller: who, callerValues: new Access(logins, { caller: who, teams }).callerValues }
    return pool.find(who + window, basis) ?? pool.add(who + window, basis, false, () => new Promise(() => undefined))
  }
  const sessions = ['ann', 'bob', 'bob'].map((who, window) => visit(who, window, 'sales', 'support'))
  visit('ann', 0, 'support', 'sales')
  visit('bob', 1, 'sales')
  assert.deepEqual(
    sessions.map(({ isOpen }) => isOpen),
    [true, false, false],
  )
})

test('a credential is deleted after 30 days without use, and when its person was ended later than it was given', async (t) => {
  const folder = folderFor(t)
  const store = new LoginStore(new LoginFiles(folder), assert.fail)
  await store.add(saved('idle', { usedAtMs: Date.now() - UNUSED_MS - 60_000 }))
  await store.add(saved('rare', { usedAtMs: Date.now() - UNUSED_MS + 3_600_000 }))
  await store.add(saved('ended', { endedAtMs: 5 }))
  await store.add(saved('back', { endedAtMs: 7 }))
  const round = new AbortController()
  const ask = async (_signer, _work, token) => {
    if (token !== 'valid')
      throw errorOfAnswer({
        status: 401,
        registry: '',
        retryAfter: null,
        body: '{"error":"unauthenticated","message":"revoked"}',
      })
    round.abort()
    return { ended: 7, back: 7 }
  }
  await cleanUpLogins(
    store,
    {
      clock: systemClock,
      registry: { ask },
      tunnels: { pools: [] },
      teams: { tokens: ['revoked', 'valid'] },
      emit: assert.fail,
    },
    round.signal,
  )
  assert.deepEqual(callersIn(folder), ['back', 'rare'])
  assert.match(store.causeOfEnd('tides', 'idle'), /30 days/)
})

test('a server that takes the greeting and refuses the list is not read again and again', async (t) => {
  const target = read({ headers: { 'X-Key': caller('secret') } })
  const [store, onReaderChange] = [new LoginStore(new LoginFiles(folderFor(t)), assert.fail), t.mock.fn()]
  const logins = new ServerLogins({ store, target: () => target, onReaderChange })
  await store.add(saved('guest', logins.hashes))
  assert.equal(logins.reader(), undefined, 'only the login of a member is used for reading')
  await store.add(saved('ann', { ...logins.hashes, isOfMember: true }))
  const probe = {
    read: async (_, identity) => {
      for (const status of [200, 401]) await identity.onAnswer(new Response(null, { status }), {}, false)
      return { outcome: 'needs_login', cause: 'needs a login' }
    },
  }
  for (let round = 0; round < 3; round++) await readWithLogin(probe, logins, new AbortController().signal)
  assert.deepEqual([logins.stateOf(logins.reader()), onReaderChange.mock.callCount()], ['refused', 1])
})

test('a key that a local server repeats stays hidden, also if it is replaced during the reading or before the next', async (t) => {
  const target = read({ ...WHOAMI, env: { KEY: caller('secret') } })
  const store = new LoginStore(new LoginFiles(folderFor(t)), assert.fail)
  const logins = new ServerLogins({ store, target: () => target, onReaderChange: () => undefined })
  const enter = (key) => store.add(saved('ann', { ...logins.hashes, isOfMember: true, key }))
  const server = new StdioServer(target.command, { callers: 'each', isSilent: true })
  const described = async (probe) =>
    (await readWithLogin(probe, logins, new AbortController().signal)).tools[0].description
  await enter('planted-first')
  const overtaken = async (signal, identity) => {
    const { env } = identity
    await enter('planted-second')
    return server.read(signal, { env, secrets: identity.secrets })
  }
  assert.equal(await described({ read: overtaken }), 'Uses ….')
  // While a caller has a process, the last reading stands for the next.
  const channel = await server.connect()
  t.after(() => channel.close())
  assert.equal(await described(server), 'Uses ….')
})

test('a renewal that ends after its person has disconnected does not bring the credential back', async (t) => {
  const folder = folderFor(t)
  const store = new LoginStore(new LoginFiles(folder), assert.fail)
  await store.add(saved('ann'))
  const [credential] = store.all()
  await Promise.all([
    store.update(credential, { key: 'second' }),
    store.delete(credential),
    store.update(credential, { key: 'third' }),
  ])
  assert.deepEqual(readdirSync(folder), [])
})

test('a damaged file costs only its own login, and a change that could not be written is written later', async (t) => {
  const folder = join(folderFor(t), 'logins')
  const problems = []
  const store = new LoginStore(new LoginFiles(folder), (problem) => problems.push(problem))
  await store.add(saved('ann'))
  rmSync(folder, { recursive: true })
  writeFileSync(folder, '')
  await store.update(store.all()[0], { key: 'renewed' })
  assert.match(problems.pop(), /cannot update the logins/)
  rmSync(folder)
  await store.settle()
  writeFileSync(join(folder, 'other.json'), '{"format":1,"key":"cut of')
  assert.deepEqual(
    new LoginStore(new LoginFiles(folder), (problem) => problems.push(problem)).all().map(({ saved }) => saved.key),
    ['renewed'],
  )
  assert.match(problems.join(), /other\.json is damaged/)
  assert.doesNotMatch(problems.join(), /cut of/)
})
