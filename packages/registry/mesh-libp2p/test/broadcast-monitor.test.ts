import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type NodeId, parseNodeId } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { BroadcastMonitor } from '../src/broadcast-monitor.ts'
import { BROADCAST_GRACE_MS } from '../src/settings.ts'

const peer = parseNodeId('12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB')
assert.ok(peer)
const NOBODY: ReadonlySet<NodeId> = new Set()
const PEER: ReadonlySet<NodeId> = new Set([peer])

const bench = () => {
  const clock = new ManualClock()
  const events: string[] = []
  const monitor = new BroadcastMonitor({
    clock,
    abandon: () => events.push('abandoned'),
    onReached: () => events.push('reached'),
    onLost: () => events.push('lost'),
  })
  return { clock, events, monitor }
}

describe('BroadcastMonitor', () => {
  it('reports a peer once gossip works, and its loss when the connection is gone', () => {
    const { events, monitor } = bench()
    monitor.check(PEER, NOBODY)
    assert.deepEqual(events, [])
    monitor.check(PEER, PEER)
    monitor.check(PEER, PEER)
    monitor.check(NOBODY, NOBODY)
    monitor.check(NOBODY, NOBODY)
    assert.deepEqual(events, ['reached', 'lost'])
  })

  it('does not report the loss of a peer that it never reported', () => {
    const { events, monitor } = bench()
    monitor.check(PEER, NOBODY)
    monitor.check(NOBODY, NOBODY)
    assert.deepEqual(events, [])
  })

  it('closes connections without working gossip after each grace period', () => {
    const { clock, events, monitor } = bench()
    monitor.check(PEER, NOBODY)
    clock.advance(BROADCAST_GRACE_MS - 1)
    monitor.check(PEER, NOBODY)
    assert.deepEqual(events, [])
    clock.advance(1)
    monitor.check(PEER, NOBODY)
    monitor.check(PEER, NOBODY)
    assert.deepEqual(events, ['abandoned'])
    clock.advance(BROADCAST_GRACE_MS)
    monitor.check(PEER, NOBODY)
    assert.deepEqual(events, ['abandoned', 'abandoned'])
  })

  it('restarts the grace period when gossip stops working', () => {
    const { clock, events, monitor } = bench()
    monitor.check(PEER, PEER)
    clock.advance(3_600_000)
    monitor.check(PEER, NOBODY)
    assert.deepEqual(events, ['reached'])
    clock.advance(BROADCAST_GRACE_MS)
    monitor.check(PEER, NOBODY)
    assert.deepEqual(events, ['reached', 'abandoned'])
    monitor.check(NOBODY, NOBODY)
    assert.deepEqual(events, ['reached', 'abandoned', 'lost'])
  })
})
