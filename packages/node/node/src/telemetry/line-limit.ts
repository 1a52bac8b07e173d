/** Lines per minute with the same text. Peers and clients can cause lines at will, and logs fill disks. */
const LINES_MAX = 10
const WINDOW_MS = 60_000
/** Almost all texts are constants. A few contain the name of a setting. */
const TEXTS_MAX = 1_000

interface Text {
  lines: number
  readonly report: (omitted: number) => void
}

/** Limits log lines with the same text. After a minute it reports how many were omitted. */
export class LineLimit {
  #texts = new Map<string, Text>()
  #timer: NodeJS.Timeout | undefined

  /** Returns true if a line with this text may be written. `report` is called at the end of a minute with omitted lines. */
  admits(text: string, report: Text['report']): boolean {
    const known = this.#texts.get(text)
    if (known !== undefined) return ++known.lines <= LINES_MAX
    if (this.#texts.size >= TEXTS_MAX) return false
    this.#timer ??= setTimeout(() => this.#report(), WINDOW_MS).unref()
    this.#texts.set(text, { lines: 1, report })
    return true
  }

  #report(): void {
    const texts = this.#texts
    this.#texts = new Map()
    this.#timer = undefined
    for (const { lines, report } of texts.values()) if (lines > LINES_MAX) report(lines - LINES_MAX)
  }
}
