/** Finds the lists of tools that active documents offer. Replicas share an offer, so that their tools are ranked once. */
import type { EntityId } from '@rollcall/protocol'
import type { SearchDocument } from '../document.ts'
import type { Collection } from '../storage/collection.ts'
import { payloadOf, slotOf } from '../storage/posting-lists.ts'
import type { Shard } from '../storage/shard.ts'
import type { IndexedList } from '../storage/tool-index.ts'
import { NAME_FIELD } from '../text/fields.ts'

export interface Offer {
  readonly list: IndexedList
  /** Terms of the query that the names of the documents have. */
  readonly named: readonly string[]
  readonly documents: SearchDocument[]
  ids: readonly EntityId[] | undefined
}

/** Ids are read on demand, because few offers have one of the best tools. */
export const idsOf = (offer: Offer): readonly EntityId[] => {
  offer.ids ??= offer.documents.map(({ id }) => id)
  return offer.ids
}

const NONE: readonly string[] = []

export const offersIn = (
  { shards }: Collection,
  terms: ReadonlySet<string>,
  among: ReadonlySet<EntityId> | undefined,
): readonly Offer[] => {
  const offers = new Map<number | string, Offer>()
  for (const shard of shards) {
    if (shard.lists.size === 0) continue
    const names = termsInNames(shard, terms)
    shard.lists.forEach((list, slot) => {
      const document = shard.document(slot) as SearchDocument
      if (!list.isSearched || !shard.isActive(slot) || among?.has(document.id) === false) return
      const named = names.get(slot) ?? NONE
      const key = named === NONE ? list.whole : `${list.whole} ${named}`
      const offer = offers.get(key)
      if (offer === undefined) offers.set(key, { list, named, documents: [document], ids: undefined })
      else offer.documents.push(document)
    })
  }
  return [...offers.values()]
}

/** By slot, for the documents with tools. */
const termsInNames = (shard: Shard, terms: ReadonlySet<string>): ReadonlyMap<number, readonly string[]> => {
  const names = new Map<number, readonly string[]>()
  for (const term of terms) {
    for (const posting of shard.terms.postings(term) ?? []) {
      const slot = slotOf(posting)
      if ((payloadOf(posting) & NAME_FIELD) !== 0 && shard.lists.has(slot))
        names.set(slot, [...(names.get(slot) ?? NONE), term])
    }
  }
  return names
}

export interface ListInUse {
  readonly hash: string
  readonly isActive: boolean
  readonly document: SearchDocument
}

/** Yields each document that has tools. The index may change between two steps. */
export function* listsIn({ shards }: Collection): Generator<ListInUse> {
  for (const shard of shards)
    for (const [slot, { hash }] of shard.lists)
      yield { hash, isActive: shard.isActive(slot), document: shard.document(slot) as SearchDocument }
}
