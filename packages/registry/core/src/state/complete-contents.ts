/** Keeps the rule that a full node holds a record only together with its contents (K3). */
import { type Content, type ContentRef, type Entry, fillContents, recordIn } from '@rollcall/protocol'
import { merge } from '../merge/merge.ts'
import type { RegistryState } from '../state/state.ts'

/** Gives an entry the contents that this node has, that `sent` has, or that `source` brought. Returns those that it lacks. */
export const completeEntry = (
  state: RegistryState,
  entry: Entry,
  { sent = [], source }: { readonly sent?: readonly Content[] | undefined; readonly source?: Entry },
): readonly ContentRef[] => {
  const record = recordIn(entry)
  if (record?.contents === undefined) return []
  const brought = [...sent, ...(recordIn(source)?.contents ?? []).map(({ content }) => content)]
  return fillContents(record, (hash) => state.contents.get(hash) ?? brought.find((content) => content?.hash === hash))
}

/**
 * Returns the contents that this node must fetch before it can merge the entry of a peer. Values that a later operation has
 * replaced need none, and nobody may have them anymore. An edge node shows no records.
 */
export const contentsToFetch = (state: RegistryState, entry: Entry): readonly ContentRef[] => {
  if (recordIn(entry)?.contents === undefined || state.isEdge()) return []
  // The entry holds on to what the node has now, which may be freed before the merge.
  completeEntry(state, entry, {})
  return completeEntry(state, merge(state.entities.get(entry.id)?.entry, entry), { source: entry })
}
