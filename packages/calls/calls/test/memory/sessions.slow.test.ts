/** Sessions and processes at a watcher: whose they are, when they end, and what their callers learn. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { BY_HAND } from '../nodes/support/servers.ts'
import { company, eventually } from './support/company.ts'
import { programs } from './support/programs.ts'

const { cluster, a, mint, support, listed, server, byHand, editor, editorOf, plainOf, watch, atEnd } = await company()
const file = (name) => join(cluster.folder, name)
const local = (name, env = {}, more = {}) => ({
  name,
  ...BY_HAND,
  callable: true,
  env: { SERVICE: name, ...env },
  ...more,
})
const started = (name) => programs.filter(({ env }) => env.SERVICE === name)
const isRunning = (program) => program.isRunning
const offer = async (services, options) => {
  const watcher = await watch(services, options)
  for (const { name } of services) await listed(name, services.filter((one) => one.name === name).length)
  await eventually(
    'the tunnel',
    async () => (await plainOf(services[0].name).send(undefined, {}, 'DELETE')).status === 405,
  )
  return watcher
}
writeFileSync(file('description'), 'Tells its process.')
await offer([
  local('windows'),
  local('common', {}, { shared: true }),
  local('stamped', { STAMPS: 'yes' }),
  local('edited', { DESCRIPTION_FILE: file('description') }),
])
const model = await editor(support)
/** Returns all texts of the result, and whether it says that its session is new. */
const emptied = async (service) => {
  const { content, _meta } = await model.call(`${service}:empty`)
  return [...content.map(({ text }) => text), _meta?.['rollcall/new_session']]
}

test('no process runs for the checks, and two windows with one token have one each', async () => {
  assert.deepEqual(started('windows').filter(isRunning), [])
  const other = await editor(support)
  await model.call('windows:select', { name: 'staging' })
  assert.deepEqual(
    [await other.text('windows:empty'), await model.text('windows:empty')],
    ['emptied live', 'emptied staging'],
  )
  assert.deepEqual([started('windows').length, started('windows').filter(isRunning).length], [3, 2])
})

test('after its process has died, a caller is refused once, and then told that its session is new', async () => {
  programs[await model.text('windows:about')].kill()
  assert.match(await model.text('windows:empty'), /^session_ended: .*was ended by SIGKILL.*was not called/)
  assert.deepEqual(await emptied('windows'), ['emptied live', true])
  assert.deepEqual(await emptied('windows'), ['emptied live', undefined])
})

test('a tool that a session has loaded can be called in that session, and in no other', async () => {
  await model.call('windows:load_stock_tools')
  assert.equal(await model.text('windows:count_stock'), '7')
  const before = started('windows').length
  assert.match(
    await (await editor(support)).text('windows:count_stock'),
    /^tool_not_found: payments\/windows has no tool/,
  )
  assert.equal(started('windows').length, before)
})

test('a definition that differs in each process is shown once, and the repeated call runs', async () => {
  const [refusal, definition] = (await model.text('stamped:empty')).split('\nThe new definition: ')
  assert.match(refusal, /^tool_changed/)
  assert.equal(JSON.parse(definition).inputSchema.properties.stamp.default, await model.text('stamped:about'))
  assert.equal(await model.text('stamped:empty'), 'emptied live')
})

test('after a change on disk, new and earlier callers get through, and the registry gets the new list', async () => {
  const earlier = await model.text('edited:about')
  writeFileSync(file('description'), 'Tells its id.')
  const later = await editor(support)
  assert.match(await later.text('edited:about'), /^tool_changed: .*Tells its id/s)
  assert.match(await later.text('edited:about'), /^\d+$/)
  await eventually('the new list', async () =>
    /Tells its id/.test((await model.use('describe_tool', { id: 'edited:about' })).content[0].text),
  )
  assert.equal(await model.text('edited:about'), earlier)
  assert.match(await (await editor(support)).text('edited:about'), /^\d+$/)
})

test('a client without sessions is refused once after its process has died', async () => {
  const client = plainOf('windows', await mint.support())
  programs[await client.call('about')].kill()
  assert.match(await client.call('empty'), /^session_ended/)
  assert.equal(await client.call('empty'), 'emptied live')
})

test('a 404 that answers a call does not repeat it, and a session that fails in unknown words is replaced', async () => {
  const odd = await byHand()
  await offer([{ name: 'odd', url: odd.url, callable: true }])
  await model.call('odd:select', { name: 'staging' })
  let calls = 0
  odd.intercept = (body) =>
    body.includes('tools/call') &&
    ++calls && [
      404,
      JSON.stringify({ jsonrpc: '2.0', id: JSON.parse(body).id, error: { code: -32002, message: 'no customer' } }),
    ]
  assert.match(await model.text('odd:empty'), /^agent_error: the call may have run.*no customer/)
  assert.equal(calls, 1)
  const before = [...odd.sessions.keys()]
  odd.intercept = (_, session) => before.includes(session) && [500, 'who are you']
  // A tool that the list lacks makes the watcher read it again, as its age would.
  await model.call('odd:unknown')
  assert.deepEqual(await emptied('odd'), ['emptied live', true])
})

test('a session stays at its pod, although the Service sends each connection to another', async () => {
  const pods = [await byHand(), await byHand()]
  let turn = 0
  const service = createServer((socket) => {
    const pod = connect(pods[turn].port, '127.0.0.1')
    for (const [from, to] of [
      [socket, pod],
      [pod, socket],
    ])
      from.on('error', () => to.destroy()).pipe(to)
  })
  await once(service.listen(0, '127.0.0.1'), 'listening')
  atEnd(() => service.close())
  const url = `http://127.0.0.1:${service.address().port}/mcp`
  const { want } = await offer([
    { name: 'pods', url, callable: true, pods: pods.map(({ port }) => ({ hostname: '127.0.0.1', port })) },
  ])
  const own = plainOf('pods')
  await own.begin()
  await Promise.all([own.call('select', { name: 'one' }), model.call('pods:select', { name: 'other' })])
  turn = 1
  assert.deepEqual([await own.call('empty'), await model.text('pods:empty')], ['emptied one', 'emptied other'])
  const next = await byHand()
  want([{ name: 'pods', url, callable: true, pods: [{ hostname: '127.0.0.1', port: next.port }] }])
  for (const pod of pods) pod.close()
  assert.deepEqual(await emptied('pods'), ['emptied live', true])
  assert.equal((await own.send({ id: 1, method: 'ping' })).status, 404)
})

test('one token cannot take all places, and a caller without a session moves to a replica with room, for good', async () => {
  const replicas = [await server(), await server()]
  await offer(replicas.map(({ url }, id) => ({ name: 'busy', id: `${id}`, url, callable: true })))
  /** Returns callers whose calls go to the first replica. */
  const callers = []
  while (callers.length < 4) {
    const token = await mint.support()
    const [caller, before] = [await editor(token), replicas[0].ran.length]
    await caller.call('busy:session')
    if (replicas[0].ran.length > before) callers.push({ ...caller, token })
  }
  // On a busy machine, the node refuses a part of such a burst without running it.
  const wait = (call) =>
    call('busy:wait', {}).catch((error) => (/"overloaded"/.test(error.message) ? wait(call) : Promise.reject(error)))
  const hold = ({ call }) => Array.from({ length: 128 }, () => wait(call))
  const held = hold(callers[0])
  await eventually('the calls of one', () => replicas[0].waiting.size === 128)
  assert.match(await callers[0].text('busy:session'), /^rate_limited: this caller has 128/)
  assert.doesNotMatch(await callers[2].text('busy:session'), /rate_limited/)
  held.push(...hold(callers[1]))
  await eventually('the calls of two', () => replicas[0].waiting.size === 256)
  assert.match(await callers[2].text('busy:session'), /^rate_limited: the instance has 256/)
  const newcomer = await editor(callers[3].token)
  const session = await newcomer.text('busy:session')
  assert.match(session, /^\d+ /)
  assert.equal((await plainOf('busy', callers[3].token).begin()).status, 200)
  replicas[0].release()
  await Promise.all(held)
  assert.equal(await newcomer.text('busy:session'), session)
})

test('the tunnel moves to a new token, so that revoking the old one cuts no call', async () => {
  const [slow, old] = [await server(), await mint.payments()]
  let token = old
  await offer([{ name: 'rotating', url: slow.url, callable: true }], { token: () => token, key: file('rotating.json') })
  const opened = slow.streams
  const { client } = await editorOf('rotating', { node: a })
  await eventually('the stream', () => slow.streams > opened)
  token = await mint.payments()
  // The stream of an editor ends with the tunnel that has been replaced, and is opened again.
  await eventually('the move', () => slow.streams > opened + 1)
  const waiting = model.text('rotating:wait', {})
  await eventually('the call', () => slow.waiting.size === 1)
  await cluster.command(`token revoke ${old}`)
  await eventually('the revocation', async () => (await plainOf('rotating', old, a).begin()).status === 401)
  await client.ping()
  slow.release()
  assert.equal(await waiting, 'done')
})

test('after a shared process has died, the call that follows the refusal waits for the next one', async () => {
  const pid = await model.text('common:about')
  programs[pid].kill()
  assert.match(await model.text('common:about'), /^session_ended/)
  const next = await model.text('common:about')
  assert.match(next, /^\d+$/)
  assert.notEqual(next, pid)
})

test('a call whose process dies says so in a sentence', async () => {
  const caller = await editor(support)
  const program = programs[await caller.text('windows:about')]
  program.seen.length = 0
  const blocked = caller.text('windows:block', { until: file('never'), answersOthers: true })
  await eventually('the call', () => program.seen.includes('tools/call'))
  program.kill()
  assert.match(await blocked, /^call_interrupted: .*may have run.*: it was ended by SIGKILL/)
})

test('a new tool that a server over HTTP announces only to its caller reaches the registry', async () => {
  const growing = await byHand()
  await offer([{ name: 'growing', url: growing.url, callable: true }])
  await model.call('growing:about')
  const stream = (...messages) =>
    messages.map((message) => `data: ${JSON.stringify({ jsonrpc: '2.0', ...message })}\n\n`).join('')
  const tools = ['about', 'grown'].map((name) => ({ name, inputSchema: { type: 'object' } }))
  let hasGrown = false
  growing.intercept = (body) => {
    const { id, method } = JSON.parse(body || '{}')
    hasGrown ||= method === 'tools/call'
    if (method === 'tools/list' && hasGrown) return [200, stream({ id, result: { tools } }), 'text/event-stream']
    if (method !== 'tools/call') return undefined
    return [
      200,
      stream({ method: 'notifications/tools/list_changed' }, { id, result: { content: [] } }),
      'text/event-stream',
    ]
  }
  await model.call('growing:about')
  await eventually('the new tool', async () => !(await model.use('describe_tool', { id: 'growing:grown' })).isError)
})
