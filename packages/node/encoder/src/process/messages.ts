/** What a node and the process of its model say to each other. */
import type { ToolList } from '@rollcall/protocol'
import type { LocatedModel } from '../locate.ts'

export interface ModelPlace extends LocatedModel {
  /** Path of the module `onnxruntime-node`. */
  readonly runtime: string
  readonly vectorFile: string
  /** At this number of saved vectors, those of tools that are gone are deleted. */
  readonly vectorsMax: number
}

/** By the hash of a list, the position of its first tool among the similarities. */
export type Layout = ReadonlyMap<string, number>

export interface Comparison {
  /** Absent if the model cannot read this query. */
  readonly similarities?: Float32Array
  /** Absent if it is that of the comparison before. */
  readonly layout?: Layout | undefined
}

export interface Methods {
  load(place: ModelPlace): Promise<void>
  add(list: ToolList): Promise<number>
  remove(hashes: readonly string[]): void
  compare(text: string): Promise<Comparison>
}

export interface Request {
  readonly id: number
  readonly method: keyof Methods
  readonly input: unknown
}

export type Reply =
  | { readonly id: number; readonly value: unknown }
  | { readonly warning: string }
  /** The model has failed, and the node ends the process. */
  | { readonly message: string; readonly detail: string }
