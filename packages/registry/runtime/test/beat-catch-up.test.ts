import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeptBeat, RegistryState } from '@rollcall/core'
import { type BeatDelta, makeRecord, nodeIdOf } from '@rollcall/protocol'
import { BeatCatchUp, type BeatCursor } from '../src/replication/sync/beat-catch-up.ts'
import { Agent } from './support/agent.ts'
import { SETTINGS } from './support/cluster.ts'

const NOW = 1_795_305_600_000
const self = nodeIdOf(new Uint8Array(32).fill(1))
const peer = nodeIdOf(new Uint8Array(32).fill(2))

const stateOf = (agents: readonly Agent[]): RegistryState => {
  const state = new RegistryState({ self, settings: SETTINGS, run: 1, monotonicMs: 0, ready: true })
  for (const agent of agents) {
    const { id, signer } = agent
    const record = makeRecord({ id, publicKey: signer.publicKey, operations: [agent.registration(NOW)] })
    assert.ok(record.ok)
    state.replace(id, record.value)
  }
  return state
}

/** Makes an entity active by a heartbeat with this time. */
const activate = (state: RegistryState, agent: Agent, timeMs: number): BeatDelta => {
  const live = state.entities.get(agent.id)?.live ?? assert.fail()
  const beat = agent.beat(peer, timeMs)
  live.newest = new KeptBeat(beat)
  live.active = true
  state.leases.set(agent.id, timeMs)
  return { kind: 'beat', id: agent.id, beat }
}

test('L7: a node requests all heartbeats of a member page by page and applies only new ones', async () => {
  const agents = Array.from({ length: 1_300 }, (_, i) => new Agent(i))
  const theirs = stateOf(agents)
  const known = agents.map((agent, i) => activate(theirs, agent, NOW - 200_000 + 7 * i))
  const mine = stateOf(agents)
  for (const [i, agent] of agents.slice(0, 300).entries()) activate(mine, agent, NOW - 200_000 + 7 * i)

  const [asking, answering] = [new BeatCatchUp(mine), new BeatCatchUp(theirs)]
  asking.connected(peer)
  const taken: BeatDelta[] = []
  const pages: number[] = []
  const exchange = {
    ask: async (cursor: BeatCursor) => {
      const page = answering.page(cursor)
      pages.push(page.length)
      return page
    },
    apply: async (beats: readonly BeatDelta[]) => void taken.push(...beats),
  }
  await asking.run(peer, exchange)
  assert.deepEqual(pages, [512, 512, 276, 0])
  assert.deepEqual(
    taken.map(({ id }) => id).sort(),
    known
      .slice(300)
      .map(({ id }) => id)
      .sort(),
  )
  await asking.run(peer, exchange)
  assert.equal(pages.length, 4, 'requested once per connection')
})

test('L7: after a short disconnection a node requests the heartbeats since then, less two skews', async () => {
  const agents = [new Agent(0), new Agent(1)]
  const asking = new BeatCatchUp(stateOf(agents))
  const cursors: BeatCursor[] = []
  const exchange = {
    ask: async (cursor: BeatCursor) => {
      cursors.push(cursor)
      return []
    },
    apply: async () => undefined,
  }
  asking.connected(peer)
  await asking.run(peer, exchange)
  asking.disconnected(peer, NOW)
  asking.connected(peer)
  await asking.run(peer, exchange)
  assert.deepEqual(
    cursors.map(({ sinceMs }) => sinceMs),
    [0, NOW - 2 * SETTINGS.skewMs],
  )
})

test('L7: a page that repeats the previous one ends the requests', async () => {
  const agent = new Agent(0)
  const state = stateOf([agent])
  const beat: BeatDelta = { kind: 'beat', id: agent.id, beat: agent.beat(peer, NOW) }
  const asking = new BeatCatchUp(state)
  asking.connected(peer)
  let asked = 0
  const ask = async (): Promise<BeatDelta[]> => {
    asked++
    return [beat]
  }
  await assert.rejects(asking.run(peer, { ask, apply: async () => undefined }), /not in ascending order/)
  assert.equal(asked, 2)
})

test('L7: heartbeats that are missed while others are requested are requested afterwards', async () => {
  const asking = new BeatCatchUp(stateOf([]))
  const cursors: BeatCursor[] = []
  const exchange = {
    ask: async (cursor: BeatCursor) => {
      // The process stalls while it waits for the last page.
      if (cursors.push(cursor) === 1) asking.missed(peer, NOW)
      return []
    },
    apply: async () => undefined,
  }
  asking.connected(peer)
  await asking.run(peer, exchange)
  await asking.run(peer, exchange)
  assert.deepEqual(
    cursors.map(({ sinceMs }) => sinceMs),
    [0, NOW - 2 * SETTINGS.skewMs],
  )
})
