/** Invariants for the effects of every step. */
import assert from 'node:assert/strict'
import {
  breakOf,
  type Effects,
  type RegistryInput,
  type RegistryState,
  readEntryRow,
  readLinkRow,
  type Shown,
  type StoreOp,
} from '@rollcall/core'
import {
  beatCheck,
  type Delta,
  decodeDelta,
  type EntityId,
  encodeDelta,
  entryBytes,
  formatOf,
  fromUtf8,
  type SignatureCheck,
} from '@rollcall/protocol'
import type { Disk } from './disk.ts'
import { holds } from './keys.ts'
import { unwrap } from './unwrap.ts'

export interface StepTaken {
  readonly state: RegistryState
  readonly disk: Disk
  readonly events: readonly RegistryInput[]
  readonly effects: Effects
  readonly shownBefore: ReadonlyMap<EntityId, Shown>
}

export const checkEffects = (taking: StepTaken): void => {
  checkDisk(taking)
  for (const delta of taking.effects.publish) checkPublished(taking, delta)
  checkAnswers(taking)
  checkTransitions(taking)
  checkAudit(taking)
}

const hex = (bytes: Uint8Array | undefined): string => (bytes ? Buffer.from(bytes).toString('hex') : 'nothing')

/** The disk must contain all changes of a step, byte for byte. */
const checkDisk = ({ state, disk, effects }: StepTaken): void => {
  for (const id of effects.reindex) {
    const entry = state.entities.get(id)?.entry
    const row = disk.get('entry', id)
    if (entry === undefined) continue
    if (row === undefined) throw new Error(`${id} is missing on disk`)
    const { delta } = unwrap(readEntryRow(row))
    assert.equal(hex(entryBytes(delta.entry)), hex(entryBytes(entry)), 'the entry on disk differs')
    if (!formatOf(entry).hasBeats)
      assert.equal(disk.get('beat', id), undefined, 'a tombstone or developer must not have a beat on disk')
  }
}

const writtenIn = (store: readonly StoreOp[], table: StoreOp['table'], id: EntityId): boolean =>
  store.some((op) => op.kind === 'put' && op.table === table && fromUtf8(op.key) === id)

/** Published entries must be current, persisted by the same effects, decodable and validly signed (G2, I3). */
const checkPublished = ({ state, effects }: StepTaken, delta: Delta): void => {
  const { id } = delta
  const entry = state.entities.get(id)?.entry
  assert.ok(entry, 'a published entry must exist')
  const table = delta.kind === 'entry' ? 'entry' : 'beat'
  // Suspicions are kept in memory only.
  assert.ok(
    delta.kind === 'suspicion' || writtenIn(effects.store, table, id),
    `what is published of ${id} is persisted with it`,
  )
  const wire = encodeDelta(delta)
  assert.equal(hex(encodeDelta(unwrap(decodeDelta(wire)))), hex(wire), 'the encoding must round-trip')
  if (delta.kind === 'entry') checkAll(unwrap(formatOf(delta.entry).checks(delta.entry)), delta.entry.kind)
  if (delta.kind === 'beat' && entry.kind === 'record') checkAll([beatCheck(delta.beat, id, entry.publicKey)], 'beat')
}

const checkAll = (checks: readonly SignatureCheck[], what: string): void => {
  for (const check of checks) assert.ok(holds(check), `every signature of a published ${what} holds`)
}

const checkAnswers = ({ events, effects }: StepTaken): void => {
  const asked = events.flatMap((event) => ('token' in event ? [event.token] : []))
  assert.deepEqual(
    effects.answers.map(({ token }) => token),
    asked,
    'each event that waits is answered once, in order',
  )
  const promised = effects.answers.some((answer) => answer.kind === 'operation' && answer.result.ok)
  const flushed = events.some(({ type }) => type === 'flush' || type === 'decision')
  const admitted = effects.links.some(({ change }) => change?.action === 'admit')
  assert.equal(effects.durable, promised || flushed || admitted, 'durable only if somebody relies on it')
}

const checkTransitions = ({ state, effects, shownBefore }: StepTaken): void => {
  const told = new Set<EntityId>()
  for (const { id, from, to } of effects.transitions) {
    assert.ok(!told.has(id), 'one transition per entity and step')
    told.add(id)
    assert.equal(from, shownBefore.get(id) ?? 'unknown', 'a transition must start from the previous status')
    assert.equal(to, state.entities.get(id)?.shown ?? 'deregistered', 'a transition must end at the current status')
    assert.ok(effects.reindex.includes(id), 'a changed entity must be reindexed')
  }
  for (const [id, { shown }] of state.entities) {
    const before = shownBefore.get(id)
    if (before === undefined || before === shown || told.has(id)) continue
    // Replacing one tombstone by another is not visible.
    const dead = before !== 'active' && before !== 'inactive' && shown !== 'active' && shown !== 'inactive'
    assert.ok(dead, `${id} went from ${before} to ${shown} without a transition`)
  }
}

/** The audit chain must have one valid link per transition, in the same order (A1). */
const checkAudit = ({ state, effects }: StepTaken): void => {
  const links = effects.store.flatMap((op) =>
    op.kind === 'put' && op.table === 'audit' ? [readLinkRow(op.value)] : [],
  )
  const decided = effects.notices.flatMap((notice) => (notice.type === 'decision' ? [notice.decision.id] : []))
  const told = [...effects.transitions.map(({ kind, id }) => `${kind} ${id}`), ...decided.map((id) => `decision ${id}`)]
  assert.deepEqual(
    links
      .filter((link) => unwrap(link).fact.from !== 'copy')
      .map((link) => `${unwrap(link).fact.kind} ${unwrap(link).fact.subject}`),
    told,
    'the chain tells what happened',
  )
  for (const [i, link] of links.entries()) {
    const before = i === 0 ? undefined : links[i - 1]
    if (before !== undefined) assert.equal(breakOf(unwrap(before), unwrap(link)), undefined, 'the chain is broken')
  }
  const last = links.at(-1)
  if (last !== undefined)
    assert.equal(hex(state.auditHead.hash), hex(unwrap(last).hash), 'the head must be the latest link')
}
