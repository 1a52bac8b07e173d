import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeptBeat, RegistryState } from '@rollcall/core'
import {
  type Delta,
  type EntryDelta,
  entryDelta,
  makeDeveloperRecord,
  makeRecord,
  makeTombstone,
  nodeIdOf,
  type Operation,
  type Result,
  type Verifier,
} from '@rollcall/protocol'
import { inlineVerifier } from '@rollcall/testkit'
import { keysIn, SignatureVerifier } from '../src/engine/signature-verifier.ts'
import { Agent } from './support/agent.ts'
import { SETTINGS } from './support/cluster.ts'
import { Developer } from './support/developer.ts'

const NOW = 1_795_305_600_000
const self = nodeIdOf(new Uint8Array(32).fill(1))

const value = <T>(result: Result<T>): T => {
  if (!result.ok) throw new Error(result.message)
  return result.value
}

const recordOf = ({ id, signer }: Developer, operation: Operation): EntryDelta => {
  const { publicKey } = signer
  return entryDelta(value(makeDeveloperRecord({ id, publicKey, operations: [operation] })))
}

const tombstoneOf = ({ id, signer }: Developer, operation: Operation): Delta => {
  const fields = { id, publicKey: signer.publicKey, operation: operation, registration: undefined }
  return entryDelta(value(makeTombstone(fields)))
}

const emptyState = (): RegistryState =>
  new RegistryState({
    self,
    settings: SETTINGS,
    run: 1,
    monotonicMs: 0,
    ready: true,
  })

test('I3, G3: a developer entry of a peer requires valid developer signatures for all its operations', async () => {
  const state = emptyState()
  const signatures = new SignatureVerifier(inlineVerifier, state)
  const [alice, mallory] = [new Developer(1), new Developer(2)]
  const claim = alice.registration(NOW, { handle: 'alice' })
  const forged = { ...claim, signature: mallory.registration(NOW, { handle: 'alice' }).signature }
  const changed = { ...claim, text: claim.text.replace('"alice"', '"mallory"') }
  assert.equal(await signatures.verifyDelta(recordOf(alice, claim)), 'valid')
  assert.equal(await signatures.verifyDelta(recordOf(alice, forged)), 'invalid')
  assert.equal(await signatures.verifyDelta(recordOf(alice, changed)), 'invalid')
  const end = alice.deregistration(NOW)
  assert.equal(await signatures.verifyDelta(tombstoneOf(alice, end)), 'valid')
  assert.equal(await signatures.verifyDelta(tombstoneOf(alice, { ...end, signature: forged.signature })), 'invalid')
  // Only an identical stored entry was verified before.
  const held = recordOf(alice, claim)
  state.replace(alice.id, held.entry)
  assert.equal(await signatures.verifyDelta(held), 'valid')
  assert.equal(await signatures.verifyDelta(recordOf(alice, forged)), 'invalid')
})

const recordBy = ({ id, signer }: Agent, operations: readonly Operation[]): EntryDelta => {
  const { publicKey } = signer
  return entryDelta(value(makeRecord({ id, publicKey, operations })))
}

test('I3: a newer version of a stored record requires valid signatures for all new operations', async () => {
  const state = emptyState()
  let verified = 0
  const counting: Verifier = {
    verify(publicKey, message, signature) {
      verified++
      return inlineVerifier.verify(publicKey, message, signature)
    },
  }
  const signatures = new SignatureVerifier(counting, state)
  const agent = new Agent(1)
  const registration = agent.registration(NOW)
  const update = agent.update(NOW + 1, { summary: 'Newer.' })
  const { signature } = update
  assert.equal(await signatures.verifyDelta(recordBy(agent, [registration, update])), 'valid')
  assert.equal(verified, 2)

  state.replace(agent.id, recordBy(agent, [registration]).entry)
  verified = 0
  assert.equal(await signatures.verifyDelta(recordBy(agent, [registration, update])), 'valid')
  assert.equal(verified, 1)
  // A different signature or content was never verified.
  const lies: Operation[][] = [
    [registration, { ...update, signature: registration.signature }],
    [{ ...registration, signature }, update],
    [{ ...registration, text: registration.text.replace('the weather', 'the stars') }, update],
    [{ ...agent.registration(NOW, { summary: 'Another.' }), signature: registration.signature }, update],
  ]
  for (const operations of lies) assert.equal(await signatures.verifyDelta(recordBy(agent, operations)), 'invalid')
})

test("I3: a verified signature of an entity is not accepted in place of its developer's", async () => {
  const state = emptyState()
  const signatures = new SignatureVerifier(inlineVerifier, state)
  const [agent, developer] = [new Agent(1), new Developer(1)]
  const registration = agent.registration(NOW, developer.proofOf(agent))
  const update = agent.update(NOW + 1, { summary: 'Newer.' })
  const held = recordBy(agent, [registration, update])
  assert.equal(await signatures.verifyDelta(held), 'valid')
  state.replace(agent.id, held.entry)
  assert.equal(await signatures.verifyDelta(recordBy(agent, [registration, { ...update, by: 'developer' }])), 'invalid')
})

test('I3, L3: a heartbeat requires the signature of its entity, known here or in the same message; a silence that of its message', async () => {
  const state = emptyState()
  let verified = 0
  const signatures = new SignatureVerifier(
    {
      verify(...check) {
        verified++
        return inlineVerifier.verify(...check)
      },
    },
    state,
  )
  const [agent, other] = [new Agent(1), new Agent(2)]
  const record = recordBy(agent, [agent.registration(NOW)])
  const beat: Delta = { kind: 'beat', id: agent.id, beat: agent.beat(self, NOW) }
  assert.equal(await signatures.verifyDelta(beat), 'unknown')
  assert.equal(await signatures.verifyDelta(beat, keysIn([record, beat])), 'valid')
  const held = state.replace(agent.id, record.entry)
  assert.equal(await signatures.verifyDelta(beat), 'valid')
  assert.equal(await signatures.verifyDelta({ ...beat, beat: other.beat(self, NOW) }), 'invalid')
  // Several nodes send the newest heartbeat, which is verified once.
  held.live.newest = new KeptBeat(beat.beat)
  verified = 0
  assert.equal(await signatures.verifyDelta(beat), 'valid')
  assert.equal(await signatures.verifyDelta({ kind: 'silence', id: agent.id, timeMs: NOW }), 'valid')
  assert.equal(verified, 0)
})
