import type { NamedRow } from '@rollcall/core'

type Pages = AsyncIterable<readonly NamedRow[]>

/** Calls `take` with each row of `left` and the value of its key in `right`. Both must be ordered by key (merge join). */
export const leftJoin = async (
  left: Pages,
  right: Pages,
  take: (row: NamedRow, joined: Uint8Array | undefined) => void,
): Promise<void> => {
  const rightPages = right[Symbol.asyncIterator]()
  let rightRows: Iterator<NamedRow, undefined> = [].values()
  const firstOfNextPage = async (): Promise<NamedRow | undefined> => {
    const page = await rightPages.next()
    if (page.done === true) return undefined
    rightRows = page.value.values()
    return rightRows.next().value
  }
  try {
    let other = await firstOfNextPage()
    for await (const page of left) {
      for (const row of page) {
        while (other !== undefined && other[0] < row[0]) other = rightRows.next().value ?? (await firstOfNextPage())
        take(row, other?.[0] === row[0] ? other[1] : undefined)
      }
    }
  } finally {
    // While a scan is open, the store keeps everything that it could still read, however often it is replaced.
    await rightPages.return?.()
  }
}
