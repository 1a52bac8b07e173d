/** Gossip of beats and silences, their effect on other nodes, and the limits of a malicious member (L3 to L8a). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  acceptBeat,
  applyGossipedBeat,
  applyRequestedBeat,
  type Effects,
  initialLiveness,
  type Liveness,
  markNewestGossiped,
  type RegistryInput,
} from '@rollcall/core'
import type { Beat, Delta } from '@rollcall/protocol'
import { goodbye, nativeBeat, zyndBeat } from './support/beats.ts'
import { Client, clusterWith, passBeating } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { nodeKeys, ownerOf } from './support/keys.ts'
import { START_MS, type TestNode } from './support/node.ts'
import { SETTINGS } from './support/settings.ts'

const INTERVAL_MS = 30_000
const THRESHOLD_MS = 300_000
const RENEWAL_MS = THRESHOLD_MS / 2 - INTERVAL_MS
const LEASE_MS = THRESHOLD_MS + RENEWAL_MS
const SKEW_MS = 60_000

const started = (count: number): { cluster: Cluster; client: Client } => {
  const cluster = new Cluster({ count })
  const client = clusterWith(cluster)
  client.form = 'zynd'
  return { cluster, client }
}

const shown = (cluster: Cluster, { id }: Client): (string | undefined)[] => cluster.nodes.map((node) => node.shown(id))

/** Sends a message from a member to one node. */
const tell = (
  to: TestNode,
  from: TestNode,
  delta: Delta,
  source: Extract<RegistryInput, { type: 'deltas' }>['source'] = 'gossip',
): Effects => to.step({ type: 'deltas', deltas: [delta], from: from.id, source })

const beatOf = ({ id }: Client, beat: Beat): Delta => ({ kind: 'beat', id, beat })
const silenceOf = ({ id }: Client, timeMs: number): Delta => ({ kind: 'silence', id, timeMs: Math.floor(timeMs) })

const newestOf = (node: TestNode, { id }: Client): number => node.state.entities.get(id)?.live.newest?.timeMs ?? -1

describe('gossip of beats', () => {
  test('L3: contains one beat per entity and renewal period, so that all nodes know a recent one', () => {
    const { cluster, client } = started(3)
    client.beat()
    const sent = cluster.sent.length
    passBeating(cluster, 10 * RENEWAL_MS, [client], () => {
      for (const node of cluster.nodes) {
        assert.equal(node.shown(client.id), 'active')
        assert.ok(client.nowMs - newestOf(node, client) <= RENEWAL_MS + INTERVAL_MS)
      }
    })
    assert.equal(cluster.sent.length - sent, 10)
  })

  test('L3a: is not replaced by beats received on request or by one node alone', () => {
    const owner = ownerOf('e')
    const now = { nodeMs: START_MS + RENEWAL_MS, settings: SETTINGS }
    const isNextDue = (learnt: (live: Liveness, beat: Beat) => unknown): boolean => {
      const live = initialLiveness()
      acceptBeat(live, zyndBeat(owner, START_MS), { id: owner.id, settings: SETTINGS })
      markNewestGossiped(live, home)
      learnt(live, zyndBeat(owner, START_MS + RENEWAL_MS))
      return acceptBeat(live, zyndBeat(owner, START_MS + RENEWAL_MS + 1), { id: owner.id, settings: SETTINGS })
    }
    const [{ id: home } = assert.fail()] = nodeKeys(1)
    assert.equal(
      isNextDue((live, beat) => applyRequestedBeat(live, beat, now)),
      true,
    )
    assert.equal(
      isNextDue((live, beat) => applyGossipedBeat(live, beat, home, now)),
      false,
    )
  })

  test('L3, L4: keeps an entity active without extra messages when it moves between nodes', () => {
    const { cluster, client } = started(3)
    client.beat()
    for (let move = 1; move <= 6; move++) {
      client.connect(cluster.at(move % 3))
      passBeating(cluster, 100_000, [client], () => {
        assert.deepEqual(shown(cluster, client), ['active', 'active', 'active'])
      })
    }
  })
})

describe('the end of a lease', () => {
  test('L4a: makes an entity of a failed node inactive, counted from its last gossiped beat', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    client.beat()
    cluster.stop(one)
    cluster.pass(LEASE_MS - 1_000)
    assert.equal(two.shown(client.id), 'active')
    const reasons: string[] = []
    two.onEffects = ({ transitions }) => reasons.push(...transitions.map(({ reason }) => reason))
    cluster.pass(3_000)
    assert.deepEqual([two.shown(client.id), reasons], ['inactive', ['lease_ended']])
  })

  test('L4: is determined by the time in the beat, including downtime and restarts of the node', () => {
    for (const [awayMs, status] of [
      [LEASE_MS - 2_000, 'active'],
      [LEASE_MS + 1_000, 'inactive'],
    ] as const) {
      const { cluster, client } = started(1)
      const node = cluster.at(0)
      client.beat()
      node.step({ type: 'flush', isLast: false })
      cluster.jump(awayMs)
      node.restart()
      assert.equal(node.shown(client.id), status)
      cluster.pass(4_000)
      assert.equal(node.shown(client.id), 'inactive')
    }
  })

  test('L6: is not needed for entities that were silent before a restart', () => {
    const { cluster, client } = started(1)
    const node = cluster.at(0)
    client.beat()
    cluster.pass(THRESHOLD_MS + 1_000)
    node.step({ type: 'flush', isLast: false })
    node.restart()
    assert.equal(node.shown(client.id), 'inactive')
  })
})

describe('a silence', () => {
  test('L6: has no effect on nodes with a later beat', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    client.beat()
    cluster.jump(INTERVAL_MS)
    client.connect(two)
    passBeating(cluster, THRESHOLD_MS + INTERVAL_MS, [client], () => {
      assert.deepEqual([one.shown(client.id), two.shown(client.id)], ['active', 'active'])
    })
  })

  test('L6a: is delayed if it arrives up to one skew early, and ignored if earlier', () => {
    for (const [earlyMs, counts] of [
      [SKEW_MS - 1_000, true],
      [SKEW_MS + 2_000, false],
    ] as const) {
      const { cluster, client } = started(2)
      const [one, two] = [cluster.at(0), cluster.at(1)]
      client.beat()
      const lastMs = client.nowMs
      cluster.stop(one)
      cluster.pass(THRESHOLD_MS - earlyMs)
      tell(two, one, silenceOf(client, lastMs))
      cluster.pass(earlyMs - 1_000)
      assert.equal(two.shown(client.id), 'active', `${earlyMs} ms early`)
      cluster.pass(3_000)
      assert.equal(two.shown(client.id), counts ? 'inactive' : 'active', `${earlyMs} ms early`)
    }
  })

  test('L6: cannot be postponed by a later one from a member', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    client.beat()
    const lastMs = client.nowMs
    cluster.stop(one)
    cluster.pass(THRESHOLD_MS - 10_000)
    tell(two, one, silenceOf(client, lastMs))
    cluster.pass(12_000, () => tell(two, one, silenceOf(client, two.wallMs - THRESHOLD_MS + SKEW_MS)))
    assert.equal(two.shown(client.id), 'inactive')
  })

  test('L6, L4: prevents reactivation by all beats up to its time, whenever they arrive', () => {
    const { cluster, client } = started(3)
    const [one, two, liar] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    client.beat()
    cluster.jump(1_000)
    const held = zyndBeat(client.owner, client.nowMs)
    one.beat(client.id, held)
    cluster.pass(THRESHOLD_MS + 1_000)
    assert.equal(two.shown(client.id), 'inactive')
    tell(two, liar, beatOf(client, held))
    assert.equal(two.shown(client.id), 'inactive')
  })

  test('L8: is answered with the newest beat by nodes that know a later one', () => {
    const { cluster, client } = started(3)
    const [one, two, three] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    client.beat()
    const firstMs = client.nowMs
    cluster.cut(one, two)
    cluster.cut(one, three)
    // Node 1 receives later beats only from the entity and gossips none of them, because the link is cut.
    cluster.pass(THRESHOLD_MS - 3 * SKEW_MS)
    client.connect(two)
    cluster.prompt = false
    client.beat()
    cluster.underway = []
    cluster.prompt = true
    cluster.pass(3 * SKEW_MS)
    assert.equal(three.shown(client.id), 'active')
    const live = two.state.entities.get(client.id)?.live
    assert.ok(live)
    // Simulates a beat received in response to a request.
    live.gossiped = undefined
    const effects = tell(two, one, silenceOf(client, firstMs))
    assert.deepEqual(
      effects.publish.map(({ kind }) => kind),
      ['beat'],
    )
    assert.ok(newestOf(three, client) > firstMs)
    assert.deepEqual(tell(two, one, silenceOf(client, firstMs)).publish, [], 'once')
  })

  test('L8: is not answered if it is more than two skews early, so it cannot cause traffic', () => {
    const { cluster, client } = started(2)
    client.beat()
    passBeating(cluster, 10 * INTERVAL_MS, [client], () => {
      const two = cluster.at(1)
      for (const backMs of [1, 10_000, 60_000, RENEWAL_MS, THRESHOLD_MS - 2 * SKEW_MS - 1]) {
        const node = client.node
        assert.deepEqual(tell(node, two, silenceOf(client, node.wallMs - backMs)).publish, [])
      }
    })
  })
})

describe('a goodbye', () => {
  test('L8: is answered with the later beat if it was delayed', () => {
    const { cluster, client } = started(3)
    const [one, two, three] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    client.beat()
    cluster.jump(1_000)
    cluster.prompt = false
    one.beat(client.id, goodbye(client.owner, one.id, client.nowMs))
    const held = cluster.sent.at(-1)
    assert.ok(held)
    cluster.underway = []
    cluster.prompt = true
    cluster.jump(1_000)
    client.connect(two)
    client.beat()
    cluster.replay(held, two)
    cluster.replay(held, three)
    assert.deepEqual([two.shown(client.id), three.shown(client.id)], ['active', 'active'])
  })

  test('L7a: is ignored in responses, where other nodes could not contradict it', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    client.beat()
    cluster.jump(1_000)
    tell(two, one, beatOf(client, goodbye(client.owner, one.id, client.nowMs)), 'sync')
    assert.equal(two.shown(client.id), 'active')
  })
})

describe('beats on request', () => {
  test('L7: make entities active on a node that starts with an empty disk, after one sync', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    client.beat()
    two.wipe(false)
    cluster.sync(one, two)
    assert.equal(two.shown(client.id), 'active')
  })

  test('L7: are listed from a position on, ordered by second and id', () => {
    const cluster = new Cluster({ count: 1 })
    const node = cluster.at(0)
    const clients = Array.from({ length: 9 }, (_, i) => new Client({ cluster, node, owner: ownerOf(`many ${i}`) }))
    for (const [i, client] of clients.entries()) {
      client.register()
      client.beat()
      if (i % 3 === 2) cluster.jump(1_000)
    }
    const all = [...node.state.leases.from(0, undefined)]
    assert.equal(all.length, clients.length)
    for (const [i, id] of all.entries()) {
      const timeMs = node.state.entities.get(id)?.live.newest?.timeMs ?? 0
      assert.deepEqual([...node.state.leases.from(timeMs, id)], all.slice(i + 1))
    }
  })
})

describe('two processes with one key', () => {
  test('L8a: at two nodes are detected within one renewal period and two intervals', () => {
    const { cluster, client } = started(2)
    const twin = new Client({ cluster, node: cluster.at(1), address: 'twin' })
    twin.form = 'zynd'
    twin.offsetMs = 500
    client.beat()
    const notices: string[] = []
    for (const node of cluster.nodes) {
      const before = node.onEffects
      node.onEffects = (effects) => {
        notices.push(...effects.notices.flatMap((notice) => (notice.type === 'duplicate_instance' ? [notice.id] : [])))
        before(effects)
      }
    }
    passBeating(cluster, RENEWAL_MS + 2 * INTERVAL_MS, [client, twin])
    assert.ok(notices.includes(client.id))
  })

  test('L8b: at one node are detected when the older session continues, with both addresses', () => {
    const { cluster, client } = started(1)
    client.beat()
    cluster.jump(1_000)
    const twin = new Client({ cluster, node: cluster.at(0), address: 'twin' })
    twin.beat()
    cluster.jump(1_000)
    const [notice] = client.beat().effects.notices
    assert.deepEqual(notice, { type: 'duplicate_instance', id: client.id, address: 'client', other: 'twin' })
  })

  test('L8b: are not reported after a reconnection, or after a return to a previous node', () => {
    const { cluster, client } = started(2)
    for (const node of [cluster.at(0), cluster.at(1), cluster.at(0), cluster.at(0)]) {
      client.connect(node)
      for (let i = 0; i < 6; i++) {
        cluster.jump(INTERVAL_MS)
        assert.deepEqual(
          client.beat().effects.notices.filter(({ type }) => type === 'duplicate_instance'),
          [],
        )
      }
    }
  })
})

describe('a malicious member', () => {
  test('L6, L8: cannot make an active entity inactive by any silences', () => {
    const { cluster, client } = started(3)
    const liar = cluster.at(2)
    client.beat()
    passBeating(cluster, 3 * THRESHOLD_MS, [client], () => {
      for (const node of [cluster.at(0), cluster.at(1)]) {
        const newest = node.state.entities.get(client.id)?.live.newest
        // Repeats the last captured beat, and sends silences for all times until now.
        if (newest !== undefined) tell(node, liar, beatOf(client, newest))
        for (const backMs of [0, INTERVAL_MS, RENEWAL_MS, THRESHOLD_MS - SKEW_MS, THRESHOLD_MS, LEASE_MS])
          tell(node, liar, silenceOf(client, node.wallMs - backMs))
        assert.equal(node.shown(client.id), 'active')
      }
    })
  })

  test('L4, L5: cannot keep a dead entity active by repeating its last beat', () => {
    const { cluster, client } = started(3)
    const [one, two, liar] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    const last = zyndBeat(client.owner, client.nowMs)
    one.beat(client.id, last)
    // The home node fails too, so no node reports the silence.
    cluster.stop(one)
    cluster.pass(LEASE_MS + 2_000, () => {
      tell(two, liar, beatOf(client, last))
    })
    assert.equal(two.shown(client.id), 'inactive')
    tell(two, liar, beatOf(client, last), 'sync')
    assert.equal(two.shown(client.id), 'inactive')
  })

  test('I3: cannot become the home node with a native beat that another node accepted', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const beat = nativeBeat(client.owner, one.id, client.nowMs)
    tell(two, two, beatOf(client, beat))
    assert.equal(two.state.entities.get(client.id)?.live.home, one.id)
  })
})
