/** Reads what a node has about an entity: the entry in memory or on disk, or the dormant tombstone (T4). */
import { merge, readDormantRow, readEntryRow } from '@rollcall/core'
import { type EntityId, type Entry, parseTombstone, type Tombstone, tombstoneIn, utf8 } from '@rollcall/protocol'
import type { SimNode } from './sim-node.ts'

/** Returns the entry in memory or else the dormant tombstone. Reads the disk while the node is down. */
export const entryOn = (node: SimNode, id: EntityId): Entry | undefined => {
  const state = node.runtime?.inside.state
  if (state === undefined) return entryOnDisk(node, id)
  const held = state.entities.get(id)?.entry
  if (held !== undefined) return held
  // A purged tombstone keeps its row until the disk has written the batch of the purge.
  const stored = tombstoneIn(storedEntry(node, id))
  return stored !== undefined && stored.deregisteredAtMs < state.dormant.cutoffMs ? stored : dormantOn(node, id)
}

export const entryOnDisk = (node: SimNode, id: EntityId): Entry | undefined =>
  storedEntry(node, id) ?? dormantOn(node, id)

const storedEntry = (node: SimNode, id: EntityId): Entry | undefined => {
  const row = node.disk.get('entry', utf8(id))
  const stored = row === undefined ? undefined : readEntryRow(row)
  return stored?.ok === true ? stored.value.delta.entry : undefined
}

export const dormantOn = (node: SimNode, id: EntityId): Tombstone | undefined => {
  const row = node.disk.get('dormant', utf8(id))
  const stored = row === undefined ? undefined : readDormantRow(id, row)
  return stored?.ok === true ? stored.value : undefined
}

export const allDormantOn = (node: SimNode): readonly Tombstone[] =>
  node.disk.scan('dormant', {}).flatMap(([, row]) => {
    const stored = parseTombstone(row)
    return stored.ok ? [stored.value] : []
  })

/** Returns true if `held` contains all operations of `entry`, or ones that supersede them (M1, M2). */
export const covers = (held: Entry | undefined, entry: Entry): boolean =>
  held !== undefined && merge(held, entry) === held

/**
 * Returns true if the answers of a running node do not reflect `entry`. They do without a dormant tombstone that ends it,
 * which the node fetches in the background (T6).
 */
export const lacks = (node: SimNode, entry: Entry, nodes: readonly SimNode[]): boolean => {
  const { id } = entry
  if (covers(entryOn(node, id), entry)) return false
  return node.runtime?.inside.state.entities.has(id) === true || !nodes.some((one) => covers(dormantOn(one, id), entry))
}
