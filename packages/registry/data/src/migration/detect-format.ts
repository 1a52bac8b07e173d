import { readLinkRow } from '@rollcall/core'
import { utf8 } from '@rollcall/protocol'
import type { RawRow, StoreView } from '@rollcall/store-level'
import { isOldEntry, readOldMember } from './format1-rows.ts'

/**
 * Returns the format of a store. Formats 1 and 2 are both marked 1, so their rows decide, and all of them are read. A
 * store of format 1 keeps that format after the release of format 2 has written to it.
 * @throws StoreError `corrupt` or `unavailable`.
 */
export const detectFormat = async (view: StoreView): Promise<number> => {
  if (view.mark > 1) return view.mark
  // Format 2 writes the membership before any other row.
  let isLater = (await view.get('meta', utf8('membership'))) !== undefined
  for await (const page of view.pages()) {
    if (page.some(isOfFormat1)) return 1
    isLater ||= page.some(([table]) => table !== 'meta')
  }
  return isLater ? 2 : 1
}

const isOfFormat1 = ([table, , value]: RawRow): boolean => {
  if (table === 'entry') return isOldEntry(value)
  if (table === 'member') return readOldMember(value).ok
  return table === 'audit' ? isOldLink(value) : table === 'presence'
}

export const isOldLink = (value: Uint8Array): boolean => {
  const link = readLinkRow(value)
  return link.ok && link.value.fact.stamp !== undefined
}
