/**
 * Reads YAML, and stops at the first value beyond a limit. It adds up sizes while js-yaml reads, so it expands no alias.
 * Only version 4 of js-yaml reports each value as it reads (decision 036).
 */
import { load, type State, YAMLException } from 'js-yaml'
import { EXCESS, expandsBeyond, FILE_LIMITS, TextError } from './file-limits.ts'
import { detached, isCollection, SCHEMA } from './yaml-scalars.ts'

/** Stands for the quotes and separators of a value, so that empty ones count too. */
const VALUE_CHARS = 4
/** The top has level 0, `services` has 1, and a service has 2. */
const SERVICE_LEVEL = 2
const COLON = /[ \t]*:/y
/** js-yaml refuses these control characters. It reads characters of private use in their place. */
const CONTROL = /[^\t\n\r\x20-\x7e\x85\xa0-\ufffd]/g
const STAND_IN = /[\uf700-\uf79f\uf7fe\uf7ff]/g

type Closing = State & { readonly anchor?: string | null }

/** Of a value with its aliases written out. */
interface Size {
  chars: number
  depth: number
}

/** A value while it is read. */
interface Frame extends Size {
  readonly offset: number
  /** May be too low. */
  readonly level: number
  children: number
  last: unknown
  lastEnd: number
  /** Where the keys or the items start, down to the level of a service. */
  offsets: Map<string | number, number> | undefined
}

/** Where a list or mapping is written. */
export interface Span {
  /** Spaces, comments and an anchor may come first. */
  readonly start: number
  /** The end of its last value, or 0 if it has none. After a block, this includes the spaces and comments that follow. */
  readonly lastEnd: number
}

export class BoundedYaml {
  /** Has the scalars of `SCHEMA`. */
  readonly top: unknown
  readonly #text: string
  readonly #memberCharsMax: number
  readonly #hasStandIns: boolean
  readonly #open: Frame[] = []
  /** Holds lists and mappings that have an anchor, and those down to the level of a service. */
  readonly #closed = new Map<unknown, Frame>()
  #values = 0
  #collections = 0
  #documents = 0

  /** @param memberCharsMax for each value two levels below the top, such as a service. @throws TextError */
  constructor(text: string, memberCharsMax: number = FILE_LIMITS.memberCharsMax) {
    checkLines(text)
    this.#memberCharsMax = memberCharsMax
    this.#text = text.replace(/^\ufeff/, '').replace(CONTROL, (char) => moved(char, 0xf700))
    this.#hasStandIns = !text.endsWith(this.#text)
    const options = {
      schema: SCHEMA,
      listener: (event: string, state: State) => (event === 'open' ? this.#onOpen(state) : this.#onClose(state)),
      // js-yaml also counts scalars and some values twice.
      maxDepth: 2 * FILE_LIMITS.depthMax,
      maxTotalMergeKeys: FILE_LIMITS.copiesMax,
    }
    try {
      this.top = load(this.#text, options)
    } catch (error) {
      throw error instanceof YAMLException ? problemOf(error, this.#text) : error
    }
  }

  /** Returns where an entry of the top, of one of its members or of a service is written. */
  offsetOf(path: readonly (string | number)[]): number | undefined {
    return this.#frameAt(path.slice(0, -1))?.offsets?.get(path.at(-1) ?? '')
  }

  /** Returns where a member of the top or a service is written. Returns undefined for a scalar or an alias. */
  spanOf(path: readonly (string | number)[]): Span | undefined {
    const frame = this.#frameAt(path)
    const isOwn = frame !== undefined && frame.offset >= (this.offsetOf(path) ?? Infinity)
    // js-yaml adds a line break to a text that ends without one.
    return isOwn ? { start: frame.offset, lastEnd: Math.min(frame.lastEnd, this.#text.length) } : undefined
  }

  #frameAt(path: readonly (string | number)[]): Frame | undefined {
    let value = this.top
    for (const step of path) value = isCollection(value) ? value[step] : undefined
    return this.#closed.get(value)
  }

  /** Returns the expanded size of the top or of one of its members. */
  sizeOf(value: unknown): number {
    return this.#closed.get(value)?.chars ?? 0
  }

  #onOpen({ position: offset }: State): void {
    const parent = this.#open.at(-1)
    if (parent === undefined && ++this.#documents > 1)
      throw new TextError(offset, 'a second document starts here; expected one')
    // js-yaml first takes a value for the key of a mapping, so a first child may be its parent once more.
    const level = parent === undefined ? 0 : parent.level + Math.min(parent.children, 1)
    this.#open.push({ offset, level, chars: 0, depth: 0, children: 0, last: undefined, lastEnd: 0, offsets: undefined })
  }

  #onClose(state: Closing): void {
    const frame = this.#open.pop()
    if (frame === undefined) return
    if (this.#hasStandIns && typeof state.result === 'string') state.result = state.result.replace(STAND_IN, restored)
    if (state.kind === 'scalar' && frame.children === 0 && typeof state.result === 'string')
      state.result = detached(state.result)
    // A list that grew item by item has room for 16 more.
    if (state.kind === 'sequence' && !state.anchor && frame.last !== state.result) state.result = state.result.slice()
    const { chars, depth } = this.#sizeAt(frame, state)
    const parent = this.#open.at(-1)
    if (parent === undefined) return
    if (parent.level <= SERVICE_LEVEL) this.#locate(parent, frame, state)
    parent.chars += chars
    parent.depth = Math.max(parent.depth, depth)
    parent.last = state.result
    parent.lastEnd = state.position
    const refuse = (excess: string): TextError => new TextError(state.position - 1, excess)
    if (++parent.children > FILE_LIMITS.childrenMax) throw refuse(EXCESS.childrenMax)
    if (frame.last !== state.result && ++this.#values > FILE_LIMITS.valuesMax) throw refuse(EXCESS.valuesMax)
    if (parent.level + depth >= FILE_LIMITS.depthMax) throw refuse(EXCESS.depthMax)
    if (parent.chars > FILE_LIMITS.expandedCharsMax) throw refuse(EXCESS.expandedCharsMax)
    if (parent.level >= SERVICE_LEVEL && parent.chars > this.#memberCharsMax)
      throw refuse(expandsBeyond(this.#memberCharsMax))
  }

  #sizeAt(frame: Frame, { result, kind, position, anchor }: Closing): Size {
    if (!isCollection(result)) return { chars: VALUE_CHARS + flatLength(String(result ?? '')), depth: 0 }
    // Only an alias has no kind.
    if (kind === null) {
      const size = this.#closed.get(result)
      if (size === undefined) throw new TextError(position - 1, 'this alias is inside of its own anchor')
      return size
    }
    if (frame.last !== result) {
      frame.chars += VALUE_CHARS
      frame.depth++
      if (++this.#collections > FILE_LIMITS.collectionsMax) throw new TextError(position - 1, EXCESS.collectionsMax)
      // Items without a value are no children.
      if (Array.isArray(result) && result.length > FILE_LIMITS.childrenMax)
        throw new TextError(frame.offset, EXCESS.childrenMax)
    }
    if ((anchor || frame.level <= SERVICE_LEVEL) && !this.#closed.has(result)) this.#closed.set(result, frame)
    return frame
  }

  #locate(parent: Frame, { offset }: Frame, { result, position }: State): void {
    COLON.lastIndex = position
    const isKey = !isCollection(result) && COLON.test(this.#text)
    if (!isKey && parent.level === SERVICE_LEVEL) return
    parent.offsets ??= new Map()
    parent.offsets.set(isKey ? String(result) : parent.children, offset)
  }
}

const checkLines = (text: string): void => {
  const piece = /\r?\n|\r|\\|''/g
  for (let count = 1; piece.test(text); count++)
    if (count > FILE_LIMITS.linesMax) throw new TextError(piece.lastIndex - 1, EXCESS.linesMax)
}

const moved = (char: string, block: number): string => String.fromCharCode(block + (char.charCodeAt(0) & 0xff))

const restored = (char: string): string => moved(char, char >= '\uf7fe' ? 0xff00 : 0)

/** Reading a character makes V8 join the pieces of a text, which take far more memory than the text. */
const flatLength = (text: string): number => (Number.isNaN(text.charCodeAt(0)) ? 0 : text.length)

/** Uses the reason, because the message quotes lines, which may contain secrets. */
const problemOf = ({ reason, mark }: YAMLException, text: string): TextError => {
  const offset = Math.min(mark.position, text.length)
  if (reason.includes('maxDepth')) return new TextError(offset, EXCESS.depthMax)
  if (reason.includes('maxTotalMergeKeys')) return new TextError(offset, EXCESS.copiesMax)
  const name = /^unidentified alias "(.*)"$/.exec(reason)?.[1]
  return name === undefined
    ? new TextError(offset, reason)
    : new TextError(offset - name.length - 1, `no anchor &${name} precedes this alias`)
}
