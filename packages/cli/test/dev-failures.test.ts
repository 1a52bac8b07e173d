import assert from 'node:assert/strict'
import { test } from 'node:test'
import { because } from '@rollcall/protocol'
import { failureFinder } from '../src/dev/failures.ts'

const reportOf = (name, failure) => [{ entities: new Map([[name, { name, status: 'inactive', failure }]]) }]

test('dev does not name a server that only waits for its first heartbeat', () => {
  const find = failureFinder(() => 'watcher.log')
  assert.deepEqual(find(reportOf('files', because('starting', 'no_heartbeat').cause)), [])
})

test('dev names a failure once, with the log of the process that it belongs to', () => {
  const find = failureFinder((name) => `${name}.log`)
  assert.deepEqual(find(reportOf('agent-1', 'it exited')), ['agent-1 does not work: it exited; see agent-1.log'])
  assert.deepEqual(find(reportOf('agent-1', 'it exited')), [])
})
