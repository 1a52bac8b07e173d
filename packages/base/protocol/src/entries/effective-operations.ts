import type { JsonObject } from '../encoding/canonical-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { compareOperations, type TimedOperation } from './operation.ts'

/**
 * Returns the operations in effect, ordered as in M4: each field takes the latest operation that sets it (M2). The
 * result depends only on the set of operations, so merging is commutative, associative and idempotent.
 *
 * Calls `fieldsOf` from the newest operation to the oldest.
 */
export const effectiveOperations = (
  operations: readonly TimedOperation[],
  fieldsOf: (operation: TimedOperation) => readonly string[],
): readonly TimedOperation[] => {
  const shown = new Set<string>()
  const kept: TimedOperation[] = []
  for (const operation of [...operations].sort(compareOperations).reverse()) {
    const fields = fieldsOf(operation)
    if (fields.some((field) => !shown.has(field))) kept.push(operation)
    for (const field of fields) shown.add(field)
  }
  return kept.reverse()
}

/**
 * Checks that `operations` are exactly the operations in effect, in order. Records must not contain others (M2, M4).
 */
export const areEffective = (
  operations: readonly TimedOperation[],
  fieldsOf: (operation: TimedOperation) => readonly string[],
): boolean => {
  const effective = effectiveOperations(operations, fieldsOf)
  return effective.length === operations.length && effective.every((one, i) => one === operations[i])
}

/** Checks that all operations after the registration are later and have the same form (M3). */
export const followRegistration = ([registration, ...others]: readonly TimedOperation[]): boolean =>
  registration === undefined ||
  others.every((one) => one.operation.form === registration.operation.form && compareOperations(one, registration) > 0)

/** Accepts the first `max` distinct texts. */
export class Newest {
  readonly #texts = new Set<string>()
  readonly #max: number

  constructor(max: number) {
    this.#max = max
  }

  has(text: string): boolean {
    if (this.#texts.size < this.#max) this.#texts.add(text)
    return this.#texts.has(text)
  }
}

/**
 * Returns a function that lists the members of an update that are not `known`, if they are among the newest such fields.
 * Call it from the newest operation to the oldest.
 */
export const unknownFields = (known: ReadonlySet<string>): ((body: JsonObject) => readonly string[]) => {
  const newest = new Newest(LIMITS.unknownFieldsMax)
  return (body) =>
    Object.keys(body)
      .filter((member) => !known.has(member))
      .sort()
      .filter((member) => newest.has(member))
      .map((member) => `unknown ${member}`)
}
