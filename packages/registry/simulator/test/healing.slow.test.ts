/** Tests that nodes converge after a partition with changes on both sides. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Healing, type HealingInit, measureHealing } from '@rollcall/simulator'

const HEALED_MS = 10_000
const healed = (init: Partial<HealingInit> = {}): Promise<Healing> =>
  measureHealing({ seed: 'healing', sides: [2, 1], entries: 600, changes: 60, splitMs: 600_000, ...init })

test('S1: sync makes three nodes equal within 10 s after a partition of ten minutes with changes on both sides', async () => {
  // A restart discards cached gossip, so all entries arrive by sync. With this seed, no periodic sync is due within the ten
  // seconds: different digests trigger the sync.
  const { equalMs, syncs, takenIn, lacking } = await healed({ seed: 's', restarts: true })
  assert.ok(equalMs <= HEALED_MS, `equal after ${equalMs} ms`)
  assert.ok(syncs.repaired > 0)
  assert.ok(takenIn >= lacking, `${takenIn} entries received, ${lacking} missing`)
  assert.ok(takenIn <= 1.5 * lacking, `${takenIn} entries received, only ${lacking} missing`)
})

test('G4: cached gossip delivers a small number of changes after a partition without a sync', async () => {
  const { equalMs, takenIn } = await healed()
  assert.ok(equalMs <= HEALED_MS, `equal after ${equalMs} ms`)
  assert.equal(takenIn, 0)
})
