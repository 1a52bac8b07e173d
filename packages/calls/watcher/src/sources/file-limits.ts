/** Limits for the file of a watcher and for the files that `import` reads. docs/limits.md states them. */

import { damageIn } from '@rollcall/protocol'

const MIB = 2 ** 20
export const FILE_MIB_MAX = 64

export const FILE_LIMITS = {
  fileBytesMax: FILE_MIB_MAX * MIB,
  /** A parser keeps a piece of a text for each line and escape, until the text ends. */
  linesMax: 3_000_000,
  depthMax: 100,
  /** Keys and values directly in one list or mapping. */
  childrenMax: 50_000,
  /** Keys and values as they are written. */
  valuesMax: 5_000_000,
  /** These take most of the memory. Aliases share theirs. */
  collectionsMax: 1_500_000,
  /** Keys that merge keys copy, and those that services copy from defaults and anchors. */
  copiesMax: 750_000,
  /** Characters with all aliases and defaults written out. */
  expandedCharsMax: 256 * MIB,
  /** The same for one service or member. Leaves room for the largest tools that a node accepts. */
  memberCharsMax: 4 * MIB,
} as const

const counted = (number: number): string => String(number).replace(/\B(?=(?:\d{3})+$)/g, ',')

export const expandsBeyond = (chars: number): string => `a value expands to more than ${chars / MIB} MiB`

/** What to say about a file beyond each limit. */
export const EXCESS: Readonly<Record<keyof typeof FILE_LIMITS, string>> = {
  fileBytesMax: `larger than ${FILE_LIMITS.fileBytesMax / MIB} MiB`,
  linesMax: `more than ${counted(FILE_LIMITS.linesMax)} lines and escapes`,
  depthMax: `more than ${FILE_LIMITS.depthMax} levels of nesting`,
  childrenMax: `a list or mapping has more than ${counted(FILE_LIMITS.childrenMax)} keys and values`,
  valuesMax: `more than ${counted(FILE_LIMITS.valuesMax)} keys and values`,
  collectionsMax: `more than ${counted(FILE_LIMITS.collectionsMax)} lists and mappings`,
  copiesMax: `anchors or defaults copy more than ${counted(FILE_LIMITS.copiesMax)} keys`,
  expandedCharsMax: `the file expands to more than ${FILE_LIMITS.expandedCharsMax / MIB} MiB`,
  memberCharsMax: expandsBeyond(FILE_LIMITS.memberCharsMax),
}

/** Why a text is refused, and where. */
export class TextError extends Error {
  readonly offset: number

  constructor(offset: number, message: string) {
    super(message)
    this.offset = offset
  }

  /** Returns the message after file, line and column. */
  locatedIn(text: string, file: string): string {
    let [line, start] = [1, 0]
    for (let end = text.indexOf('\n'); end >= 0 && end < this.offset; end = text.indexOf('\n', start)) {
      line++
      start = end + 1
    }
    const damage = damageIn(text, line)
    return `${file}:${line}:${this.offset - start + 1}: ${this.message}${damage ? `; ${damage}` : ''}`
  }
}
