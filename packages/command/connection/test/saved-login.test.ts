/** How other commands use and renew what `rollcall login` has saved. */
import assert from 'node:assert/strict'
import fs, { existsSync, readdirSync, utimesSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { test } from 'node:test'
import { serve } from '../../../../test/clients/support/mcp-servers.ts'
import { until, within } from '../../../../test/e2e/support/wait.ts'
import { callThroughNode } from '../../cli/src/call/through-node.ts'
import type { Desk } from '../../cli/test/command.ts'
import { watcherTokens } from '../../run/src/fleet/tokens.ts'
import { Terminal } from '../../terminal/src/terminal.ts'
import { Connection } from '../src/connection.ts'
import { age, fails, savedLogins, startServers, succeeds } from './login-support.ts'

const { issuer, node, open, begin } = await startServers()

const connectionAt = ({ environment }: Desk): Connection => {
  const nowhere = { write: () => true }
  return new Connection({}, new Terminal({}, { stdout: nowhere, stderr: nowhere, environment }))
}

test('a token that is given wins over the login, and an option or a file without one does too', async (t) => {
  const { desk, logIn } = begin(t)
  issuer.groups = ['platform']
  await logIn()
  await succeeds(desk.call(['node', 'drain']))
  writeFileSync(desk.path('token'), 'wrong')
  writeFileSync(desk.path('empty'), '')
  for (const [args, variables, error] of [
    [['bans', '--token', 'wrong'], {}, /invalid token/],
    [['bans'], { ROLLCALL_TOKEN: 'wrong' }, /invalid token/],
    [['bans'], { ROLLCALL_TOKEN_FILE: desk.path('token') }, /invalid token/],
    [['node', 'drain'], { ROLLCALL_ADMIN_TOKEN: 'wrong' }, /token/],
    [['bans', '--token', ''], {}, /missing token/],
    [['bans'], { ROLLCALL_TOKEN_FILE: desk.path('empty') }, /missing token/],
  ] as const)
    await fails(desk.call(args, variables), 4, error)
  assert.match((await logIn([], { BROWSER: 'true', ROLLCALL_TOKEN: 'wrong' })).stderr, /only without --token/)
})

test('a login goes only to the nodes that it is for', async (t) => {
  const { desk, logIn } = begin(t)
  const sent: unknown[] = []
  const record = ({ headers }, response) => {
    sent.push(headers.authorization)
    response.writeHead(404).end()
  }
  const stranger = await serve(new Proxy({}, { get: () => record }))
  t.after(stranger.close)
  await logIn(['--registry', open.url, '--registry', node.url])
  await succeeds(desk.call(['bans']))
  const [alone, first] = [
    ['--registry', stranger.url],
    ['--registry', stranger.url, '--registry', node.url],
  ]
  for (const args of [
    ['bans', ...alone],
    ['bans', ...first],
    ['audit', 'verify', '--node', stranger.url],
  ]) {
    const before = sent.length
    await desk.call(args)
    assert.ok(sent.length > before, args.join(' '))
  }
  await assert.rejects(connectionAt(desk).clientOf([stranger.url]).cluster())
  await fails(desk.call(['node', 'drain', ...alone]), 2, /needs an admin token.*rollcall login/)
  await fails(desk.call(['node', 'drain', ...first]), 4, new RegExp(`your login is not for ${stranger.url};`))
  assert.deepEqual([...new Set(sent)], [undefined])
  assert.doesNotMatch((await succeeds(desk.call(['connect', 'cursor']))).stdout, /eyJ/)
})

test('a watcher and a call through a node have the login too', async (t) => {
  const { desk, logIn } = begin(t)
  await logIn()
  const connection = connectionAt(desk)
  assert.equal(await watcherTokens(connection).registry.token(), savedLogins(desk)[0].token)
  const call = callThroughNode(connection.surroundings, connection, 'none', { name: 'a', arguments: '{}' }, t.signal)
  await assert.rejects(call, { code: 'service_not_found' })
})

test('commands that renew at once spend the refresh token once, before the token expires', async (t) => {
  const { desk, logIn } = begin(t)
  await logIn()
  const [{ renewAtMs, expiresAtMs }] = savedLogins(desk)
  assert.equal(expiresAtMs - renewAtMs, 60_000)
  for (const [round, times] of [{ renewAtMs: 0 }, undefined].entries()) {
    age(desk, times)
    await Promise.all([1, 2, 3, 4].map(() => succeeds(desk.call(['bans']))))
    assert.equal(issuer.refreshes.length, round + 1)
    assert.deepEqual([...issuer.refreshTokens], [savedLogins(desk)[0].refreshToken])
  }
})

test('the lock of a killed command is taken over', async (t) => {
  const { desk, logIn } = begin(t)
  await logIn()
  age(desk)
  writeFileSync(desk.path('.rollcall/logins.json.lock'), '')
  utimesSync(desk.path('.rollcall/logins.json.lock'), 0, 0)
  await within(15_000, 'the renewal', succeeds(desk.call(['bans'])))
})

test('Ctrl-C during a renewal ends the command after it has saved the new refresh token', async (t) => {
  const { desk, logIn } = begin(t)
  await logIn()
  age(desk)
  const command = desk.start(['bans'])
  issuer.onRefresh = async () => command.kill('SIGINT')
  await command.ended
  assert.equal(command.child.signalCode, 'SIGINT')
  assert.deepEqual([...issuer.refreshTokens], [savedLogins(desk)[0].refreshToken])
  assert.deepEqual(readdirSync(desk.path('.rollcall')), ['logins.json'])
})

test('watch goes on with a new token when the node ends the feed of the old one', async (t) => {
  const { desk, logIn } = begin(t)
  await logIn()
  const { subscriptions } = node.registry
  const [before, watch] = [subscriptions.length, desk.start(['watch'])]
  const feeds = (count: number) =>
    until(30_000, `feed ${count}`, async () => watch.hasEnded || subscriptions.length >= before + count)
  await feeds(1)
  issuer.tokenSeconds = 3_600
  age(desk)
  t.mock.method(node.clock, 'wallMs', () => Date.now() + 700_000)
  await feeds(2)
  assert.ok(!watch.hasEnded, watch.stderr)
  assert.equal(issuer.refreshes.length, 1)
})

test('a login that has expired says to log in, and stops no command that needs no token', async (t) => {
  const { desk, logIn } = begin(t)
  await logIn(['--registry', node.url, '--registry', open.url])
  age(desk)
  issuer.refreshTokens.clear()
  await fails(
    desk.call(['bans', '--json']),
    4,
    /has expired or was revoked \(.*invalid_grant.*\); run `rollcall login`/,
  )
  await fails(desk.call(['node', 'drain']), 4, /your login at \S+ has expired or was revoked; run `rollcall login`/)
  assert.match(
    (await succeeds(desk.call(['bans', '--registry', open.url]))).stderr,
    /warning: .*has expired or was revoked/,
  )
  assert.match(
    (await succeeds(desk.call(['whoami']))).stdout,
    /ada at \S+, has expired or was revoked; run `rollcall login`/,
  )
  assert.equal(issuer.refreshes.length, 1)
})

test('a node that refuses the token of a login gets the advice to log in', async (t) => {
  const { desk, logIn } = begin(t)
  await logIn()
  age(desk, { token: 'refused' })
  await fails(desk.call(['bans']), 4, /invalid token.*your login as ada; run `rollcall login`/)
})

test('a login outlasts an outage of its issuer, which a command asks only once', async (t) => {
  const { desk, logIn } = begin(t)
  await logIn()
  age(desk, { renewAtMs: 0 })
  issuer.errors = { '/token': ['temporarily_unavailable'] }
  const client = connectionAt(desk).client()
  for (const _ of [1, 2]) await client.read('/v1/cluster/bans')
  assert.equal(issuer.refreshes.length, 1)
  age(desk)
  issuer.isDown = true
  await fails(desk.call(['bans']), 4, /cannot renew your login \(cannot reach the issuer .*; try again/)
  issuer.isDown = false
  await succeeds(desk.call(['bans']))
})

test('a full disk is named, costs no refresh token, and does not prevent a logout', async (t) => {
  const { desk, logIn, tryLogin } = begin(t)
  await logIn()
  age(desk)
  const write = fs.writeFileSync
  const full = t.mock.method(fs, 'writeFileSync', (path, text, options) => {
    const isOwn = typeof path === 'number' || String(path).startsWith(desk.home)
    if (text === '' || !isOwn) return write(path, text, options)
    throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
  })
  syncBuiltinESMExports()
  t.after(() => {
    full.mock.restore()
    syncBuiltinESMExports()
  })
  await fails(desk.call(['bans']), 4, /cannot write \S+logins\.json: ENOSPC: no space left/)
  assert.equal(issuer.refreshes.length, 0)
  await fails(tryLogin(), 1, /cannot write \S+logins\.json: ENOSPC: no space left/)
  await succeeds(desk.call(['logout']))
  assert.ok(!existsSync(desk.path('.rollcall/logins.json')))
})
