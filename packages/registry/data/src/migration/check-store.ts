import { readInheritedRow } from '@rollcall/core'
import { fromUtf8 } from '@rollcall/protocol'
import { STORE_FORMAT, StoreView } from '@rollcall/store-level'
import { type InheritedItem, StoreConversion } from './convert-store.ts'
import { detectFormat } from './detect-format.ts'
import { currentFolder } from './migrate.ts'

export interface StoreReport {
  readonly format: number
  /** Format to which the next start migrates the store; undefined if it is current. */
  readonly migratesTo: number | undefined
  readonly entries: number
  /** Damaged bytes of the write-ahead log, which a start skips. */
  readonly droppedBytes: number
  /** Data that the migration left on this node, or will leave. */
  readonly inherited: readonly InheritedItem[]
}

/**
 * Reads every row of a store and tries its migration, without changing it. Returns undefined if there is no store.
 * @throws StoreError `locked`, `corrupt`, `too_new` or `unavailable`.
 */
export const checkStore = async (location: string): Promise<StoreReport | undefined> => {
  const view = await StoreView.open(currentFolder(location))
  if (view === undefined) return undefined
  try {
    const format = await detectFormat(view)
    const inherited: InheritedItem[] = []
    let entries = 0
    for await (const page of view.pages()) {
      for (const [table, key, value] of page) {
        if (table === 'entry') entries++
        const row = table === 'inherited' ? readInheritedRow(value) : undefined
        const reason = row?.ok ? row.value.reason : row?.message
        if (reason !== undefined) inherited.push({ id: fromUtf8(key) ?? '', reason })
      }
    }
    if (format === 1) for await (const _ of new StoreConversion(view, (item) => inherited.push(item)).pages());
    const migratesTo = format === STORE_FORMAT ? undefined : STORE_FORMAT
    return { format, migratesTo, entries, droppedBytes: view.droppedBytes, inherited }
  } finally {
    await view.close()
  }
}
