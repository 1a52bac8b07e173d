import type { TextKeyRow } from '@rollcall/core'

/** Rows in the order of their keys. No page may be empty. */
type Pages = AsyncIterable<readonly TextKeyRow[]>

/** Calls `take` with each row of `left` and the value of its key in `right` (merge join). */
export const leftJoin = async (
  left: Pages,
  right: Pages,
  take: (row: TextKeyRow, joined: Uint8Array | undefined) => void,
): Promise<void> => {
  const rightPages = right[Symbol.asyncIterator]()
  let rightRows: Iterator<TextKeyRow, undefined> = [].values()
  const firstOfNextPage = async (): Promise<TextKeyRow | undefined> => {
    const page = await rightPages.next()
    if (page.done === true) return undefined
    rightRows = page.value.values()
    return rightRows.next().value
  }
  try {
    let other = await firstOfNextPage()
    for await (const page of left) {
      for (const row of page) {
        const [key] = row
        while (other !== undefined && other[0] < key) other = rightRows.next().value ?? (await firstOfNextPage())
        take(row, other?.[0] === key ? other[1] : undefined)
      }
    }
  } finally {
    // While a scan is open, the store keeps everything that it could still read, however often it is replaced.
    await rightPages.return?.()
  }
}
