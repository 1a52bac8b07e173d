import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TimeBuckets } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './support/cases.ts'

const BUCKET_MS = 10
const bucketOf = (timeMs: number): number => Math.floor(timeMs / BUCKET_MS)

const command = fc.record({
  kind: fc.constantFrom('set', 'set', 'set', 'delete', 'take'),
  id: fc.nat(9).map((digit) => `zns:${`${digit}`.repeat(32)}` as EntityId),
  timeMs: fc.nat(4 * BUCKET_MS),
  limit: fc.nat(4),
})

test('L4, L7: time buckets behave like a map from entities to periods', async () => {
  await fc.assert(
    fc.property(fc.array(command, { minLength: 60 }), (commands) => {
      const buckets = new TimeBuckets(BUCKET_MS)
      const model = new Map<EntityId, number>()
      for (const { kind, id, timeMs, limit } of commands) {
        const now = bucketOf(timeMs)
        if (kind === 'set') {
          buckets.set(id, timeMs)
          model.set(id, now)
        } else if (kind === 'delete') {
          buckets.delete(id)
          model.delete(id)
        } else {
          const due = [...model].filter(([, bucket]) => bucket < now).map(([other]) => other)
          const taken = buckets.takeUpTo(timeMs, limit)
          assert.equal(taken.length, Math.min(limit, due.length))
          for (const other of taken) assert.ok(due.includes(other) && model.delete(other))
        }
        const later = [...model]
          .filter(([other, bucket]) => bucket > now || (bucket === now && other > id))
          .sort(([a, bucketA], [b, bucketB]) => bucketA - bucketB || a.localeCompare(b))
          .map(([other]) => other)
        assert.deepEqual([...buckets.from(timeMs, id)], later)
        assert.deepEqual(new Set(buckets.ids()), new Set(model.keys()))
      }
    }),
    cases(100),
  )
})
