import assert from 'node:assert/strict'
import { test } from 'node:test'
import { momentKey, type Range } from '@rollcall/core'
import { decodeSync, encodeSync } from '../src/replication/sync/messages.ts'

const fingerprint = new Uint8Array(16)

/** Returns ranges with these times as lower bounds; undefined is below all keys. */
const rangesFrom = (...lowers: (number | undefined)[]): Range[] =>
  lowers.map((wallMs) => ({
    lower: wallMs === undefined ? undefined : momentKey(wallMs),
    claim: { kind: 'fingerprint', fingerprint },
  }))

const isRead = (ranges: Range[]): boolean =>
  [decodeSync(encodeSync({ type: 'ranges', ranges })), decodeSync(encodeSync({ type: 'hello', ranges }))].every(
    ({ ok }) => ok,
  )

test('S1d: ranges in descending order are accepted', () => {
  assert.ok(isRead(rangesFrom(undefined)))
  assert.ok(isRead(rangesFrom(30, 20, 10, undefined)))
  assert.ok(isRead(rangesFrom(30, 20)))
})

test('S1d: overlapping ranges are rejected: a peer could request the whole set a thousand times', () => {
  for (const lowers of [
    [20, 30],
    [20, 20],
    [30, 10, 20, undefined],
    [undefined, 10],
    [undefined, undefined],
  ]) {
    const { ok } = decodeSync(encodeSync({ type: 'ranges', ranges: rangesFrom(...lowers) }))
    assert.ok(!ok, String(lowers))
  }
})
