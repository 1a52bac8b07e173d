/** Adds to the text of a watcher's file. Everything else in it stays as its owner wrote it, also comments and layout. */
import type { JsonObject } from '@rollcall/protocol'
import { dump } from 'js-yaml'
import type { BoundedYaml } from './bounded-yaml.ts'

type Path = readonly (string | number)[]

/** What may stand before the first token of a list or mapping: spaces, comments, `---`, an anchor and a tag. */
const PREFIX = /(?:\s|#.*|---|[&!]\S*)*/y
/** A key whose value is null. */
const WITHOUT_VALUE = /[^:,}]*(?::[ \t]*(?:~|null)?)?/iy
/** Starts a text to which the blank lines after it belong. */
const KEEPS_BLANK_LINES = /[|>]\d?\+$/m
const STYLE = { lineWidth: -1, noRefs: true, quotingType: '"' } as const

export interface Addition {
  /** Absent in a list. */
  readonly key?: string
  readonly value: unknown
  /** Stands at the end of the line that has the first member of the value. */
  readonly comment?: string
}

export class EditedYaml {
  readonly #text: string
  readonly #yaml: BoundedYaml
  readonly #edits: { readonly start: number; readonly end: number; readonly text: string }[] = []

  constructor(text: string, yaml: BoundedYaml) {
    this.#text = text
    this.#yaml = yaml
  }

  /** Returns the line from the key at `path` on. */
  lineAt(path: Path): string {
    const offset = this.#yaml.offsetOf(path)
    return offset === undefined ? '' : this.#text.slice(offset, this.#after(/.*/y, offset))
  }

  /** Sets members of the mapping at `path` that are absent or null. */
  complete(path: Path, members: JsonObject): void {
    const absent: Addition[] = []
    for (const [key, value] of Object.entries(members)) {
      const start = this.#yaml.offsetOf([...path, key])
      if (start === undefined) absent.push({ key, value })
      else this.#edits.push({ start, end: this.#after(WITHOUT_VALUE, start), text: `${inFlow({ key, value })} ` })
    }
    this.append(path, absent)
  }

  /** Adds to the end of the list or mapping at `path`, in its style. */
  append(path: Path, additions: readonly Addition[]): void {
    const span = this.#yaml.spanOf(path)
    if (span === undefined || additions.length === 0) return
    const first = this.#after(PREFIX, span.start)
    if (!'[{'.includes(this.#text.charAt(first))) this.#appendLines(span.lastEnd, this.#columnOf(first), additions)
    else if (span.lastEnd === 0 && path.length === 1 && this.#text.charAt(this.#after(PREFIX, 0)) !== '{')
      this.#replaceBrackets(first, this.#columnOf(this.#yaml.offsetOf(path) ?? 0) + 2, additions)
    else {
      const indent = `\n${' '.repeat(this.#columnOf(first) + 2)}`
      const items = additions.map((one) => `${indent}${inFlow(one)}${one.comment ? ` #${one.comment}${indent}` : ''}`)
      const at = span.lastEnd || first + 1
      this.#edits.push({ start: at, end: at, text: `${span.lastEnd > 0 ? ',' : ''}${items.join(',')}` })
    }
  }

  toString(): string {
    let text = ''
    let offset = 0
    for (const edit of this.#edits.toSorted((a, b) => a.start - b.start)) {
      text += this.#text.slice(offset, edit.start) + edit.text
      offset = edit.end
    }
    return text + this.#text.slice(offset)
  }

  /** A file starts with `services: []`, and its services are easier to read as lines. */
  #replaceBrackets(bracket: number, column: number, additions: readonly Addition[]): void {
    const end = this.#after(PREFIX, bracket + 1) + 1
    const start = this.#text.slice(0, bracket).replace(/[ \t]+$/, '').length
    this.#edits.push({ start, end, text: this.#text.slice(bracket + 1, end - 1).trimEnd() })
    this.#appendLines(end, column, additions)
  }

  /** Puts the lines after the value that ends at `end`, and before the comments that belong to what follows. */
  #appendLines(end: number, column: number, additions: readonly Addition[]): void {
    const lineStart = end - this.#columnOf(end)
    let at = this.#text.slice(lineStart, end).trim() === '' ? lineStart : this.#after(/.*\n?/y, end)
    // A `#` further to the right may be part of a text of several lines.
    const foreign = new RegExp(`^(?: {0,${column}}#.*${KEEPS_BLANK_LINES.test(this.#text) ? '' : '| *'})\n?$`)
    while (at > 0) {
      const before = this.#text.lastIndexOf('\n', at - 2) + 1
      if (!foreign.test(this.#text.slice(before, at))) break
      at = before
    }
    const lines = additions
      .map(inBlock)
      .join('')
      .replace(/^(?=.)/gm, ' '.repeat(column))
    this.#edits.push({ start: at, end: at, text: this.#text.charAt(at - 1) === '\n' ? lines : `\n${lines}` })
  }

  #columnOf(offset: number): number {
    return offset - this.#text.lastIndexOf('\n', offset - 1) - 1
  }

  #after(pattern: RegExp, offset: number): number {
    pattern.lastIndex = offset
    pattern.test(this.#text)
    return pattern.lastIndex
  }
}

/** YAML includes JSON. */
const inFlow = ({ key, value }: Addition): string =>
  key === undefined ? JSON.stringify(value) : `${JSON.stringify(key)}: ${JSON.stringify(value)}`

const inBlock = (addition: Addition): string => {
  const { key, value, comment } = addition
  const note = comment === undefined ? '' : ` #${comment}`
  const text = dump(key === undefined ? [value] : { [key]: value }, STYLE)
  if (KEEPS_BLANK_LINES.test(text)) return `${key === undefined ? '- ' : ''}${inFlow(addition)}${note}\n`
  const lines = text.split('\n')
  lines[key === undefined ? 0 : 1] += note
  return lines.join('\n')
}
