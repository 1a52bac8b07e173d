/** Returns the name that a mistyped one most likely means: one with few other letters, or with further words. */
export const nearest = (text: string, names: readonly string[]): string | undefined => {
  const written = text.toLowerCase()
  const words = written.split(/[._-]/)
  const ranked = names
    .map((name) => ({ name, edits: edits(written, name.toLowerCase()) }))
    .sort((a, b) => a.edits - b.edits)
  const within = (max: number) => ranked.find(({ edits }) => edits <= max)
  const longer = ranked.find(({ name }) => words.every((word) => name.toLowerCase().split(/[._]/).includes(word)))
  return (within(written.length > 4 ? 2 : 1) ?? longer ?? within(written.length / 4))?.name
}

/** Levenshtein distance, computed row by row. */
const edits = (a: string, b: string): number => {
  let row = Array.from({ length: b.length + 1 }, (_, at) => at)
  for (let i = 1; i <= a.length; i++) {
    const next = [i]
    for (let j = 1; j <= b.length; j++) {
      const change = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1)
      next.push(Math.min(change, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1))
    }
    row = next
  }
  return row[b.length] ?? 0
}
