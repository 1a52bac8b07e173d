import assert from 'node:assert/strict'
import { afterEach, describe, it } from 'node:test'
import { TOPICS } from '@rollcall/core'
import { ManualClock } from '@rollcall/testkit'
import { BROADCAST_GRACE_MS } from '../src/settings.ts'
import { Child } from './child.ts'
import { FreezingProxy } from './freezing-proxy.ts'
import { LOOPBACK, Nodes, seed, type TestNode, until } from './support.ts'

const [TRANSITIONS] = TOPICS

/** Removes `/p2p/<id>`, which operators usually omit. */
const bare = (address: string | undefined): string => (address ?? assert.fail('it listens')).replace(/\/p2p\/.*$/, '')

const portOf = (address: string): number => Number(/tcp\/(\d+)/.exec(address)?.[1])

describe('a peer that restarts (G5)', () => {
  const nodes = new Nodes()
  const children: Child[] = []
  const proxies: FreezingProxy[] = []
  afterEach(async () => {
    await nodes.stopAll()
    await Promise.all(children.splice(0).map((child) => child.kill()))
    await Promise.all(proxies.splice(0).map((proxy) => proxy.close()))
  })

  const spawn = async (settings: { seed: number; listen: string[]; join: string[] }): Promise<Child> => {
    const child = new Child(settings)
    children.push(child)
    await until('the child listens', () => child.address !== undefined)
    return child
  }

  const gossipFlows = async (node: TestNode, child: Child, word: string): Promise<void> => {
    node.publish(TRANSITIONS, `to child ${word}`)
    child.send(`from child ${word}`)
    await until(
      `gossip flows both ways ${word}`,
      () => child.has('message', `to child ${word}`) && node.has(`from child ${word}`),
    )
  }

  it('is found by its address, also if it starts late, and again after SIGKILL', async () => {
    const first = await spawn({ seed: 101, listen: [LOOPBACK], join: [] })
    const address = bare(first.address)
    await first.kill()
    const node = await nodes.start({ privateKeySeed: seed(100), join: [address] })

    for (const life of ['late', 'again']) {
      const child = await spawn({ seed: 101, listen: [address], join: [] })
      const upAtMs = performance.now()
      await until(`connected ${life}`, () => node.connected.size === 1)
      const afterMs = performance.now() - upAtMs
      assert.ok(afterMs < 10_000, `${afterMs} ms`)
      await until('the child reports the connection', () => child.has('connected', node.mesh.nodeId))
      await gossipFlows(node, child, life)
      await child.kill()
      await until('the disconnection is reported', () => node.connected.size === 0)
    }
    assert.equal(new Set(node.connections).size, 1, 'the id is unchanged')
  })

  it('is no problem from the moment it is connected, also between two sweeps of the dialer', async () => {
    const earlier = await nodes.start({ privateKeySeed: seed(2) })
    const remembered = [{ id: earlier.mesh.nodeId, addresses: earlier.mesh.addresses() }]
    await earlier.mesh.stop()
    const { mesh } = await nodes.start({ privateKeySeed: seed(1), remembered, clock: new ManualClock() })
    assert.equal(mesh.problems.length, 1)
    await nodes.start({ privateKeySeed: seed(2), join: mesh.addresses() })
    await until('the peer is connected', () => mesh.connectedPeers().length === 1)
    assert.deepEqual(mesh.problems, [])
  })

  it('reconnects while its old connection still looks alive, and gossip works in both directions', async () => {
    const node = await nodes.start({ privateKeySeed: seed(110) })
    const address = bare(node.mesh.addresses()[0])
    const proxy = await FreezingProxy.to(portOf(address))
    proxies.push(proxy)
    const join = [`/ip4/127.0.0.1/tcp/${proxy.port}/ws`]

    const before = await nodes.start({ privateKeySeed: seed(111), join })
    await until('connected', () => node.connected.size === 1 && before.connected.size === 1)
    proxy.freeze()
    await before.mesh.stop()
    const after = await nodes.start({ privateKeySeed: seed(111), join })
    // Must be faster than the broadcast monitor, which would also fix this and has its own test.
    await until('the new one is connected', () => after.connected.size === 1, BROADCAST_GRACE_MS - 1_000)
    assert.equal(after.mesh.nodeId, before.mesh.nodeId)
    await untilBothReceive(node, after)
  })

  for (const [dialer, dialed] of [
    [120, 121],
    [121, 120],
  ] as const) {
    it(`reconnects if node ${dialer} had dialed and node ${dialed} dials after its restart`, async () => {
      const before = await nodes.start({ privateKeySeed: seed(dialed) })
      const proxy = await FreezingProxy.to(portOf(bare(before.mesh.addresses()[0])))
      proxies.push(proxy)
      const join = [`/ip4/127.0.0.1/tcp/${proxy.port}/ws`]
      const node = await nodes.start({ privateKeySeed: seed(dialer), join })
      await until('connected', () => node.connected.size === 1 && before.connected.size === 1)
      proxy.freeze()
      await before.mesh.stop()
      const after = await nodes.start({ privateKeySeed: seed(dialed), join: [bare(node.mesh.addresses()[0])] })
      await until('the new one is connected', () => after.connected.size === 1)
      await untilBothReceive(node, after)
    })
  }

  /** Publishes on both sides until each has received a message. Messages on the old connection are lost. */
  const untilBothReceive = async (a: TestNode, b: TestNode): Promise<void> => {
    let round = 0
    await until('each receives a message of the other', () => {
      a.publish(TRANSITIONS, `a ${round}`)
      b.publish(TRANSITIONS, `b ${round++}`)
      return [a, b].every(({ received }, i) => received.some(({ text }) => text.startsWith(i === 0 ? 'b' : 'a')))
    })
  }

  it('exits after a stop even if a peer is frozen, and prints only its own lines', async () => {
    const node = await nodes.start({ privateKeySeed: seed(130) })
    const proxy = await FreezingProxy.to(portOf(bare(node.mesh.addresses()[0])))
    proxies.push(proxy)
    const join = [`/ip4/127.0.0.1/tcp/${proxy.port}/ws`, '/ip4/127.0.0.1/tcp/1/ws']
    const child = new Child({ seed: 131, listen: [LOOPBACK], join }, { DEBUG: 'libp2p*,*libp2p*' })
    children.push(child)
    await until('connected', () => node.connected.size === 1 && child.has('connected'))
    await gossipFlows(node, child, 'once')
    proxy.freeze()
    child.send('stop')
    await until('it exits', () => child.exitCode !== null, 5_000)
    assert.equal(child.exitCode, 0)
    assert.equal(child.stderr, '')
    const known = new Set(['listening', 'connected', 'message', 'disconnected', 'stopped'])
    assert.ok(child.events.every(({ event }) => known.has(event)))
  })
})
