/** Order of the items of a node: by time, then by id. */
import { compareText, type EntityId } from '@rollcall/protocol'

/** Position in the order. An empty `id` is the position before all items of this time. */
export interface ItemKey {
  readonly timeMs: number
  readonly id: EntityId | ''
}

export interface OrderedItem extends ItemKey {
  readonly id: EntityId
  readonly hash: Uint8Array
}

/** Range from `lower` (inclusive) to `upper` (exclusive). Undefined means unbounded. */
export interface ItemRange {
  readonly lower: ItemKey | undefined
  readonly upper: ItemKey | undefined
}

export const compareKeys = (a: ItemKey, b: ItemKey): number => a.timeMs - b.timeMs || compareText(a.id, b.id)
