/** Describes the store of a data directory for `rollcall node check`. */
import { join } from 'node:path'
import type { StoreReport } from '@rollcall/data'
import type { Json } from '@rollcall/protocol'

export type StoreCheck = { readonly problem: string } | { readonly json: Json; readonly lines: readonly string[] }

export const storeCheck = async (dataDir: string): Promise<StoreCheck> => {
  const { checkStore, storeSentence } = await import('@rollcall/data')
  const { StoreError } = await import('@rollcall/core')
  try {
    const report = await checkStore(join(dataDir, 'store'))
    return report === undefined ? { json: null, lines: [] } : describe(report)
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    // Operators check a new configuration while the node runs.
    if (error.code === 'locked')
      return { json: { in_use: true }, lines: ['store: not read, because a node is using it'] }
    return { problem: storeSentence(error, dataDir) }
  }
}

const describe = ({ format, migratesTo, entries, droppedBytes, inherited }: StoreReport): StoreCheck => ({
  json: {
    in_use: false,
    format,
    migrates_to: migratesTo ?? null,
    entries,
    dropped_bytes: droppedBytes,
    inherited: inherited.map(({ id, reason }) => ({ id, reason })),
  },
  lines: [
    `store: format ${format}, ${entries} entries${migratesTo ? `; the next start migrates it to format ${migratesTo}` : ''}`,
    ...(droppedBytes > 0 ? [`warning: ${droppedBytes} bytes of recent writes are damaged; a start skips them`] : []),
    ...inherited.map(({ id, reason }) => `inherited: ${id}: ${reason}`),
  ],
})
