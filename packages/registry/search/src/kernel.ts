/** Loads the compiled loops of `kernel/`. Each shard has an instance with its own memory. */
import { fromBase64 } from '@rollcall/protocol'
import { PIECES_CODE, SHARD_CODE } from './kernel-code.ts'

/** The columns in the memory of the kernel, one value for each slot. */
interface Columns {
  readonly vectors: Int8Array
  readonly registeredAtMs: Float64Array
  readonly flags: Uint8Array
  readonly standings: Uint8Array
  /** 255 for slots that pass the filter of the query, otherwise 0. */
  readonly passes: Uint8Array
  /** Number of signs that differ from those of the query; 255 for slots that do not pass. */
  readonly distances: Uint8Array
  /** Sum of the matched words; 0 between searches. */
  readonly sums: Uint32Array
}

/** Space for the arguments and results of the functions. */
interface Space {
  readonly postings: Uint32Array
  readonly found: Uint32Array
  readonly similarities: Int32Array
  readonly queryVector: Int8Array
}

interface Functions {
  filter(end: number, mask: number, wanted: number): void
  mark(count: number): void
  keepMarked(end: number): void
  indexSigns(start: number, end: number): void
  measure(end: number): void
  countWithin(end: number, distance: number): number
  compareWithin(end: number, distance: number): number
  similarity(slot: number): number
  addWord(count: number, weight: number, fields: number): void
  greatestSum(end: number): number
  findMatches(start: number, end: number, distance: number, least: number, leastSum: number): number
  continueBehind(sum: number, registeredMs: number): void
  findNewest(start: number, end: number, mask: number, wanted: number, leastSum: number, leastMs: number): number
  clearSums(end: number): void
  readonly matched: { readonly value: number }
}

export interface Kernel extends Columns, Space {
  readonly run: Functions
}

interface Memory {
  readonly buffer: ArrayBuffer
  grow(pages: number): number
}

interface Exports {
  readonly memory: Memory
  readonly [offset: Uppercase<string>]: { readonly value: number }
}

interface WebAssemblyApi {
  readonly Module: new (code: Uint8Array) => object
  readonly Instance: new (module: object) => { readonly exports: unknown }
}

// No library of types without the DOM declares it.
const { Module, Instance } = (globalThis as unknown as { readonly WebAssembly: WebAssemblyApi }).WebAssembly
const shardModule = new Module(fromBase64(SHARD_CODE) ?? new Uint8Array())

const offsetIn = (exports: Exports, name: Uppercase<string>): number => exports[name]?.value ?? 0

/** `slots`: length of the columns, which is that of the kernel. Untouched memory costs nothing. */
export const newKernel = (slots: number, dimensions: number): Kernel => {
  const run = new Instance(shardModule).exports as Exports & Functions
  const { buffer } = run.memory
  const at = (name: Uppercase<string>): number => offsetIn(run, name)
  return {
    run,
    vectors: new Int8Array(buffer, at('VECTORS'), slots * dimensions),
    registeredAtMs: new Float64Array(buffer, at('REGISTERED_AT'), slots),
    flags: new Uint8Array(buffer, at('FLAGS'), slots),
    standings: new Uint8Array(buffer, at('STANDINGS'), slots),
    passes: new Uint8Array(buffer, at('PASSES'), slots),
    distances: new Uint8Array(buffer, at('DISTANCES'), slots),
    sums: new Uint32Array(buffer, at('SUMS'), slots),
    postings: new Uint32Array(buffer, at('POSTINGS'), slots),
    found: new Uint32Array(buffer, at('FOUND'), slots),
    similarities: new Int32Array(buffer, at('SIMILARITIES'), slots),
    queryVector: new Int8Array(buffer, at('QUERY_VECTOR'), dimensions),
  }
}

/** Adds vectors of word pieces. */
export interface PieceAdder {
  /** Numbers of the pieces to add. */
  readonly pieces: Uint32Array
  /** Writes the sum of the first `count` pieces to `sum`. */
  readonly add: (count: number) => void
  readonly sum: Int32Array
}

const PAGE_BYTES = 65_536

/** `table`: the vector of each piece. `piecesMax`: pieces of one sum, at most 1024. */
export const newPieceAdder = (table: Int16Array, dimensions: number, piecesMax: number): PieceAdder => {
  const run = new Instance(new Module(fromBase64(PIECES_CODE) ?? new Uint8Array())).exports as Exports & {
    addPieces(count: number): void
  }
  const tableStart = offsetIn(run, 'TABLE')
  run.memory.grow(Math.ceil((tableStart + table.byteLength) / PAGE_BYTES))
  const { buffer } = run.memory
  new Int16Array(buffer, tableStart, table.length).set(table)
  return {
    pieces: new Uint32Array(buffer, offsetIn(run, 'PIECES'), piecesMax),
    add: (count) => run.addPieces(count),
    sum: new Int32Array(buffer, offsetIn(run, 'SUM'), dimensions),
  }
}
