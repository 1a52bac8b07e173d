import assert from 'node:assert/strict'
import { test } from 'node:test'
import { because } from '@rollcall/protocol'
import { failureFinder } from '../src/failures.ts'

const reportOf = (name, failure) => [{ entities: new Map([[name, { name, status: 'inactive', failure }]]) }]

test('dev does not name a server that only waits for its first heartbeat', () => {
  const find = failureFinder('watcher.log', () => undefined, 0)
  assert.deepEqual(find(reportOf('files', because('starting', 'no_heartbeat').cause)), [])
})

test('dev names a failure once, with the log of the process that it belongs to', () => {
  const find = failureFinder('watcher.log', (name) => `${name}.log`, 0)
  assert.deepEqual(find(reportOf('agent-1', 'it exited')), ['agent-1 does not work: it exited; see agent-1.log'])
  assert.deepEqual(find(reportOf('agent-1', 'it exited')), [])
})

test('dev names an imported server that stays without tools, once', () => {
  const find = failureFinder('watcher.log', (name) => (name === 'agent-1' ? 'agent-1.log' : undefined), 0)
  const healthy = (name, hasTools) => [name, { name, status: 'active', isHealthy: true, hasTools }]
  const entities = new Map([healthy('ledger', false), healthy('files', true), healthy('agent-1', false)])
  assert.deepEqual(find([{ entities }]), [])
  assert.deepEqual(Array.from({ length: 30 }, () => find([{ entities }])).flat(), [
    'ledger lists no tools, so it may have refused its login; see watcher.log',
  ])
})

test('dev does not name an instance that neither it nor its watcher runs', () => {
  const entities = new Map([['a', { name: 'stock', status: 'inactive', failure: 'it exited', isWatched: false }]])
  assert.deepEqual(failureFinder('watcher.log', () => undefined, 0)([{ entities }]), [])
})

test('dev names a failure of an earlier run only when the watcher has repeated it', () => {
  const find = failureFinder('watcher.log', () => undefined, 2_000)
  const heard = (heardAtMs) => [{ entities: new Map([['a', { name: 'git', failure: 'it exited', heardAtMs }]]) }]
  assert.deepEqual(find(heard(1_000)), [])
  assert.deepEqual(find(heard(3_000)), ['git does not work: it exited; see watcher.log'])
})
