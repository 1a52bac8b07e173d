/** A key that a person enters is tried at its server before it is saved. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { accountAt, startGuarded } from '../nodes/support/guarded.ts'
import { company, eventually } from './support/company.ts'

const { b, payments, support, watch, callable, atEnd } = await company()
const [owner, sam] = [payments, support].map((token) => accountAt(b.url, token))
const server = await startGuarded()
atEnd(server.close)
for (const name of ['olga', 'sam']) server.keys.set(`key-of-${name}`, name)
await watch([{ name: 'crm', url: server.url, callable: true, headers: { 'X-Key': `\${caller.secret}` } }])
await eventually('the key of the team', async () => (await owner.begin('crm', { key: 'key-of-olga' })).state)
await callable('crm:whoami')

test('R15: a key that its server refuses is not saved, and leaves the earlier key in force', async () => {
  const refusal = await sam.begin('crm', { key: 'mistyped-key' })
  assert.equal(refusal.error, 'validation_failed')
  assert.match(refusal.message, /its server has refused this key/)
  assert.equal((await sam.show('crm')).state, 'none')

  assert.equal((await sam.begin('crm', { key: 'key-of-sam' })).state, 'connected')
  assert.deepEqual(
    [...server.sessions.values()].filter((user) => user === 'sam'),
    [],
  )
  assert.equal((await sam.begin('crm', { key: 'mistyped-key' })).error, 'validation_failed')
  assert.equal((await sam.show('crm')).state, 'connected')
  assert.equal(await sam.call('crm:whoami'), 'sam')
})

test('a key counts as refused if the greeting or the list is, and not if only the stream of events is', async (t) => {
  t.after(() => delete server.refusedMethod)
  const outcomes = {
    initialize: 'validation_failed',
    'tools/list': 'validation_failed',
    GET: undefined,
    DELETE: undefined,
  }
  for (const [method, error] of Object.entries(outcomes)) {
    server.refusedMethod = method
    assert.equal((await sam.begin('crm', { key: 'key-of-sam' })).error, error, method)
  }
})

test('a key is saved while its server is down', async () => {
  await sam.end('crm')
  server.close()
  assert.equal((await sam.begin('crm', { key: 'key-of-sam' })).state, 'connected')
})
