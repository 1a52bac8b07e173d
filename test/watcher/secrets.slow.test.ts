/** What a watcher that runs as a process does with the secrets that it holds, and with its output. */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import { company, eventually } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { accountAt, WHOAMI } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { BY_HAND } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'

const { cluster, a, b, payments, support, callable } = await company(['limits.reads_per_address_per_minute=0'])
const [owner, sam] = [accountAt(b.url, payments), accountAt(b.url, support)]
const doctor = async (name, token = payments) =>
  (await cluster.command(`doctor payments/${name}`, { ROLLCALL_TOKEN: token })).stdout
const keyed = (name) => ({ name, ...WHOAMI, env: { KEY: `\${caller.secret}` } })

const start = (desk, services, { env, words = [] } = {}) => {
  writeFileSync(desk.path('team.token'), payments, { mode: 0o600 })
  writeFileSync(desk.path('services.json'), JSON.stringify({ defaults: { callable: true }, services }))
  const run = ['run', '--start', '--file', desk.path('services.json'), '--key', desk.path('key'), '--registry', a.url]
  return desk.start([...run, ...words], { ROLLCALL_TOKEN_FILE: desk.path('team.token'), ...env })
}

test('a local server gets only what its entry names, from a file and with --stdio, unless it inherits by name', () =>
  atBuiltDesk(async (desk) => {
    const telling = { ...BY_HAND, env: { TELLS_ENV: 'yes', OWN: `\${NOTES_TOKEN}` } }
    const env = {
      CLOUD_KEY: 'of-the-cloud-1',
      NOTES_TOKEN: 'of-the-notes-2',
      no_proxy: '127.0.0.1',
      ALL_PROXY: 'socks5://ada:of-the-proxy-3@127.0.0.1:1',
    }
    const services = [
      { name: 'closed', ...telling },
      { name: 'open', ...telling, inherit_env: true },
    ]
    start(desk, services, { env })
    const single = ['run', '--registry', a.url, '--stdio', '--callable', '--env', 'TELLS_ENV=yes']
    const command = ['--env', `OWN=\${NOTES_TOKEN}`, '--', BY_HAND.command, ...BY_HAND.args]
    desk.start([...single, '--name', 'one-closed', ...command], { ...env, ROLLCALL_TOKEN: payments })
    desk.start([...single, '--name', 'one-open', '--inherit-env', ...command], { ...env, ROLLCALL_TOKEN: payments })
    for (const name of ['closed', 'open', 'one-closed', 'one-open']) {
      await callable(`${name}:about`)
      const { ROLLCALL_RUN_ID: _, ...got } = JSON.parse(await sam.call(`${name}:env`))
      const own = { ...desk.environment, no_proxy: env.no_proxy, TELLS_ENV: 'yes', OWN: env.NOTES_TOKEN }
      assert.deepEqual(got, name.endsWith('open') ? { ...own, ...env } : own, name)
    }
  }))

test('only the log of the watcher names the variables that a failing server does not inherit', () =>
  atBuiltDesk(async (desk) => {
    const needy = { name: 'needy', command: process.execPath, args: ['-e', 'process.exit(3)'], env: { GIVEN: 'x' } }
    const watcher = start(desk, [needy], { env: { AREA: 'north', GIVEN: 'y', STRIPE_KEY: 'of-stripe-1' } })
    await watcher.printed(/^rollcall: needy: .* name that in env; it does not inherit STRIPE_KEY, AREA$/m)
    const shown = await eventually('the failure', async () => {
      const text = JSON.stringify(await owner.ask('GET', '/v1/services/payments/needy'))
      return text.includes('exited with code 3') && text
    })
    assert.doesNotMatch(shown, /STRIPE|AREA/)
    assert.doesNotMatch(watcher.stdout + watcher.stderr, /of-stripe|north/)
  }))

test('R13: a server that is given a folder with secrets of the watcher takes no call until it gets a narrower one', () =>
  atBuiltDesk(async (desk) => {
    mkdirSync(desk.path('team'))
    const rootedAt = (folder) => [{ name: 'files', ...BY_HAND, args: [...BY_HAND.args, folder], cwd: desk.home }]
    const watcher = start(desk, rootedAt('.'))
    await watcher.printed(/files: it is not offered: it is given .*, so its callers could read the token's file at /)
    const { calls } = await eventually('the obstacle', async () => {
      const service = await sam.ask('GET', '/v1/services/payments/files')
      return service.calls?.reason === 'reads_secrets' && service
    })
    assert.ok(!JSON.stringify(calls).includes(desk.home), 'readers learn no path')
    assert.match(JSON.stringify(await sam.call('files:empty')), /could read the secrets of its watcher/)
    assert.match(await doctor('files'), /not callable: .*secrets of its watcher.*\n.*narrower folder/)
    writeFileSync(
      desk.path('services.json'),
      JSON.stringify({ defaults: { callable: true }, services: rootedAt('team') }),
    )
    await callable('files:about')
    assert.equal(await sam.call('files:empty'), 'emptied live')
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

test('doctor names a key that the URL of a record shows, and not its value', async () => {
  const token = await cluster.mint('--scope search,register')
  const client = new RollcallClient({ registries: [a.url], token, signer: nativeSigner(generateSeed()) })
  const { entity_id: id } = await client.register({ name: 'leaky', entity_url: `${a.url}/mcp?api_key=made-up-key` })
  for (const words of ['doctor', `doctor ${id}`]) {
    const { code, stdout } = await cluster.command(words, { ROLLCALL_TOKEN: payments, ROLLCALL_REGISTRY_URL: a.url })
    assert.match(stdout, /fail +secrets +a key was published: leaky \(the parameter api_key of entity_url\)/)
    assert.doesNotMatch(stdout, /made-up/)
    assert.notEqual(code, 0)
  }
})
