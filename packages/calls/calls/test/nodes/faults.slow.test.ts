/** Calls of tools while servers, watchers and tokens end. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Desk } from '../../../../command/cli/test/command.ts'
import { company, eventually } from './support/company.ts'
import { isRunning, WORKSHOP } from './support/servers.ts'

const { cluster, a, b, mint, payments, support, listed, server, editor, watch, atEnd } = await company([])
const model = await editor(support)
const hi = { text: 'hi' }
const answers = (name) => eventually(`a call of ${name}`, async () => (await model.text(`${name}:echo`, hi)) === 'hi')
const post = (node, path, body, headers) =>
  fetch(node.url + path, {
    method: 'POST',
    headers: { authorization: `Bearer ${support}`, accept: 'application/json, text/event-stream', ...headers },
    body: JSON.stringify(body),
  })

/** Returns two replicas, first the one that the model reaches. */
const replicas = async (name) => {
  const servers = [await server(), await server()]
  const entry = (one) => ({ name, id: new URL(one.url).port, url: one.url, callable: true })
  const watcher = await watch(servers.map(entry))
  await listed(name, 2)
  await answers(name)
  return [...servers.sort((one, other) => other.ran.length - one.ran.length), { ...watcher, entry }]
}

test('R10: a call that may have run is not repeated, and one that was not sent goes to another instance', async () => {
  const [first, second] = await replicas('pair')
  assert.match(await model.text('pair:wait', {}, { onprogress: first.close }), /^call_interrupted: .*may have run/)
  assert.deepEqual(second.ran, [])
  assert.equal(await model.text('pair:echo', hi), 'hi')
  second.close()
  assert.match(await model.text('pair:echo', hi), /^agent_offline: .*last heartbeat was at 2.*was not sent$/)
})

test('an instance that is taken away completes its calls, and its sessions end', async () => {
  const [first, second, { want, entry }] = await replicas('rolling')
  const onprogress = async () => {
    want([entry(second)])
    await model.text('rolling:echo', hi)
    first.release()
  }
  assert.equal(await model.text('rolling:wait', {}, { onprogress }), 'done')
  assert.equal(second.ran.length, 1)
  await eventually('the end of the sessions', () => first.sessions.size === 0)
  want([{ ...entry(second), callable: false }])
  assert.match(await model.text('rolling:echo', hi), /not made it callable/)
  await eventually(
    'the record',
    async () => !(await model.use('describe_tool', { id: 'rolling:echo' })).structuredContent.callable,
  )
})

test('R8: an open registry lets nobody call without a token, or read the log', async () => {
  const [first, second] = await replicas('open')
  assert.match(await (await editor()).text('open:echo', hi), /^unauthenticated/)
  assert.equal((await post(b, '/v1/calls', { id: 'open:echo', arguments: hi }, { authorization: '' })).status, 401)
  assert.equal((await fetch(`${b.url}/v1/audit/calls`)).status, 401)
  assert.equal(first.ran.length + second.ran.length, 1)
})

test('a cancellation reaches its call at another node, and no call of another client', async () => {
  const [first] = await replicas('balanced')
  const send = (node, session, message) =>
    post(node, '/mcp', { jsonrpc: '2.0', ...message }, { 'mcp-session-id': session })
  const calls = []
  for (const name of ['kept', 'canceled']) {
    const params = { name: 'call_tool', arguments: { id: 'balanced:wait', arguments: { name } } }
    calls.push(send(b, name, { id: 1, method: 'tools/call', params }).then((response) => response.text()))
    await eventually('the call', () => first.waiting.size === calls.length)
  }
  await send(a, 'canceled', { method: 'notifications/cancelled', params: { requestId: 1 } })
  await eventually('the cancellation', () => first.canceled.length > 0)
  first.release()
  assert.deepEqual(
    (await Promise.all(calls)).map((text) => text.includes('"done"')),
    [true, false],
  )
})

test('an edge node sends a slow call once, and ends it with its token', async () => {
  const edge = await cluster.start('edge', ['node.mode=edge'])
  const servers = (await replicas('slow')).slice(0, 2)
  const guest = await mint.support()
  const { text, call } = await editor(guest, 'auto', edge)
  assert.equal((await text('slow:echo', { text: 'x'.repeat(1e6) })).length, 1e6)
  const ended = assert.rejects(call('slow:wait', {}))
  await eventually('the call', () => servers.some(({ waiting }) => waiting.size > 0))
  await cluster.command(`token revoke ${guest}`)
  await ended
  await eventually('the cancellation', () => servers.some(({ canceled }) => canceled.length > 0))
  assert.equal(servers.flatMap(({ ran }) => ran).filter(({ name }) => name === 'wait').length, 1)
  await cluster.stop(edge)
})

test('R9: a revoked token of a watcher ends the calls of its team, and not those of the other', async () => {
  const [{ url }, token] = [await server(), await mint.payments()]
  await watch(
    ['payments', 'support'].map((team) => ({ name: `of-${team}`, team, url, callable: true })),
    { token, teamTokens: [support] },
  )
  await answers('of-payments')
  await cluster.command(`token revoke ${token}`)
  await eventually('the end', async () =>
    /^agent_offline: .*not connected/.test(await model.text('of-payments:echo', hi)),
  )
  await answers('of-support')
})

const desk = new Desk(join(cluster.folder, 'desk'), [])
mkdirSync(desk.home)
atEnd(() => desk.clear())
const runLocal = (name, ...more) =>
  desk.start(['run', '--name', name, '--stdio', '--callable', ...more, '--', ...WORKSHOP], {
    ROLLCALL_REGISTRY_URL: a.url,
    ROLLCALL_TOKEN: payments,
  })
const pidAt = async (caller, name) => Number(/^\d+/.exec(await caller.text(`${name}:session`))[0])

test('over stdio, each caller has a process, which harms no other and does not outlive a killed watcher', async () => {
  const run = runLocal('files')
  await answers('files')
  const other = await editor(payments)
  const pids = [await pidAt(model, 'files'), await pidAt(other, 'files')]
  assert.notEqual(...pids)
  assert.match((await cluster.command('call files')).stderr, /only its tools .*rollcall call files TOOL/)
  assert.match(await model.text('files:large', { megabytes: 100 }), /^payload_too_large: .*8 MiB/)
  assert.doesNotMatch(await model.text('files:session'), /^session_ended/)
  pids.push(await pidAt(model, 'files'))
  const flooded = model.text('files:flood')
  for (let calls = 0; calls < 5; calls++) assert.equal(await pidAt(other, 'files'), pids[1])
  run.kill('SIGKILL')
  assert.match(await flooded, /^call_interrupted/)
  await eventually('the end of the processes', () => !pids.some(isRunning))
})

test('callers share a process if the owner says so, and a second person with its name is warned', async () => {
  const first = runLocal('memory', '--shared')
  await answers('memory')
  assert.equal(await pidAt(model, 'memory'), await pidAt(await editor(payments), 'memory'))
  await runLocal('memory').printed(/Both are now replicas/, 60_000)
  assert.doesNotMatch(first.stderr, /replicas/)
})

test('arguments and results beyond their limits fail, and the next call works', async () => {
  await replicas('large')
  assert.match(await model.text('large:echo', { text: 'x'.repeat(4.5e6) }), /^payload_too_large: .*4 MiB/)
  assert.match(await model.text('large:large', { megabytes: 20 }), /^payload_too_large: .*8 MiB/)
  assert.equal((await model.text('large:large', { megabytes: 7 })).length, 7 * 2 ** 20)
})

test('--callable names what it lacks', async () => {
  const { url } = await server()
  const refusal = async (line, token = payments) =>
    (await cluster.command(`run --name refused ${line}`, { ROLLCALL_TOKEN: token })).stderr
  assert.match(await refusal(`--url ${url} --callable`, ''), /needs the token of a team/)
  assert.match(await refusal(`--url ${url} --callable --allow anyone`), /cannot allow anyone/)
  assert.match(await refusal('--callable'), /needs an MCP server/)
})

test('an error of a server may have run and shows no part of its login, and a canceled call leaves no socket', async () => {
  const [own, login] = [await server(), 'hush'.repeat(200)]
  await watch([{ name: 'errors', url: own.url, callable: true, headers: { Authorization: `Bearer ${login}` } }])
  await answers('errors')
  const error = await model.text('errors:crash', { code: -32602, text: login })
  assert.match(error, /^agent_error: the call may have run.*"type":"object"/s)
  assert.doesNotMatch(error, /hush/)
  const left = new AbortController()
  await assert.rejects(model.call('errors:wait', {}, { signal: left.signal, onprogress: () => left.abort() }))
  await eventually('the end of the request', () => own.openPosts.size === 0)
})
