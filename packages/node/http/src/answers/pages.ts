/** Writes long JSON texts page by page, so that they do not block the event loop. */

/** Items handled between two iterations of the event loop. */
export const PAGE = 25

export const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** Yields items in pages, with an iteration of the event loop after each. */
export async function* pagesOf<T>(items: Iterable<T>): AsyncGenerator<readonly T[]> {
  let page: T[] = []
  for (const item of items) {
    page.push(item)
    if (page.length < PAGE) continue
    yield page
    page = []
    await nextIteration()
  }
  yield page
}

/** Yields a JSON array or object. `membersOf` returns the texts of its members for one page. */
export async function* jsonText<T>(
  brackets: '[]' | '{}',
  pages: AsyncIterable<readonly T[]>,
  membersOf: (page: readonly T[]) => readonly string[],
): AsyncGenerator<string> {
  const open = brackets.charAt(0)
  let separator = open
  for await (const page of pages) {
    const members = membersOf(page)
    if (members.length === 0) continue
    yield separator + members.join(',')
    separator = ','
  }
  yield separator === open ? brackets : brackets.charAt(1)
}
