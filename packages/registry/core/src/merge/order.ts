/** Total order of registrations and deregistrations, used by the merge (M1). */
import {
  compareForms,
  compareOperations,
  type Entry,
  entryBytes,
  equalBytes,
  formatOf,
  type TimedOperation,
  timedOperation,
} from '@rollcall/protocol'
import type { Standing } from '../kinds/entry-rules.ts'
import { rulesOf } from '../kinds/index.ts'

/** Returns the form and time by which entries are ordered (M1). */
export const standing = (entry: Entry): Standing => rulesOf(entry).standing(entry)

/** Returns true if both entries belong to the same registration, or are the same deregistration. */
export const sameRegistration = (a: Entry, b: Entry): boolean => {
  const [left, right] = [standing(a), standing(b)]
  return a.kind === b.kind && left.form === right.form && left.timeMs === right.timeMs
}

/** Compares entries by M1. Returns zero for two states of the same registration and for equal tombstones. */
export const compareStandings = (a: Entry, b: Entry): number => {
  if (equalBytes(entryBytes(a), entryBytes(b))) return 0
  const [left, right] = [standing(a), standing(b)]
  const [isEndA, isEndB] = [rulesOf(a).isEnd, rulesOf(b).isEnd]
  return (
    compareForms(left.form, right.form) ||
    left.timeMs - right.timeMs ||
    // The oldest operation determines the standing.
    compareOperations(operationAt(a, 0), operationAt(b, 0)) ||
    Number(isEndA) - Number(isEndB) ||
    (isEndA ? compareOperations(operationAt(a, -1), operationAt(b, -1)) : 0)
  )
}

const operationAt = (entry: Entry, at: number): TimedOperation => {
  const operation = formatOf(entry).operations(entry).at(at)
  const timed = operation === undefined ? undefined : timedOperation(operation)
  if (timed?.ok !== true) throw new Error('operation of a validated entry does not parse')
  return timed.value
}
