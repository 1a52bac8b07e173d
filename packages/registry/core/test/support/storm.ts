/**
 * Random valid and invalid events for one node, as fast-check commands. The events are created when a command runs.
 */
import type { RegistryInput } from '@rollcall/core'
import { type Beat, type Delta, entryDelta, type JsonObject, type Operation, type Status } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { documentedBeat, nativeBeat, zyndBeat } from './beats.ts'
import { developerMakes } from './developer-storm.ts'
import { recordOf, tombstoneOf } from './entries.ts'
import { nodeKeys, type Owner, ownerOf, signerOf } from './keys.ts'
import { startOfTime, TestNode } from './node.ts'
import {
  deregistration,
  nativeOperation,
  registration,
  update,
  zyndDeregister,
  zyndRegister,
  zyndUpdate,
} from './operations.ts'
import { FAST } from './settings.ts'

const owners = ['one', 'two', 'three'].map((label) => ownerOf(`storm ${label}`))
const developers = ['north', 'south'].map((label) => signerOf(`developer ${label}`))
const keys = nodeKeys(3)

/** Context for creating events: the node and a source of tokens. */
export class Storm {
  readonly node: TestNode
  #token = 0

  constructor() {
    const [, key] = keys
    if (key === undefined) throw new Error('expected three keys')
    // The node has the middle id. It wins ties against one peer and loses them against the other.
    this.node = new TestNode({ key, time: startOfTime(), settings: FAST })
  }

  token(): number {
    return ++this.#token
  }

  jump(ms: number): void {
    this.node.time.wallMs += ms
    this.node.time.monotonicMs += ms
  }

  /** Returns a time `offMs` from now, rounded so that ties are frequent. */
  timeMs(offMs: number): number {
    return Math.max(1, Math.floor(this.node.wallMs / 500) * 500 + offMs)
  }
}

type Make = (storm: Storm) => RegistryInput[]

/** Describes the command in counterexamples. */
const named = (what: string, said: object, make: Make): Make =>
  Object.assign(make, { toString: () => `${what} ${JSON.stringify(said)}` })

const at = <T>(list: readonly T[], i: number): T => {
  const value = list[i % list.length]
  if (value === undefined) throw new Error('empty list')
  return value
}

const who = fc.nat(2)
/** Times near the present, near the skew, and far from both. */
const offMs = fc.constantFrom(0, 1, 500, -500, 1_999, 2_000, 2_001, -2_000, -2_001, -9_000, 70_000)
const nasty = fc.constantFrom<JsonObject>(
  {},
  { summary: 's' },
  { name: 'north' },
  { name: 'south', tags: ['a', 'b'] },
  { tags: 'no list' },
  { name: '' },
  { name: '\ud800' },
  { entity_url: 'javascript:alert(1)' },
  { public_key: 'x' },
  { summary: 'x'.repeat(201) },
  { capability_summary: { deep: [[[{ a: null }]]] } },
  { version: null, entity_pricing: { model: 'free' } },
)

const operations: fc.Arbitrary<Make> = fc
  .record({
    kind: fc.constantFrom('register', 'update', 'deregister' as const),
    who,
    by: fc.nat(5),
    offMs,
    fields: nasty,
  })
  .map((said) =>
    named('operation', said, (storm) => {
      const { kind, who: i, by, fields } = said
      const owner = at(owners, i)
      const developer = at(developers, by)
      const issuedAtMs = storm.node.wallMs + said.offMs
      const token = storm.token()
      if (kind === 'register') {
        const entity_name = at(['stocks', 'bonds', 'No name'], said.by)
        const profile = { name: at(['north', 'south'], i), developer, fields: { entity_name, ...fields } }
        const operation = by === 0 ? zyndRegister(owner, { developer }) : registration(owner, issuedAtMs, profile)
        return [{ type: 'register', token, operation: by === 5 ? { ...operation, kind: 'update' } : operation }]
      }
      const operation = actOf(owner, { kind, by, issuedAtMs, fields })
      const developerKey = operation.by === 'developer' ? { developerKey: developer.publicKey } : {}
      return [{ type: kind, token, id: at(owners, by === 5 ? i + 1 : i).id, operation, ...developerKey }]
    }),
  )

const actOf = (
  owner: Owner,
  said: { kind: 'update' | 'deregister'; by: number; issuedAtMs: number; fields: JsonObject },
): Operation => {
  const { kind, by, issuedAtMs, fields } = said
  const developer = by === 1 || by === 2 ? { developer: at(developers, by) } : {}
  if (by === 0) return kind === 'update' ? zyndUpdate(owner, fields) : zyndDeregister(owner)
  if (by === 4) return nativeOperation(kind, owner, { body: fields, issuedAtMs })
  if (kind === 'update') return update(owner, issuedAtMs, { fields, ...developer })
  return deregistration(owner, issuedAtMs, developer.developer)
}

const beats: fc.Arbitrary<Make> = fc
  .record({
    who,
    form: fc.constantFrom('native', 'zynd', 'documented', 'goodbye', 'foreign'),
    offMs,
    sessionId: fc.integer({ min: 1, max: 3 }),
  })
  .map((said) =>
    named('beat', said, (storm) => {
      const { form, sessionId } = said
      const owner = at(owners, said.who)
      const timeMs = Math.max(0, Math.floor(storm.node.wallMs) + said.offMs)
      const beat = beatOf(storm, owner, { form, timeMs })
      return [{ type: 'beat', token: storm.token(), id: owner.id, beat, sessionId, address: `session ${sessionId}` }]
    }),
  )

const beatOf = (storm: Storm, owner: Owner, said: { form: string; timeMs: number }): Beat => {
  const { form, timeMs } = said
  if (form === 'zynd') return zyndBeat(owner, timeMs)
  if (form === 'documented') return documentedBeat(owner, timeMs)
  const status: Status = form === 'goodbye' ? 'inactive' : 'active'
  return nativeBeat(owner, form === 'foreign' ? at(keys, 0).id : storm.node.id, timeMs, status)
}

/** Creates entries from peers, with any origin and time, about the current registration or another one. */
const deltas: fc.Arbitrary<Make> = fc
  .record({
    kind: fc.constantFrom('record', 'beat', 'silence', 'tombstone'),
    who,
    by: who,
    from: fc.constantFrom(0, 2),
    registeredOffMs: fc.constantFrom(0, 0, -500, 500, -9_000),
    offMs,
    /** Silences are usually one threshold old. */
    silenceOffMs: fc.constantFrom(-9_000, -10_000, -12_000, -8_000, 0),
    source: fc.constantFrom('gossip' as const, 'sync' as const),
    held: fc.boolean(),
  })
  .map((said) =>
    named('deltas', said, (storm) => [
      { type: 'deltas', deltas: [deltaOf(storm, said)], from: at(keys, said.from).id, source: said.source },
    ]),
  )

const deltaOf = (
  storm: Storm,
  said: {
    kind: string
    who: number
    by: number
    registeredOffMs: number
    offMs: number
    silenceOffMs: number
    held: boolean
  },
): Delta => {
  const owner = at(owners, said.who)
  const heldEntry = storm.node.entry(owner.id)
  const held = said.held && heldEntry?.kind === 'record' ? heldEntry : undefined
  const near = (ms: number): number => Math.max(0, Math.floor((storm.node.wallMs + ms) / 100) * 100)
  if (said.kind === 'silence') return { kind: 'silence', id: owner.id, timeMs: near(said.silenceOffMs) }
  if (said.kind === 'beat') {
    const timeMs = near(said.offMs)
    const beat = said.held ? zyndBeat(owner, timeMs) : nativeBeat(owner, at(keys, said.by).id, timeMs, 'inactive')
    return { kind: 'beat', id: owner.id, beat }
  }
  const form = said.by === 0 ? 'zynd' : 'native'
  if (said.kind === 'tombstone') return entryDelta(tombstoneOf(owner, storm.timeMs(said.offMs), form))
  const registeredAtMs = storm.timeMs(Math.min(said.offMs, said.registeredOffMs) - 500)
  return entryDelta(held ?? recordOf(owner, { registeredAtMs, name: at(['north', 'south'], said.by), form }))
}

const OTHERS = ['status', 'synced', 'flush', 'tick', 'tick', 'tick'] as const

const others: fc.Arbitrary<Make> = fc
  .record({ what: fc.constantFrom(...OTHERS), who, offMs })
  .map((said) => named(said.what, said, (storm) => otherOf(storm, said)))

const otherOf = (
  storm: Storm,
  said: { what: (typeof OTHERS)[number]; who: number; offMs: number },
): RegistryInput[] => {
  const { node } = storm
  const origin = at(keys, said.who).id
  switch (said.what) {
    case 'status': {
      const clockMs = Math.max(0, Math.floor(node.wallMs + said.offMs))
      return [
        { type: 'status', certifiedAtMs: 0, origin, status: node.status({ clockMs }), isConnected: said.who !== 0 },
      ]
    }
    case 'synced':
      // A node syncs only with others.
      return origin === node.id ? [] : [{ type: 'synced', peer: origin }]
    case 'flush':
      return [{ type: 'flush', isLast: false }]
    case 'tick':
      return [{ type: 'tick' }]
  }
}

export type Command =
  | { readonly do: 'events'; readonly make: readonly Make[] }
  | { readonly do: 'pass'; readonly ms: number }
  | { readonly do: 'step the wall clock'; readonly ms: number }
  | { readonly do: 'restart'; readonly lost: number }

const make = fc.oneof(
  { weight: 3, arbitrary: operations },
  { weight: 5, arbitrary: beats },
  { weight: 4, arbitrary: deltas },
  { weight: 4, arbitrary: others },
  { weight: 4, arbitrary: developerMakes(keys) },
)

/** Runs several events in the same step. */
export const command: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.record({ do: fc.constant('events' as const), make: fc.array(make, { minLength: 1, maxLength: 4 }) }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant('pass' as const),
      ms: fc.constantFrom(1, 500, 1_000, 3_000, 11_000, 45_000),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ do: fc.constant('step the wall clock' as const), ms: fc.constantFrom(-60_000, 60_000) }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('restart' as const), lost: fc.nat(3) }) },
)

/** Runs a command. Time advances in ticks, or in one step if it simulates a stall. */
export const run = (storm: Storm, one: Command): void => {
  switch (one.do) {
    case 'events':
      storm.node.step(...one.make.flatMap((events) => events(storm)))
      return
    case 'pass':
      storm.jump(one.ms)
      storm.node.tick()
      return
    case 'step the wall clock':
      storm.node.offsetMs += one.ms
      return
    case 'restart':
      storm.node.restart(one.lost)
  }
}
