/** The client for TypeScript: calls, tools that run as tasks, and watching whether services are callable. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { RollcallClient, RollcallError, ToolError } from '@rollcall/client'
import { company, eventually } from './support/company.ts'
import { FAULTS } from './support/first-node.ts'
import { startLedger, withTasks } from './support/ledger.ts'

const SETTINGS = ['access.read=token']
const { cluster, a, b, mint, payments, support, watch, callable, editor, atEnd } = await company(SETTINGS)
const clientOf = (registries, token = support) => new RollcallClient({ registries, token, attemptTimeoutMs: 3_000 })
const client = clientOf([b.url])

const offer = async (name, change, more) => {
  const server = await startLedger()
  atEnd(server.close)
  change?.(server)
  const start = () => watch([{ name, url: server.url, callable: true, ...more }], { name })
  const watcher = await start()
  await callable(`${name}:${server.tools[0].name}`)
  return Object.assign(server, { restart: () => watcher.stop().then(start) })
}
const ledger = await offer('ledger')

test('a program finds a tool and calls it, with all digits, and an error of the tool is an error', async () => {
  const [tool] = await client.findTools('balance of an account')
  assert.deepEqual([tool.id, tool.weak], ['payments/ledger:get_balance', false])
  assert.ok(
    (await client.findTools('account for the weather of tomorrow on a distant planet')).every(({ weak }) => weak),
  )
  assert.equal((await client.describeTool(tool.id)).tool.name, 'get_balance')
  ledger.answer = () => ({ content: [{ type: 'text', text: '{"cents":12}' }] })
  const result = await client.call(tool.id, '{"id":9007199254740993}')
  assert.deepEqual([result.data, result.text], [{ cents: 12 }, '{"cents":12}'])
  assert.match(ledger.ran[0].body, /"id":9007199254740993/)
  ledger.answer = () => ({ content: [{ type: 'text', text: 'no such account' }], isError: true })
  const error = await client.call(tool.id).catch((thrown) => thrown)
  assert.ok(error instanceof ToolError)
  assert.deepEqual([error.result.text, error.ran], ['no such account', 'maybe'])
  ledger.answer = undefined
  await assert.rejects(client.call('ledger:nothing'), { code: 'tool_not_found', ran: 'no' })
  await assert.rejects(client.call(tool.id, '[1]'), { code: 'validation_failed', ran: 'no' })
})

for (const [what, [fail, mayMove, isNeverReady]] of Object.entries(FAULTS))
  test(`R10: if a node ${what}, the call ${mayMove ? 'goes to the next one' : 'is not repeated'}`, async (t) => {
    const node = createServer(({ url }, response) =>
      url === '/ready' && !isNeverReady ? response.end('{}') : fail(response),
    )
    await once(node.listen(0, '127.0.0.1'), 'listening')
    const moving = clientOf([`http://127.0.0.1:${node.address().port}`, b.url])
    if (fail === undefined) await once(node.close(), 'close')
    else t.after(() => node.close().closeAllConnections())
    const before = ledger.ran.length
    const outcome = await moving.call('ledger:get_balance').then(
      ({ text }) => text,
      ({ ran }) => ran,
    )
    assert.deepEqual([outcome, ledger.ran.length - before], mayMove ? ['done', 1] : ['maybe', 0])
  })

test('R14b: a tool that must run as a task runs for every caller, and one who leaves cancels it', async () => {
  const { tasks } = await offer('slow', withTasks)
  const finish = () => Object.assign(tasks.at(-1), { status: 'completed' })
  const options = { onProgress: ({ message }) => message === 'reading' && finish() }
  assert.equal((await client.call('slow:research', { topic: 'tea' }, options)).text, 'all about tea')
  assert.equal(
    await (await editor(support)).text('slow:research', { topic: 'milk' }, { onprogress: finish }),
    'all about milk',
  )
  const leaving = new AbortController()
  await assert.rejects(client.call('slow:research', {}, { signal: leaving.signal, onProgress: () => leaving.abort() }))
  await eventually('the cancellation', () => tasks[2].status === 'cancelled')
})

test('R14b: a program holds the task of a tool across a restart of the watcher, and nobody else can', async () => {
  const { tasks, restart } = await offer('held', withTasks)
  const [task, other] = [
    await client.startTask('held:research', { topic: 'tea' }),
    await client.startTask('held:research', {}),
  ]
  await restart()
  const stranger = clientOf([b.url], await mint.support('--note other'))
  await assert.rejects(stranger.task('held:research', task.id).cancel(), { code: 'task_lost', ran: 'no' })
  await assert.rejects(client.task('held:plain', task.id).result(), { code: 'task_lost' })
  await assert.rejects(client.startTask('held:plain', {}), { message: /does not run as a task/, ran: 'no' })
  assert.equal(await other.cancel(), 'canceled')
  const onStatus = () => Object.assign(tasks[0], { status: 'completed' })
  assert.equal((await clientOf([a.url]).task('held:research', task.id).result({ onStatus })).text, 'all about tea')
  assert.equal(tasks.length, 2)
})

test('R14b: the id of a task does not reach a later one that the server gives the same name', async () => {
  const { tasks, results } = await offer('counted', withTasks)
  const task = await client.startTask('counted:research', { topic: 'mine' })
  results['tasks/cancel'] = results['tasks/get']
  assert.equal(await task.cancel(), 'working')
  Object.assign(tasks[0], { createdAt: 'later', topic: 'theirs', status: 'completed' })
  await assert.rejects(task.result(), { code: 'task_lost' })
})

test('R10: an error that the program throws at a progress does not repeat the call', async () => {
  const { tasks } = await offer('thrown', withTasks)
  const own = new RollcallError('unreachable', 'of a nested call', { ran: 'no', details: { task: 'other' } })
  const onProgress = () => {
    throw own
  }
  assert.equal(
    await clientOf([a.url, b.url])
      .call('thrown:research', {}, { onProgress })
      .catch((error) => error),
    own,
  )
  assert.equal(tasks.length, 1)
})

test('a program hears once that a service is no longer callable, and nothing old when its node stops', async () => {
  const c = await cluster.start('c', SETTINGS)
  const watching = clientOf([c.url, b.url]).watchCallable(['payments/ledger', 'payments/frail'])
  const next = async () => {
    const { service, callable: is, reason = '' } = (await watching.next()).value
    return `${service} ${is} ${reason}`
  }
  const rule = (verb) => cluster.command(`service ${verb} payments/frail`, { ROLLCALL_TOKEN: payments })
  let first = await next()
  assert.match(await next(), /^payments\/frail false /)
  // The new node may not have known the tunnel yet.
  if (first.includes('false')) first = await next()
  assert.equal(first, 'payments/ledger true ')
  const frail = await offer('frail', undefined, { interval: '1s' })
  assert.equal(await next(), 'payments/frail true ')
  await rule('disable')
  assert.match(await next(), /^payments\/frail false .*disabled/)
  await cluster.stop(c)
  await rule('enable')
  assert.equal(await next(), 'payments/frail true ')
  frail.close()
  assert.match(await next(), /^payments\/frail false /)
  await watching.return()
})
