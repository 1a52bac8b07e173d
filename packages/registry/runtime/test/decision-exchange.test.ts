/** What a comparison of decisions reports to a starting node, which waits for it before it becomes ready (S4). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_DECISIONS_MAX, encode, hashOfToken, signDecision, tokenIdOf } from '@rollcall/protocol'
import { ManualClock, testClusterSigner } from '@rollcall/testkit'
import { DecisionExchange } from '../src/replication/decision-exchange.ts'

const tokenId = tokenIdOf(hashOfToken('rcc_first'))
const revocation = signDecision(testClusterSigner, { kind: 'revoke', tokenId, subjects: [], issuedAtMs: 1 })

/** A node whose peer has one decision more. */
const behind = ({ size = 0, hasRoom = () => true }) => {
  const stored = []
  const exchange = new DecisionExchange({
    state: { decisions: { size, digest: Uint8Array.of(1), all: () => stored } },
    clusterKey: testClusterSigner.publicKey,
    mesh: { request: async () => encode([stored.length === 0 ? [revocation] : []]) },
    clock: new ManualClock(),
    log: { debug: () => undefined },
    signatures: { verify: async () => true },
    submit: ({ decision }) => hasRoom() && stored.push(decision) > 0,
    settled: async () => undefined,
  })
  return { exchange, stored }
}

test('S4: a comparison is not complete while the queue has no room for a decision', async () => {
  let hasRoom = false
  const { exchange, stored } = behind({ hasRoom: () => hasRoom })
  assert.deepEqual([await exchange.compare('peer'), exchange.isRevoked(tokenId)], [false, true])
  hasRoom = true
  assert.deepEqual([await exchange.compare('peer'), stored.length], [true, 1])
})

test('S4: a node that has the maximum of decisions does not wait for more', async () => {
  const { exchange, stored } = behind({ size: ALL_DECISIONS_MAX })
  assert.deepEqual([await exchange.compare('peer'), stored.length], [true, 0])
})
