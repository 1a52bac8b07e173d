import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { parseNodeId } from '@rollcall/protocol'
import { RequestGate } from '../src/request-gate.ts'

const node = (text: string) => parseNodeId(text) ?? assert.fail(text)
const A = node('12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB')
const B = node('12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq')
const never = new AbortController().signal

describe('RequestGate', () => {
  it('runs and queues a bounded number of requests and rejects the next', async () => {
    const gate = new RequestGate({ runningMax: 2, runningPerPeerMax: 2, waitingMax: 1, waitingPerPeerMax: 1 })
    const [first, second] = await Promise.all([gate.enter(A, never), gate.enter(A, never)])
    const third = gate.enter(A, never)
    assert.equal(gate.waiting, 1)
    assert.equal(await gate.enter(A, never), undefined)
    first?.()
    first?.()
    const leaveThird = await third
    assert.equal(gate.waiting, 0)
    assert.equal(gate.isFree(A), false, 'releasing a slot twice frees one slot')
    second?.()
    leaveThird?.()
    assert.equal(gate.isFree(A), true)
  })

  it('skips peers at their own limit, and otherwise keeps the order', async () => {
    const gate = new RequestGate({ runningMax: 2, runningPerPeerMax: 1, waitingMax: 10, waitingPerPeerMax: 10 })
    const order: string[] = []
    const enter = async (name: string, peer: typeof A) => {
      const leave = await gate.enter(peer, never)
      order.push(name)
      return leave
    }
    const a1 = await enter('a1', A)
    const waiting = [enter('a2', A), enter('a3', A)]
    const b1 = await enter('b1', B)
    assert.deepEqual(order, ['a1', 'b1'])
    b1?.()
    assert.deepEqual(order, ['a1', 'b1'], 'the free slot does not go to the peer at its limit')
    a1?.()
    const a2 = await waiting[0]
    assert.deepEqual(order, ['a1', 'b1', 'a2'])
    a2?.()
    await waiting[1]
    assert.deepEqual(order, ['a1', 'b1', 'a2', 'a3'])
  })

  it('G7: a peer with many requests can neither fill the queue nor take the next free slot', async () => {
    const gate = new RequestGate({ runningMax: 2, runningPerPeerMax: 2, waitingMax: 10, waitingPerPeerMax: 3 })
    const running = [await gate.enter(A, never), await gate.enter(A, never)]
    const order: string[] = []
    const waiting = [A, A, A, B].map(async (peer) => {
      const leave = await gate.enter(peer, never)
      order.push(peer === A ? 'a' : 'b')
      return leave
    })
    assert.equal(await gate.enter(A, never), undefined)
    running[0]?.()
    ;(await waiting[3])?.()
    assert.deepEqual(order, ['b'])
    await waiting[0]
    assert.deepEqual(order, ['b', 'a'])
  })

  it('removes a queued request that is aborted', async () => {
    const gate = new RequestGate({ runningMax: 1, runningPerPeerMax: 1, waitingMax: 1, waitingPerPeerMax: 1 })
    const leave = await gate.enter(A, never)
    const abort = new AbortController()
    const waiting = gate.enter(A, abort.signal)
    abort.abort(new Error('aborted by the caller'))
    await assert.rejects(waiting, /aborted by the caller/)
    await assert.rejects(gate.enter(A, abort.signal), /aborted by the caller/)
    assert.equal(gate.waiting, 0)
    leave?.()
    assert.equal(gate.isFree(A), true)
  })
})
