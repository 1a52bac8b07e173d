/** What a watcher that runs as a process does with the secrets that it holds, and with its output. */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { company, eventually } from '../../packages/calls/test/nodes/support/company.ts'
import { accountAt, WHOAMI } from '../../packages/calls/test/nodes/support/guarded.ts'
import { BY_HAND } from '../../packages/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../packages/cli/test/command.ts'

const { cluster, a, b, payments, support, callable, byHand } = await company(['limits.reads_per_address_per_minute=0'])
const [owner, sam] = [accountAt(b.url, payments), accountAt(b.url, support)]
const doctor = async (name, token = payments) =>
  (await cluster.command(`doctor payments/${name}`, { ROLLCALL_TOKEN: token })).stderr
const keyed = (name) => ({ name, ...WHOAMI, env: { KEY: `\${caller.secret}` } })

const start = (desk, services, { env, words = [], defaults } = {}) => {
  writeFileSync(desk.path('team.token'), payments, { mode: 0o600 })
  writeFileSync(desk.path('services.json'), JSON.stringify({ defaults: { callable: true, ...defaults }, services }))
  const run = ['run', '--start', '--file', desk.path('services.json'), '--key', desk.path('key'), '--registry', a.url]
  return desk.start([...run, ...words], { ROLLCALL_TOKEN_FILE: desk.path('team.token'), ...env })
}

test('R16: with inherit_env: false a server gets only its own secrets, and without it the watcher and doctor name the others', () =>
  atBuiltDesk(async (desk) => {
    const telling = { ...BY_HAND, env: { TELLS_ENV: 'yes', OWN: `\${NOTES_TOKEN}` } }
    const services = [
      { name: 'ledger', url: (await byHand()).url, headers: { Authorization: `Bearer \${LEDGER_TOKEN}` } },
      { name: 'closed', ...telling },
      { name: 'open', ...telling, inherit_env: true },
    ]
    const env = { LEDGER_TOKEN: 'of-the-ledger-1', NOTES_TOKEN: 'of-the-notes-2', no_proxy: '127.0.0.1' }
    const watcher = start(desk, services, { env, defaults: { inherit_env: false } })
    for (const { name } of services) await callable(`${name}:about`)
    const { LEDGER_TOKEN, OWN, PATH, no_proxy } = JSON.parse(await sam.call('closed:env'))
    assert.deepEqual([LEDGER_TOKEN, OWN, PATH, no_proxy], [undefined, env.NOTES_TOKEN, process.env.PATH, env.no_proxy])
    assert.match(await sam.call('open:env'), /of-the-ledger-1/)
    for (const told of [watcher.stderr, await doctor('open'), await doctor('ledger')]) {
      assert.match(told, /server open inherits LEDGER_TOKEN of ledger from its watcher/)
      assert.doesNotMatch(told, /server closed|of-the-ledger/)
    }
    assert.doesNotMatch((await doctor('open', support)) + (await doctor('closed')), /LEDGER_TOKEN/)
  }))

test('doctor tells a service of its own exposed secrets, and not of those of a third service', () =>
  atBuiltDesk(async (desk) => {
    const { url } = await byHand()
    const services = [
      { name: 'mail', url, headers: { Authorization: `Bearer \${MAIL_TOKEN}` } },
      { name: 'wiki', url, headers: { Authorization: `Bearer \${WIKI_TOKEN}` } },
      { name: 'shell', ...BY_HAND },
    ]
    start(desk, services, { env: { MAIL_TOKEN: 'of-the-mail-1', WIKI_TOKEN: 'of-the-wiki-2' } })
    for (const { name } of services) await callable(`${name}:about`)
    assert.match(await doctor('shell'), /inherits MAIL_TOKEN of mail, WIKI_TOKEN of wiki from/)
    assert.match(await doctor('mail'), /inherits MAIL_TOKEN of mail from/)
  }))

test("the watcher and doctor warn of a server whose arguments cover the token's file or the saved logins", () =>
  atBuiltDesk(async (desk) => {
    mkdirSync(desk.path('team'))
    symlinkSync(desk.home, desk.path('team', 'up'))
    const folders = { dot: '.', home: '~', linked: '--root=team/up', narrow: 'team' }
    const services = Object.entries(folders).map(([name, folder]) => ({
      name,
      ...BY_HAND,
      args: [...BY_HAND.args, folder],
      cwd: desk.home,
    }))
    const watcher = start(desk, [...services, keyed('tickets')])
    await callable('dot:about')
    const warned = [...watcher.stderr.matchAll(/server (\w+) is given .* read (.*) at /g)].map(
      ([, name, what]) => `${name}: ${what}`,
    )
    assert.deepEqual(
      warned,
      ['dot', 'home', 'linked'].flatMap((name) => [
        `${name}: the token's file`,
        `${name}: the saved logins`,
        `${name}: the watcher's key`,
      ]),
    )
    assert.match(await doctor('dot'), /the token's file.*the saved logins/s)
  }))

test('a key converts the saved logins, and a wrong or missing one changes nothing', () =>
  atBuiltDesk(async (desk) => {
    const saved = () =>
      readdirSync(desk.path('key.logins'), { recursive: true })
        .filter((file) => file.endsWith('.json'))
        .map((file) => readFileSync(desk.path('key.logins', file), 'utf8'))
    const withKey = (key) => {
      if (key !== undefined) writeFileSync(desk.path('logins.key'), key)
      return start(desk, [keyed('vault')], {
        words: key === undefined ? [] : ['--logins-key', desk.path('logins.key')],
      })
    }
    const callAndStop = async (watcher) => {
      await eventually('a call with the key', async () => (await owner.call('vault:whoami')).includes('"olgas"'))
      watcher.kill('SIGTERM')
      await watcher.ended
    }
    const [plain, key] = [withKey(undefined), 'gAq3Zr0u8mXo2cVt7LkP1sYd9eHw4nBj6fTi5RxU0aE=']
    await eventually('the login', async () => (await owner.begin('vault', { key: 'olgas-key' })).state === 'connected')
    await callAndStop(plain)
    assert.match(saved()[0], /olgas-key/)
    await callAndStop(withKey(`${key}\n`))
    const encrypted = saved()
    assert.doesNotMatch(encrypted.join(), /olgas|token:/)
    for (const [wrong, error] of [
      [key.toLowerCase(), /with another key/],
      [undefined, /are encrypted; nothing/],
      ['', /too short/],
    ]) {
      const { code, stderr } = await withKey(wrong).ended
      assert.match(stderr, error)
      assert.deepEqual([code, saved()], [2, encrypted])
    }
    await callAndStop(withKey(Buffer.from(`\uFEFF${key}\r\n`, 'utf16le')))
  }))

test('the stack trace of a server keeps its path, and the watcher outlives the reader of its output', () =>
  atBuiltDesk(async (desk) => {
    writeFileSync(desk.path('server-2027.mjs'), '}')
    const broken = { name: 'broken', command: process.execPath, args: [desk.path('server-2027.mjs')] }
    const watcher = start(desk, [broken, { name: 'unread', ...BY_HAND }])
    await watcher.printed(/\[broken\] .*server-2027\.mjs:1/)
    await callable('unread:about')
    for (const stream of [watcher.child.stdout, watcher.child.stderr]) stream.destroy()
    // It prints a line for each call.
    for (let count = 0; count < 5; count++) assert.equal(await sam.call('unread:empty'), 'emptied live')
    assert.equal(watcher.hasEnded, false)
  }))
