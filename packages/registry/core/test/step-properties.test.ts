/** Properties of the step for any history: it never throws, its state is consistent, and its effects are correct. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type AuditHead,
  breakOf,
  compareStandings,
  type Effects,
  GENESIS,
  newestOperationMs,
  readLinkRow,
} from '@rollcall/core'
import { NativeVerifier } from '@rollcall/identity/node'
import { beatCheck, type EntityId, type Entry, type SignatureCheck } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './support/cases.ts'
import { FAST } from './support/settings.ts'
import { command, run, Storm } from './support/storm.ts'

const histories = fc.array(command, { minLength: 1, maxLength: 60, size: 'max' })

// support/node.ts checks the state after each step, and the effects against disk, status and signatures.

/** Allowed causes of each kind of transition. */
const REASONS: Readonly<Record<Effects['transitions'][number]['kind'], readonly string[]>> = {
  registered: ['owner'],
  updated: ['owner'],
  deregistered: ['owner', 'unused', 'from_future'],
  active: ['beat'],
  inactive: ['silence', 'goodbye', 'lease_ended', 'from_future'],
  developer_registered: ['owner'],
  developer_updated: ['owner'],
  developer_deregistered: ['owner', 'from_future'],
  service_created: ['owner'],
  service_updated: ['owner'],
  service_removed: ['owner', 'from_future'],
}

describe('any history of one node', () => {
  test('L9, S1a: never throws, keeps derived state equal to a recomputation, and answers each event once', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const storm = new Storm()
        for (const one of history) run(storm, one)
      }),
      cases(24),
    )
  })

  test('I3: gossips only beats signed by their entity', async () => {
    const checks: SignatureCheck[] = []
    await fc.assert(
      fc.property(histories, (history) => {
        const storm = new Storm()
        const { node } = storm
        node.onEffects = ({ publish }) => {
          for (const delta of publish) {
            const entry = node.entry(delta.id)
            if (delta.kind !== 'beat' || entry?.kind !== 'record') continue
            checks.push(beatCheck(delta.beat, delta.id, entry.publicKey))
          }
        }
        for (const one of history) run(storm, one)
      }),
      cases(10),
    )
    const verifier = new NativeVerifier()
    assert.ok(checks.length > 10, `${checks.length} signatures`)
    for (const { publicKey, messages, signature } of checks) {
      const [message] = messages
      assert.ok(message && (await verifier.verify(publicKey, message, signature)))
    }
  })

  test('L1, I3: makes an entity active only by a beat, and inactive only for a reason', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const storm = new Storm()
        const reasons: Effects['transitions'][number][] = []
        storm.node.onEffects = ({ transitions }) => reasons.push(...transitions)
        for (const one of history) run(storm, one)
        for (const { kind, reason } of reasons) assert.ok(REASONS[kind].includes(reason), `${kind} by ${reason}`)
      }),
      cases(10),
    )
  })

  test('M1, T2: never restores a registration that has ended', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const storm = new Storm()
        const known = new Map<EntityId, Entry>()
        for (const one of history) {
          run(storm, one)
          // After a wrong clock is corrected, data from the future gets a new time or is removed (M6).
          if (one.do === 'restart') known.clear()
          const limitMs = storm.node.wallMs + 2 * FAST.skewMs
          for (const [id, entry] of known) if (newestOperationMs(entry) > limitMs) known.delete(id)
          for (const [id, { entry }] of storm.node.state.entities) {
            assert.ok(compareStandings(entry, known.get(id) ?? entry) >= 0)
            known.set(id, entry)
          }
        }
      }),
      cases(10),
    )
  })

  test('S5: changes no entry and no digest by a restart, once everything is on disk', async () => {
    await fc.assert(
      fc.property(histories, (history) => {
        const storm = new Storm()
        for (const one of history) run(storm, one)
        storm.node.step({ type: 'flush', isLast: false })
        const digest = storm.node.digest()
        storm.node.restart(10)
        assert.equal(storm.node.digest(), digest)
      }),
      cases(10),
    )
  })

  test('A1: keeps a valid audit chain on disk over restarts, and any change of it is located', async () => {
    const damaged = fc.record({ history: histories, at: fc.nat(), how: fc.constantFrom('flip', 'drop', 'swap') })
    await fc.assert(
      fc.property(damaged, ({ history, at, how }) => {
        const storm = new Storm()
        for (const one of history) run(storm, one)
        const rows = storm.node.disk.scan('audit').map(([, value]) => value)
        assert.equal(firstBroken(rows), undefined)
        if (rows.length < 2) return
        const i = at % (rows.length - 1)
        const [row, next] = [rows[i], rows[i + 1]]
        assert.ok(row && next)
        const flipped = Uint8Array.from(row)
        flipped[at % row.length] = (flipped[at % row.length] ?? 0) ^ 1
        if (how === 'flip') rows[i] = flipped
        else if (how === 'drop') rows.splice(i, 1)
        else rows.splice(i, 2, next, row)
        const broken = firstBroken(rows)
        // A changed number or hash is detected at this link or at the next one.
        assert.ok(broken !== undefined && broken >= i && broken <= i + 1, `${how} at ${i} shows at ${broken}`)
      }),
      cases(10),
    )
  })
})

/** Returns the position of the first row that breaks the chain. */
const firstBroken = (rows: readonly Uint8Array[]): number | undefined => {
  let head: AuditHead = GENESIS
  for (const [i, row] of rows.entries()) {
    const link = readLinkRow(row)
    if (!link.ok || breakOf(head, link.value) !== undefined) return i
    head = link.value
  }
  return undefined
}
