import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Mesh, RegistryState } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import { type Delta, encodeTransitions, entryDelta, makeRecord, nodeIdOf, sealEnvelope } from '@rollcall/protocol'
import { CountingMetrics, inlineVerifier, ManualClock, testMember } from '@rollcall/testkit'
import { SignatureVerifier } from '../src/engine/signature-verifier.ts'
import { Gossip, type GossipInit } from '../src/replication/gossip/gossip.ts'
import { Agent } from './support/agent.ts'
import { SETTINGS } from './support/cluster.ts'

const NOW = 1_795_305_600_000
const member = testMember(nativeSigner(new Uint8Array(32).fill(2)))
const origin = nodeIdOf(member.publicKey)

/** The registration of an agent, signed by `signer`. */
const registrationOf = (agent: Agent, signer = agent): Delta => {
  const operation = { ...agent.registration(NOW), signature: signer.registration(NOW).signature }
  const record = makeRecord({ id: agent.id, publicKey: agent.signer.publicKey, operations: [operation] })
  assert.ok(record.ok)
  return entryDelta(record.value)
}

const beatOf = (agent: Agent): Delta => ({ kind: 'beat', id: agent.id, beat: agent.beat(origin, NOW) })

/** Sends one message with these deltas to a node without entries. */
const receive = async (deltas: readonly Delta[]) => {
  const self = nodeIdOf(new Uint8Array(32).fill(1))
  const state = new RegistryState({ self, settings: SETTINGS, run: 1, monotonicMs: 0, ready: true })
  const mesh: Pick<Mesh, 'nodeId'> = { nodeId: self }
  const fetched: string[] = []
  const init = {
    state,
    mesh,
    clock: new ManualClock(),
    metrics: new CountingMetrics(),
    log: { warn: () => undefined },
    membership: { admits: () => Promise.resolve(true) },
    signatures: new SignatureVerifier(inlineVerifier, state),
    fairQueue: { next: () => Promise.resolve() },
    gaps: { arrived: () => undefined },
    earlyBeats: { add: () => undefined },
    contents: { missingFor: () => [] },
    bytesMax: 65_536,
    submit: () => true,
    fetch: (id: string) => void fetched.push(id),
  }
  const payload = encodeTransitions({ run: 1, number: 1, sentAtMs: NOW, deltas }, nodeIdOf(member.publicKey))
  const verdict = await new Gossip(init as unknown as GossipInit).receive(sealEnvelope('transitions', payload, member))
  return { verdict, fetched }
}

describe('G3a: a message with several entries', () => {
  const [known, unknown, forger] = [new Agent(1), new Agent(2), new Agent(3)]

  test('is accepted if one was verified, and the records to verify the others are requested', async () => {
    const result = await receive([registrationOf(known), beatOf(unknown)])
    assert.deepEqual(result, { verdict: 'accept', fetched: [unknown.id] })
  })

  test('is ignored if none can be verified yet', async () => {
    const result = await receive([beatOf(known), beatOf(unknown)])
    assert.deepEqual(result, { verdict: 'ignore', fetched: [known.id, unknown.id] })
  })

  test('is rejected if one has an invalid signature', async () => {
    const result = await receive([registrationOf(known), registrationOf(unknown, forger)])
    assert.deepEqual(result, { verdict: 'reject', fetched: [] })
  })
})
