/** The recorded history of a run. Times are milliseconds on the monotonic clock of the one process that records. */
import { appendFileSync } from 'node:fs'

export type Field = 'summary' | 'category'

/** An entity as a node shows it. Each member is the number of the write that set it. */
export type Shown = Readonly<Record<'registration' | Field, number>>

export interface Write {
  readonly type: 'write'
  /** Unique. Of two writes of one entity, the later one has the greater number. */
  readonly number: number
  readonly action: 'register' | 'update' | 'deregister'
  readonly id: string
  /** Field that an update sets. A registration sets all. */
  readonly field?: Field
  readonly node: string
  readonly startMs: number
  readonly endMs: number
  /** A refused write must have no effect. An unknown one may take effect at any time. */
  readonly outcome: 'acknowledged' | 'refused' | 'unknown'
  readonly error?: string
  /** Registration that the node knew when it acknowledged an update. */
  readonly registration?: number
}

/** The status of a node, and its entities right after that. */
export interface Reading {
  readonly type: 'reading'
  readonly node: string
  readonly startMs: number
  readonly endMs: number
  /** The node is ready and reports a converged, whole cluster. */
  readonly healthy: boolean
  readonly digest: string
  readonly active: number
  readonly entities: Readonly<Record<string, Shown>>
}

/** A node was killed. If its store was then erased, it keeps only the writes up to `keptUntilMs`. */
export interface Kill {
  readonly type: 'kill'
  readonly node: string
  readonly atMs: number
  readonly keptUntilMs?: number
}

/** All surfaces of a node were asked about one name. */
export interface Comparison {
  readonly type: 'comparison'
  readonly node: string
  readonly name: string
  readonly atMs: number
  readonly state: string
  readonly disagreements: readonly string[]
  /** For the name of a declared service: the service that it reached, and the declared one. */
  readonly holder?: string
  readonly owner?: string
}

export type Happening =
  | Comparison
  /** A watcher or a wrapped program ended by itself. */
  | { readonly type: 'stopped'; readonly program: string; readonly cause: string; readonly atMs: number }
  | { readonly type: 'alerts'; readonly types: readonly string[] }
  | Write
  | Reading
  | Kill
  | { readonly type: 'fault'; readonly name: string; readonly order: readonly string[]; readonly atMs: number }
  | { readonly type: 'healed'; readonly atMs: number }
  | { readonly type: 'crash'; readonly node: string; readonly cause: string; readonly atMs: number }
  /** Repeats the last readings, after all faults and writes. A node that did not answer has none. */
  | { readonly type: 'end'; readonly nodes: readonly string[]; readonly readings: readonly Reading[] }
  | { readonly type: 'purged'; readonly node: string; readonly tombstones: number }

export type History = readonly Happening[]

export const allOf = <T extends Happening['type']>(history: History, type: T): Extract<Happening, { type: T }>[] =>
  history.filter((one): one is Extract<Happening, { type: T }> => one.type === type)

export const nowMs = (): number => Math.round(performance.now())

/** Collects a history and appends it to a file, one JSON object per line. */
export class Recorder {
  readonly history: Happening[] = []
  readonly #file: string

  constructor(file: string) {
    this.#file = file
  }

  add(happening: Happening): void {
    this.history.push(happening)
    appendFileSync(this.#file, `${JSON.stringify(happening)}\n`)
  }
}
