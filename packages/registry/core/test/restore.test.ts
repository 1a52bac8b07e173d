/** State of a node after a restart (S5). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type BeatRow,
  delBeat,
  delMember,
  itemHash,
  itemOf,
  type MemberRow,
  putBeat,
  putClock,
  putEntry,
  putMember,
  readBeatRow,
  readClockRow,
  readEntryRow,
  readMemberRow,
} from '@rollcall/core'
import { type Beat, type Entry, encodeBeat, encodeDelta, entryDelta, equalBeats } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { documentedBeat, goodbye, nativeBeat, zyndBeat } from './support/beats.ts'
import { cases } from './support/cases.ts'
import { Client, clusterWith, passBeating } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { recordOf, tombstoneOf } from './support/entries.ts'
import { nodeKeys, ownerOf } from './support/keys.ts'
import { deregistration } from './support/operations.ts'
import { unwrap } from './support/unwrap.ts'

describe('after a restart', () => {
  test('S5: entries, gossiped beats and the digest are unchanged', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    const gone = new Client({ cluster, node: cluster.at(1), owner: ownerOf('gone') })
    gone.register()
    client.beat()
    gone.beat()
    cluster.jump(1)
    const end = { type: 'deregister', id: gone.id, operation: deregistration(gone.owner, gone.nowMs) } as const
    unwrap(cluster.at(1).operation(end))
    passBeating(cluster, 120_000, [client])
    for (const node of cluster.nodes) {
      const held = (): unknown => {
        const gossiped = node.state.entities.get(client.id)?.live.gossiped
        return [node.digest(), node.state.counts, gossiped && encodeBeat(gossiped)]
      }
      const before = held()
      node.step({ type: 'flush', isLast: false })
      node.restart()
      assert.deepEqual(held(), before)
    }
  })

  test('G4: the run number increases even if the system clock is an hour back', () => {
    const node = new Cluster({ count: 1 }).at(0)
    const runs = [node.state.run]
    for (const offsetMs of [-3_600_000, 0, -7_200_000]) {
      node.step({ type: 'flush', isLast: false })
      node.offsetMs = offsetMs
      node.restart()
      runs.push(node.state.run)
    }
    assert.deepEqual(runs, [...new Set(runs)].sort())
  })
})

describe('the rows of the store', () => {
  const keys = nodeKeys(2).map(({ id }) => id)
  const [n0, n1] = keys
  assert.ok(n0 && n1)
  const owner = ownerOf('stored')
  const entries: readonly Entry[] = [recordOf(owner, { registeredAtMs: 5 }), tombstoneOf(owner, 8)]
  const valueIn = (op: ReturnType<typeof putEntry>): Uint8Array => {
    if (op.kind !== 'put') throw new Error('the row was not written')
    return op.value
  }

  test('S5: an entry round-trips', () => {
    for (const entry of entries) {
      const { delta, item } = unwrap(readEntryRow(valueIn(putEntry(entryDelta(entry)))))
      assert.deepEqual([...encodeDelta(delta)], [...encodeDelta(entryDelta(entry))])
      assert.deepEqual({ ...item, hash: item.hash }, { ...itemOf(entry), hash: itemHash(entry) })
    }
  })

  test('S5: the row of a record is rejected after any change', () => {
    const row = valueIn(putEntry(entryDelta(recordOf(owner, { registeredAtMs: 5 }))))
    for (const at of row.keys()) {
      const damaged = Uint8Array.from(row)
      damaged[at] = (row[at] ?? 0) ^ 1
      assert.equal(readEntryRow(damaged).ok, false, `byte ${at}`)
    }
  })

  test('S5: a beat is not a valid entry row', () => {
    const beat = encodeDelta({ kind: 'beat', id: owner.id, beat: zyndBeat(owner, 1_000) })
    assert.equal(readEntryRow(beat).ok, false)
  })

  test('S5: a beat round-trips in any form', () => {
    const beats: readonly Beat[] = [
      nativeBeat(owner, n0, 1_000),
      goodbye(owner, n0, 1_001),
      zyndBeat(owner, 1_002),
      documentedBeat(owner, 2_000),
    ]
    for (const beat of beats) {
      const rows: readonly BeatRow[] = [
        { gossiped: beat, home: n0, silenceMs: 5 },
        { gossiped: beat, home: undefined, silenceMs: -1 },
      ]
      for (const row of rows) {
        const { gossiped, ...others } = unwrap(readBeatRow(valueIn(putBeat(owner.id, row))))
        assert.ok(equalBeats(gossiped, beat))
        assert.deepEqual({ gossiped: beat, ...others }, row)
      }
    }
  })

  test('S5: members and the clock round-trip, including the time of silence', async () => {
    const row: fc.Arbitrary<MemberRow> = fc.record({
      silentMs: fc.nat(),
      supported: fc.option(fc.array(fc.string()), { nil: undefined }),
      name: fc.option(fc.string(), { nil: undefined }),
      auditHead: fc.option(
        fc.record({
          number: fc.nat(),
          hash: fc.constant(new Uint8Array(32)),
          signature: fc.constant(new Uint8Array(64)),
        }),
        { nil: undefined },
      ),
    })
    await fc.assert(
      fc.property(row, (written) => {
        assert.deepEqual(unwrap(readMemberRow(valueIn(putMember(n1, written)))), structuredClone(written))
      }),
      cases(100),
    )
    const never = { auditHead: undefined, silentMs: Infinity }
    const { silentMs } = unwrap(readMemberRow(valueIn(putMember(n1, never))))
    assert.equal(silentMs, Number.MAX_SAFE_INTEGER)
    assert.equal(unwrap(readClockRow(valueIn(putClock(1_234.2)))), 1_235)
    assert.deepEqual([delBeat(owner.id).kind, delMember(n1).kind], ['del', 'del'])
  })

  test('S5: any bytes in a row are parsed or rejected without a throw', async () => {
    const readers = [readEntryRow, readBeatRow, readMemberRow, readClockRow]
    const written = [
      ...entries.map((entry) => valueIn(putEntry(entryDelta(entry)))),
      valueIn(putBeat(owner.id, { gossiped: zyndBeat(owner, 1_000), home: n0, silenceMs: -1 })),
    ]
    const damaged = fc
      .record({ row: fc.constantFrom(...written), at: fc.nat(), byte: fc.nat(255), cut: fc.nat(40) })
      .map(({ row, at, byte, cut }) => {
        const bytes = Uint8Array.from(row.subarray(0, Math.max(1, row.length - cut)))
        bytes[at % bytes.length] = byte
        return bytes
      })
    await fc.assert(
      fc.property(fc.oneof(damaged, fc.uint8Array({ maxLength: 64 })), (bytes) => {
        for (const read of readers) assert.equal(typeof read(bytes).ok, 'boolean')
      }),
      cases(100),
    )
  })
})
