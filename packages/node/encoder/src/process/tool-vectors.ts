/** The vectors of the lists of tools that the node has chosen, and their comparison with a query. */
import { type Tool, type ToolList, toolsByName } from '@rollcall/protocol'
import type { Comparison } from './messages.ts'
import type { Model } from './model.ts'
import { type Vector, vectorOf } from './vector.ts'
import type { VectorFile } from './vector-file.ts'
import { VectorTable } from './vector-table.ts'

/** The time grows with the tokens, and a query can have to wait for one tool. */
export const TOKENS_MAX = { tool: 128, query: 64 } as const
const CHARS_MAX = 700

/** It lacks the name of the service, which words find well. So all services with this tool share one vector. */
const textOf = ({ name, title, description }: Tool): string => {
  const words = name.replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2').replace(/[_.-]+/g, ' ')
  return `${words}. ${description || (typeof title === 'string' ? title : '')}`.slice(0, CHARS_MAX)
}

export class ToolVectors {
  readonly #model: Model
  readonly #file: VectorFile
  readonly #warn: (problem: string) => void
  readonly #lists = new Map<string, readonly Vector[]>()
  /** In the order of the layout that the node has. */
  readonly #table: VectorTable
  #hasChanged = true

  constructor(model: Model, file: VectorFile, warn: (problem: string) => void) {
    this.#warn = warn
    this.#model = model
    this.#file = file
    this.#table = new VectorTable(model.dimensions)
  }

  /** Queries have their turn between two tools. Returns the number of tools that had no saved vector. */
  async add(list: ToolList): Promise<number> {
    const vectors: Vector[] = []
    let encoded = 0
    for (const text of toolsByName(list).map(textOf)) {
      const saved = this.#file.get(text)
      if (saved === undefined) encoded++
      const fresh = saved ? undefined : await this.#encode(text, TOKENS_MAX.tool)
      vectors.push(saved ?? (fresh ? this.#file.add(text, fresh) : vectorOf(new Int8Array(this.#model.dimensions))))
    }
    this.#lists.set(list.hash, vectors)
    this.#hasChanged = true
    if (encoded > 0 && this.#file.isFull) this.#file.keepOnly(new Set([...this.#lists.values()].flat()))
    return encoded
  }

  remove(hashes: readonly string[]): void {
    for (const hash of hashes) this.#lists.delete(hash)
    this.#hasChanged = true
  }

  async compare(text: string): Promise<Comparison> {
    const query = await this.#encode(text.slice(0, CHARS_MAX), TOKENS_MAX.query)
    if (query === undefined) return {}
    const layout = this.#hasChanged ? this.#layout() : undefined
    if (this.#hasChanged) this.#table.replace([...this.#lists.values()].flat())
    this.#hasChanged = false
    return { similarities: this.#table.cosines(query).map(this.#model.similarityOf), layout }
  }

  /** Anybody can send a text, so one that the model cannot read must not end it. Such a tool is near to no query. */
  async #encode(text: string, tokensMax: number): Promise<Vector | undefined> {
    try {
      return await this.#model.encode(text, tokensMax)
    } catch (error) {
      this.#warn(`encoding a text with the search model failed: ${(error as Error).message}`)
      return undefined
    }
  }

  #layout(): Comparison['layout'] {
    const layout = new Map<string, number>()
    let start = 0
    for (const [hash, { length }] of this.#lists) {
      layout.set(hash, start)
      start += length
    }
    return layout
  }
}
