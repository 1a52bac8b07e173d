import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromUtf8, utf8 } from '@rollcall/protocol'
import { MemoryStore } from '@rollcall/testkit'
import { defineModule, Parts, rowsOf } from '../src/index.ts'

const moduleOf = (name, create, more = {}) => defineModule({ name, settings: [], create, ...more })

test('parts start in the order of the list, and drain and stop in reverse, also after a failed start', async () => {
  const [calls, closers] = [[], []]
  const noting = (name) =>
    moduleOf(name, async () => ({
      routes: [],
      start: () => (name === 'b' ? Promise.reject(new Error('in use')) : calls.push(`start ${name}`)),
      drain: () => calls.push(`drain ${name}`),
      stop: () => calls.push(`stop ${name}`),
    }))
  const parts = new Parts(['a', 'b', 'c'].map(noting))
  const atStop = (_, close) => closers.unshift(close)
  await parts.create({ atStop })
  await assert.rejects(parts.start(atStop), /in use/)
  for (const close of closers) await close()
  assert.deepEqual(calls, ['start a', 'drain b', 'drain a', 'stop c', 'stop b', 'stop a'])
})

test('a module sends and answers only on the protocol that it has declared', async () => {
  const hosts = new Map()
  const echoing = (name, more) =>
    moduleOf(
      name,
      async (host) => {
        hosts.set(name, host)
        return { routes: [], answer: () => name }
      },
      more,
    )
  const parts = new Parts([echoing('mute'), echoing('echo', { requestProtocol: '/echo/1' })])
  assert.equal(parts.answer('/echo/1'), undefined)
  await parts.create({ atStop: () => undefined, mesh: { request: async (_, protocol) => parts.answer(protocol) } })
  assert.deepEqual([parts.protocols, await hosts.get('echo').peers.request('peer')], [['/echo/1'], 'echo'])
  assert.throws(() => hosts.get('mute').peers.request('peer'), /the module mute declares no requestProtocol/)
})

test('a module reads only its own rows, under the keys that releases have stored', async () => {
  const store = new MemoryStore()
  await store.open()
  const write = (name, key, text) => rowsOf(store, name).write([[key, text && utf8(text)]])
  for (const name of ['alert', 'alerts', 'alerts-2', 'alerts0']) await write(name, 'kept', name)
  await write('alerts', 'deleted', 'gone')
  await write('alerts', 'deleted', undefined)
  const values = []
  for await (const value of rowsOf(store, 'alerts').values()) values.push(fromUtf8(value))
  assert.deepEqual(values, ['alerts'])
  assert.equal(fromUtf8(await store.get('meta', utf8('alerts/kept'))), 'alerts')
})
