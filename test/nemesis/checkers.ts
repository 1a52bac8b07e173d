/** Checks of a history. They use no code of the nodes. Each returns one sentence per violation. */
import { isDeepStrictEqual } from 'node:util'
import { allOf, type History, type Reading, type Write } from './history.ts'
import { type Gap, Ledger } from './ledger.ts'

/** A node that reports a healthy, whole cluster holds all writes of this age. */
export const HEALTHY_LAG_MS = 30_000
/** A node stores the changes of its peers without waiting for the disk, so a kill may undo the latest ones. */
const UNSTORED_MS = 2_000

const time = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
const describe = ({ action, number, id, node, endMs }: Write): string =>
  `${action} ${number} of ${id} (answered by ${node} at ${time(endMs)})`

const lastReadings = (history: History): readonly Reading[] => allOf(history, 'end').flatMap(({ readings }) => readings)

/** Returns the acknowledged writes that some node lacks at the end. One without an excuse outranks one with it. */
export const finalGaps = (history: History): Gap[] => {
  const ledger = new Ledger(history)
  const gaps = new Map<Write, Gap>()
  for (const gap of lastReadings(history).flatMap((reading) => ledger.gaps(reading, Number.POSITIVE_INFINITY))) {
    if (gap.excuse === undefined || !gaps.has(gap.write)) gaps.set(gap.write, gap)
  }
  return [...gaps.values()]
}

const lostWrites = (history: History): Write[] =>
  finalGaps(history).flatMap(({ write, excuse }) => (excuse === undefined ? [write] : []))

/** Finds registrations that vanished from a node and returned to it, although the node kept its store. */
const returns = (history: History): string[] => {
  const found: string[] = []
  const nodes = new Map<string, Map<string, { readonly registration: number; goneAtMs?: number }>>()
  for (const one of history) {
    if (one.type !== 'kill' && one.type !== 'reading') continue
    const known = nodes.get(one.node) ?? new Map()
    nodes.set(one.node, known)
    if (one.type === 'kill') {
      const keptUntilMs = one.keptUntilMs ?? one.atMs - UNSTORED_MS
      for (const [id, { goneAtMs = one.atMs }] of known) if (goneAtMs > keptUntilMs) known.delete(id)
      continue
    }
    for (const [id, state] of known) if (one.entities[id] === undefined) state.goneAtMs ??= one.endMs
    for (const [id, { registration }] of Object.entries(one.entities)) {
      const before = known.get(id)
      if (before?.goneAtMs !== undefined && registration <= before.registration) {
        found.push(`${one.node} shows ${id} again at ${time(one.endMs)}; it was gone at ${time(before.goneAtMs)}`)
      }
      known.set(id, { registration })
    }
  }
  return found
}

/** Compares the readings of one moment. */
export const differences = (nodes: readonly string[], readings: readonly Reading[]): string[] =>
  nodes.flatMap((node) => {
    const reading = readings.find((one) => one.node === node)
    const [first] = readings
    if (reading === undefined || first === undefined) return [`${node} does not answer`]
    return (['entities', 'digest', 'active'] as const)
      .filter((part) => !isDeepStrictEqual(reading[part], first[part]))
      .map((part) => `${node} and ${first.node} differ in: ${part}`)
  })

const healthyButBehind = (history: History): string[] => {
  const ledger = new Ledger(history)
  return allOf(history, 'reading').flatMap((reading) => {
    if (!reading.healthy) return []
    const gaps = ledger.gaps(reading, reading.startMs - HEALTHY_LAG_MS).filter(({ excuse }) => excuse === undefined)
    const [first] = gaps
    if (first === undefined) return []
    return [`${reading.node} at ${time(reading.startMs)} lacks ${gaps.length} writes, such as ${describe(first.write)}`]
  })
}

const refusedButApplied = (history: History): string[] => {
  const readings = allOf(history, 'reading')
  const shown = new Set(readings.flatMap(({ entities }) => Object.values(entities).flatMap(Object.values)))
  return allOf(history, 'write')
    .filter(({ outcome, number }) => outcome === 'refused' && shown.has(number))
    .map((write) => `${describe(write)} took effect in spite of ${write.error}`)
}

export const CHECKERS: Readonly<Record<string, (history: History) => readonly string[]>> = {
  'lost write': (history) =>
    lostWrites(history)
      .filter(({ action }) => action !== 'deregister')
      .map(describe),
  resurrection: (history) => [
    ...lostWrites(history)
      .filter(({ action }) => action === 'deregister')
      .map((write) => `${describe(write)} is undone`),
    ...returns(history),
  ],
  'unequal nodes': (history) => {
    const [end] = allOf(history, 'end')
    return end === undefined ? ['the history has no end'] : differences(end.nodes, end.readings)
  },
  crash: (history) => allOf(history, 'crash').map(({ node, cause, atMs }) => `${node} at ${time(atMs)}: ${cause}`),
  'healthy but behind': healthyButBehind,
  'refused but applied': refusedButApplied,
  'surfaces disagree': (history) =>
    allOf(history, 'comparison').flatMap(({ node, atMs, disagreements }) =>
      disagreements.map((text) => `${node} at ${time(atMs)}: ${text}`),
    ),
  'name taken': (history) =>
    allOf(history, 'comparison')
      .filter(({ holder, owner }) => holder !== owner)
      .map(({ node, atMs, name, holder }) => `${node} at ${time(atMs)}: ${name} reaches ${holder}`),
  'program stopped': (history) =>
    allOf(history, 'stopped').map(({ program, cause, atMs }) => `${program} at ${time(atMs)}: ${cause}`),
}

/** Returns the violations by the name of their checker. Checkers that found none are omitted. */
export const check = (history: History): Record<string, readonly string[]> =>
  Object.fromEntries(
    Object.entries(CHECKERS)
      .map(([name, checker]) => [name, checker(history)] as const)
      .filter(([, found]) => found.length > 0),
  )
