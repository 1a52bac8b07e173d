/**
 * Merges two states of one entity or developer (M8). The merge is commutative, associative and idempotent, so lost,
 * duplicated and reordered messages do no harm. Gossip, sync and local writes use the same function.
 */
import { type Entry, entryBytes, equalBytes, formatOf } from '@rollcall/protocol'
import { compareStandings } from './order.ts'

/** Merges `entry` into `held`. Returns `held` itself if nothing changes. */
export const merge = (held: Entry | undefined, entry: Entry): Entry => {
  if (held === undefined) return entry
  const order = compareStandings(held, entry)
  if (order !== 0) return order > 0 ? held : entry
  return equalBytes(entryBytes(held), entryBytes(entry)) ? held : united(held, entry)
}

/**
 * Combines the updates of two entries with the same registration (M2). Returns one of them if the other adds nothing.
 * Merging valid entries cannot fail, because limits apply to the operations per field.
 */
const united = (held: Entry, entry: Entry): Entry => {
  const made = formatOf(held).merge(held, formatOf(entry).operations(entry))
  if (!made.ok) throw new Error(`merge of two valid entries failed: ${made.message}`)
  const bytes = entryBytes(made.value)
  return [held, entry].find((one) => equalBytes(entryBytes(one), bytes)) ?? made.value
}
