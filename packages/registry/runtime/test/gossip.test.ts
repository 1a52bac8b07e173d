import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Mesh, RegistryState } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import { entryDelta, makeTombstone, nodeIdOf } from '@rollcall/protocol'
import { CountingMetrics, ManualClock } from '@rollcall/testkit'
import { Gossip, type GossipInit } from '../src/replication/gossip/gossip.ts'
import { Agent } from './support/agent.ts'
import { SETTINGS } from './support/cluster.ts'

const signer = nativeSigner(new Uint8Array(32).fill(1))
const self = nodeIdOf(signer.publicKey)

test('G4b: a node resends the requested messages up to the first that it no longer has', () => {
  const clock = new ManualClock()
  const state = new RegistryState({ self, settings: SETTINGS, run: 1, monotonicMs: 0, ready: true })
  const published: Uint8Array[] = []
  const mesh: Pick<Mesh, 'publish'> = { publish: (_topic, message) => void published.push(message) }
  const metrics = new CountingMetrics()
  // Omits what only receiving needs.
  const said = { state, clock, signer, mesh, metrics, batchWindowMs: 50, bytesMax: 65_536 }
  const gossip = new Gossip(said as unknown as GossipInit)
  const agent = new Agent(1)
  const { id } = agent
  const { publicKey } = agent.signer
  const operation = agent.deregistration(clock.wallMs())
  const tombstone = makeTombstone({ id, publicKey, operation, registration: undefined })
  assert.ok(tombstone.ok)
  for (let number = 1; number <= 600; number++) {
    gossip.announce([entryDelta(tombstone.value)])
    gossip.flush()
  }
  assert.equal(published.length, 600)
  assert.deepEqual([...gossip.sealed(gossip.run, 598, 700)], published.slice(597))
  assert.deepEqual([...gossip.sealed(gossip.run, 89, 90)], published.slice(88, 90))
  // The requester numbers the messages from the first one on, so none may be skipped.
  assert.deepEqual([...gossip.sealed(gossip.run, 88, 90)], [])
  assert.deepEqual([...gossip.sealed(gossip.run + 1, 598, 600)], [])
})
