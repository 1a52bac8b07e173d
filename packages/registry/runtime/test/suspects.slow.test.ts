/** Suspect entities, on real runtimes with a manual clock and the default times. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { routable, type Session } from '@rollcall/core'
import { deltaLayout, type GoodbyeReason } from '@rollcall/protocol'
import { Agent } from './support/agent.ts'
import { type TestCluster, type TestNode, withCluster } from './support/cluster.ts'
import { gossipOf } from './support/other-version.ts'

const agent = new Agent(1)

/** Registers the agent at `node`, and sends two beats, of which gossip carries only the first. */
const connect = async (cluster: TestCluster, node: TestNode, who: Agent = agent): Promise<Session> => {
  await node.register(who)
  const session = node.session(who)
  for (let i = 0; i < 2; i++) {
    await node.beat(who, session)
    await cluster.pass(1_000)
  }
  return session
}

/** Returns how each running node shows the agent. */
const shown = ({ nodes }: TestCluster, who: Agent = agent): Promise<string[]> =>
  Promise.all(
    nodes
      .filter(({ runtime }) => runtime !== undefined)
      .map(async (node) => {
        const view = await node.view(who)
        return view?.suspect === true ? `${view.status} suspect` : (view?.inactiveReason ?? String(view?.status))
      }),
  )

const all = (text: string, count = 3): string[] => Array(count).fill(text)

const suspicionsOn = (node: TestNode): string[] => {
  const seen: string[] = []
  node.registry.events.subscribe({
    listener: ({ type, reason }) =>
      void (/suspect|recovered/.test(type) && seen.push(`${type} ${reason ?? ''}`.trim())),
  })
  return seen
}

const sayGoodbye = (cluster: TestCluster, node: TestNode, session: Session, reason?: GoodbyeReason) => {
  const beat = agent.beat(node.id, node.nowMs(), 'inactive', reason)
  return cluster.until(node.registry.heartbeats.receive(agent.id, beat, { requestId: 'g', address: '::1', session }))
}

test('U1: suspects are left out of an answer only while it has a healthy entity', () => {
  const [healthy, suspect, inactive] = [
    { status: 'active', suspect: false },
    { status: 'active', suspect: true },
    { status: 'inactive', suspect: false },
  ] as const
  assert.deepEqual(routable([suspect, healthy, inactive]), [healthy])
  assert.deepEqual(routable([suspect, inactive]), [suspect])
})

test('U1, U2: a lost connection makes a suspect on all nodes after 2 s, and the status ends at the threshold', async () => {
  await withCluster(3, async (cluster) => {
    const seen = suspicionsOn(cluster.node(2))
    const session = await connect(cluster, cluster.node(0))
    session.close()
    await cluster.pass(1_900)
    assert.deepEqual(await shown(cluster), all('active'))
    await cluster.pass(400)
    assert.deepEqual(await shown(cluster), all('active suspect'))
    await cluster.pass(290_000)
    assert.deepEqual(await shown(cluster), all('active suspect'))
    await cluster.pass(10_000)
    assert.deepEqual(await shown(cluster), all('silence'))
    assert.deepEqual([seen, cluster.node(2).state.suspects.size], [['suspect connection_lost'], 0])
  })
})

test('U2: a connection that closes while its first beat is verified counts as lost', async () => {
  await withCluster(1, async (cluster) => {
    const node = cluster.node(0)
    await node.register(agent)
    const session = node.registry.heartbeats.openSession({ kind: 'native', entities: [], onRevoked() {}, onMoved() {} })
    const sent = node.send(agent, session)
    session.close()
    assert.equal(await cluster.until(sent), 'accepted')
    await cluster.pass(2_300)
    assert.deepEqual(await shown(cluster), ['active suspect'])
  })
})

test('U2: a session that never sent a beat makes no suspect, and neither does one that is replaced in time', async () => {
  await withCluster(3, async (cluster) => {
    const seen = cluster.nodes.map(suspicionsOn)
    let session = await connect(cluster, cluster.node(0))
    cluster
      .node(0)
      .registry.heartbeats.openSession({ kind: 'zynd', entities: [agent.id], onRevoked() {}, onMoved() {} })
      .close()
    await cluster.pass(3_000)
    for (const node of [cluster.node(0), cluster.node(1), cluster.node(0)]) {
      session.close()
      await cluster.pass(1_500)
      session = node.session(agent)
      await node.beat(agent, session)
      await cluster.pass(3_000)
    }
    assert.deepEqual(seen.flat(), [])
  })
})

test('U3, U4: an answer to a ping, or the first beat of a new connection, ends a suspicion everywhere at once', async () => {
  await withCluster(3, async (cluster) => {
    const seen = suspicionsOn(cluster.node(2))
    const session = await connect(cluster, cluster.node(0))
    for (const comeBack of [() => session.resume(), () => session.resume(), () => cluster.node(1).beat(agent)]) {
      session.stall()
      await cluster.pass(300)
      assert.deepEqual(await shown(cluster), all('active suspect'))
      await comeBack()
      await cluster.pass(300)
      assert.deepEqual(await shown(cluster), all('active'))
    }
    assert.deepEqual(seen, Array(3).fill(['suspect connection_lost', 'recovered']).flat())
  })
})

test('U3: a false report is refuted at once, whichever time it names, and a true one still counts after it', async () => {
  await withCluster(4, async (cluster) => {
    const [home, via] = [cluster.node(0), cluster.node(3)]
    const session = await connect(cluster, home)
    const liar = gossipOf(via)
    const newestMs = (await home.view(agent))?.lastBeatMs ?? 0
    for (const timeMs of [newestMs - 1, newestMs, newestMs + 100_000]) {
      liar.send(deltaLayout({ kind: 'suspicion', id: agent.id, timeMs, count: 7, isRefuted: false }))
      await cluster.pass(300)
      assert.deepEqual(await shown(cluster), all('active', 4))
    }
    assert.ok(cluster.node(1).metrics.counted('suspicions_total', { reason: 'connection_lost' }) >= 2)
    session.close()
    await cluster.pass(2_300)
    assert.deepEqual(await shown(cluster), all('active suspect', 4))
    await cluster.node(1).beat(agent)
    await cluster.pass(300)
    assert.deepEqual(await shown(cluster), all('active', 4))
  })
})

test('U5: the entities of an unreachable node are suspect only where it is unreachable, until they turn up', async () => {
  await withCluster(3, async (cluster) => {
    const [home, near, far] = [cluster.node(0), cluster.node(1), cluster.node(2)]
    const seen = suspicionsOn(far)
    await connect(cluster, home)
    cluster.network.partition([home.id, near.id], [far.id])
    await cluster.pass(17_000)
    assert.deepEqual(await shown(cluster), ['active', 'active', 'active suspect'])
    cluster.network.heal()
    await cluster.pass(40_000)
    assert.deepEqual(await shown(cluster), all('active'))
    await home.crash()
    await cluster.pass(17_000)
    assert.deepEqual(await shown(cluster), all('active suspect', 2))
    await near.beat(agent)
    await cluster.pass(300)
    assert.deepEqual(await shown(cluster), all('active', 2))
    assert.deepEqual(seen, Array(2).fill(['suspect node_unreachable', 'recovered']).flat())
  })
})

test('U5: a drain and a slow restart make no suspect, except of an entity that never returns', async () => {
  await withCluster(3, async (cluster) => {
    const [home, dead] = [cluster.node(0), new Agent(2)]
    const seen = suspicionsOn(cluster.node(2))
    const session = await connect(cluster, home)
    await connect(cluster, home, dead)
    home.runtime?.drain()
    session.close()
    await cluster.pass(5_000)
    await home.stop()
    await cluster.pass(30_000)
    await cluster.until(home.start())
    await cluster.pass(5_000)
    await home.beat(agent)
    await cluster.pass(30_000)
    assert.deepEqual(seen, [])
    await cluster.pass(20_000)
    assert.deepEqual([await shown(cluster), await shown(cluster, dead)], [all('active'), all('active suspect')])
  })
})

test('U6: a node that was down has the goodbyes and suspicions that it missed when it is ready', async () => {
  await withCluster(3, async (cluster) => {
    const [home, absent, crashed] = [cluster.node(0), cluster.node(2), new Agent(2)]
    const [session, other] = [await connect(cluster, home), await connect(cluster, home, crashed)]
    await absent.stop()
    await sayGoodbye(cluster, home, session, 'stopped')
    other.close()
    await cluster.pass(8_000)
    await cluster.until(absent.start())
    for (let i = 0; i < 2_000 && !absent.isReady; i++) await cluster.pass(5)
    assert.deepEqual([await shown(cluster), await shown(cluster, crashed)], [all('stopped'), all('active suspect')])
  })
})

test('U7: all nodes show the reason of a goodbye, also from a draining node and after a restart', async () => {
  await withCluster(2, async (cluster) => {
    const [home, other] = [cluster.node(0), cluster.node(1)]
    const reasons: unknown[] = []
    other.registry.events.subscribe({
      listener: (event) => void (event.type === 'inactive' && reasons.push(event.goodbyeReason)),
    })
    const session = await connect(cluster, home)
    home.runtime?.drain()
    for (const reason of ['check_failed', undefined, 'exited'] as const) {
      assert.equal((await sayGoodbye(cluster, home, session, reason)).outcome, 'accepted')
      await cluster.pass(300)
      assert.deepEqual(await shown(cluster), all(reason ?? 'goodbye', 2))
    }
    assert.deepEqual(reasons, ['check_failed'])
    await other.stop()
    await cluster.until(other.start())
    assert.deepEqual(await shown(cluster), all('exited', 2))
  })
})
