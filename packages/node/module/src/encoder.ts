/** What the module `encoder` offers on a node with `search.model`. */
import type { ToolSearch } from '@rollcall/core'

export interface EncoderPort {
  /** Compares a query with all tools that have a vector. Never rejects, and gives up before a search would feel slow. */
  compare(text: string): Promise<NonNullable<ToolSearch['encoded']> | EncoderAbsence>
}

export type EncoderAbsence = 'loading' | 'failed' | 'overloaded'
