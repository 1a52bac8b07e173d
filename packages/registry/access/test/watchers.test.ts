import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nativeSigner } from '@rollcall/identity/node'
import { lastingProofJson } from '@rollcall/protocol'
import { lastingIdOf } from '../src/watchers.ts'

test('a lasting id counts only if its key and that of the watcher have signed each other', () => {
  const [lasting, watcher, other] = [1, 2, 3].map((byte) => nativeSigner(new Uint8Array(32).fill(byte)))
  const idWith = (watcherProof) =>
    lastingIdOf(
      { vitals: { entity: () => ({ record: { publicKey: watcher.publicKey, profile: { watcherProof } } }) } },
      'own id',
    )
  const [proof, ofOther] = [lastingProofJson(lasting, watcher), lastingProofJson(lasting, other)]
  assert.equal(idWith(proof), proof.entity_id)
  for (const member of ['signature', 'countersignature'])
    for (const value of [ofOther[member], '']) assert.equal(idWith({ ...proof, [member]: value }), 'own id')
})
