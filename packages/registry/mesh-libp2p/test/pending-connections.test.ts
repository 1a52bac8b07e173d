import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { PendingConnections } from '../src/pending-connections.ts'

const filled = (max: number, hosts: readonly string[]) => {
  const pending = new PendingConnections(max)
  const closed: string[] = []
  hosts.forEach((host, i) => {
    pending.add(`${host}:${i}`, { host, close: () => closed.push(`${host}:${i}`) })
  })
  return { pending, closed }
}

describe('C2: pending connections', () => {
  it('of the busiest host are closed first, oldest first', () => {
    const { pending, closed } = filled(3, ['a', 'b', 'b', 'b', 'b'])
    assert.deepEqual(closed, ['b:1', 'b:2'])
    assert.equal(pending.size, 3)
  })

  it('are not closed once they are authenticated', () => {
    const { pending, closed } = filled(2, ['a', 'a'])
    pending.done('a:0')
    pending.done('a:0')
    pending.add('b:9', { host: 'b', close: () => closed.push('b:9') })
    assert.deepEqual(closed, [])
  })
})
