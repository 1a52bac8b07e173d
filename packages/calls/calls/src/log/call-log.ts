/** The lines of the calls that entered at this node, on its disk (R11). */
import { WriteBehind } from '@rollcall/utils'
import { type Static, type TSchema, Type } from '@sinclair/typebox'
import type { CallsHost } from '../host.ts'
import {
  AGE_MS_MAX,
  type Filter,
  fromBytes,
  type Gap,
  Line,
  PAGE_VERSION,
  type Page,
  type Position,
  toBytes,
} from './line.ts'
import { matcherOf } from './matches.ts'
import { Counter } from './summary.ts'

type LogHost = Pick<CallsHost, 'rows' | 'clock' | 'log' | 'metrics'> & { readonly gaps?: () => Gap[] }

export const LINES_MAX = 500_000
/** A crash loses the lines of this time. No call waits for the disk. */
export const FLUSH_MS = 200
const TRIM_MS = 60_000
/** Lines that wait while the disk is full. */
const WAITING_MAX = 50_000
const SCAN_MS = 8_000
const SCANS_MAX = 4
const PAGE_BYTES = 512 * 1024
const TRIM_BATCH = 1_000

const keyOf = (number: number): string => String(number).padStart(16, '0')
const FIRST_KEY = keyOf(0)

/** Leads from a task to the line of the call that began it. These rows sort before the lines. */
const TaskRow = Type.Object({ taskKey: Type.String(), line: Type.Integer() })
const keyOfTask = (taskKey: string): string => `#task/${taskKey}`

type Row = Line | Static<typeof TaskRow>
type Ending = Pick<Line, 'outcome' | 'durationMs' | 'refusal' | 'instance' | 'guard' | 'task'>

/** The line of a call that runs. */
export interface OpenLine {
  noteTask(key: string): void
  end(ending: Ending): void
}

export class CallLog {
  readonly #host: LogHost
  readonly #linesMax: number
  readonly #writer: WriteBehind<Row>
  /** The numbers of the calls that have not ended, in ascending order. */
  readonly #running = new Set<number>()
  #next = 0
  #scans = 0
  #cancelFlush: (() => void) | undefined
  #cancelTrim: (() => void) | undefined
  #trimming: Promise<void> | undefined
  #isStopped = false

  static async open(host: LogHost, linesMax: number = LINES_MAX): Promise<CallLog> {
    const log = new CallLog(host, linesMax)
    for await (const row of host.rows.values({ reverse: true, from: FIRST_KEY })) {
      log.#next = (fromBytes(Line, row)?.number ?? -1) + 1
      if (log.#next > 0) break
    }
    log.#trimLater()
    return log
  }

  private constructor(host: LogHost, linesMax: number) {
    this.#host = host
    this.#linesMax = linesMax
    this.#writer = new WriteBehind({
      // Most calls have ended by now, so their line is encoded only once.
      write: (changes) => host.rows.write(changes.map(([key, line]) => [key, line && toBytes(line)])),
      onFailure: (error) => host.log.warn('writing the log of calls failed; retrying', { error }),
    })
  }

  /** Logs a call at its start, so that a crash leaves a trace of it. */
  begin(call: Omit<Line, 'number' | 'atMs'>): OpenLine {
    const added = this.add(call)
    if (added === undefined) return { noteTask: () => undefined, end: () => undefined }
    let line = added
    this.#running.add(line.number)
    return {
      noteTask: (taskKey) => {
        // A call begins one task. Further keys would leave rows that nothing deletes.
        if (line.taskKey !== undefined) return
        line = { ...line, taskKey }
        this.replace(line)
        this.#writer.set(keyOfTask(taskKey), { taskKey, line: line.number })
      },
      end: (ending) => {
        this.replace({ ...line, ...ending })
        this.#running.delete(line.number)
      },
    }
  }

  /** Returns undefined if too many lines wait for the disk. */
  add(fields: Omit<Line, 'number' | 'atMs'>): Line | undefined {
    const { clock, metrics } = this.#host
    if (this.#writer.waiting.size >= WAITING_MAX)
      return void metrics.count('dropped_total', { queue: 'call_log', reason: 'full' })
    const line = { ...fields, number: this.#next++, atMs: Math.round(clock.wallMs()) }
    this.replace(line)
    return line
  }

  /** Returns the line of the call that has begun this task, unless another node has it. */
  async lineOfTask(taskKey: string): Promise<Line | undefined> {
    const row = await this.#firstFrom(keyOfTask(taskKey), TaskRow)
    const line = row?.taskKey === taskKey ? await this.#firstFrom(keyOf(row.line), Line) : undefined
    return line?.taskKey === taskKey ? line : undefined
  }

  isRunning({ number }: Line): boolean {
    return this.#running.has(number)
  }

  /** Resolves when all lines are on the disk. @throws Error */
  async flush(): Promise<void> {
    await this.#writer.flush()
    if (this.#writer.isFailing) throw new Error('the log of calls cannot be written')
  }

  /** Returns the newest lines first, unless the filter asks otherwise. Rejects if too many readers ask at once. */
  async find(filter: Filter): Promise<Page> {
    if (this.#scans === SCANS_MAX) throw new Error('too many scans of the log of calls')
    this.#scans++
    try {
      const [firstRunning = this.#next] = this.#running
      await this.#writer.flush()
      const unsettled = [...this.#writer.waiting.values()].reduce(
        (least, row) => (row !== undefined && 'number' in row ? Math.min(least, row.number) : least),
        firstRunning,
      )
      const page = await (filter.after === undefined
        ? this.#scan(filter)
        : this.#follow(filter, filter.after, unsettled))
      const oldest = filter.periodMs === undefined ? undefined : await this.#oldest()
      return {
        ...page,
        version: PAGE_VERSION,
        ...(oldest && { oldest }),
        ...(this.#host.gaps && { gaps: this.#host.gaps() }),
      }
    } finally {
      this.#scans--
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelFlush?.()
    this.#cancelTrim?.()
    await this.#trimming
    await this.#writer.flush()
  }

  replace(line: Line): void {
    this.#writer.set(keyOf(line.number), line)
    if (this.#isStopped) return
    this.#cancelFlush ??= this.#host.clock.schedule(FLUSH_MS, () => {
      this.#cancelFlush = undefined
      void this.#writer.flush()
    })
  }

  async #scan(filter: Filter): Promise<Page> {
    const { rows, clock } = this.#host
    const { periodMs } = filter
    const [endMs, lines, counter] = [clock.monotonicMs() + SCAN_MS, [] as Line[], new Counter()]
    const page = (isCut: boolean): Page => ({ lines, isCut, ...(periodMs && { summary: counter.summary() }) })
    const matches = matcherOf(filter)
    let bytes = 0
    for await (const row of rows.values({ reverse: true, from: FIRST_KEY })) {
      if (clock.monotonicMs() > endMs) return page(true)
      const line = fromBytes(Line, row)
      if (line !== undefined && line.atMs < filter.sinceMs) break
      if (line === undefined || line.end?.isJoined === true || !matches(line)) continue
      if (periodMs !== undefined) counter.addLine(line, periodMs)
      else if (lines.length === filter.limit || bytes > PAGE_BYTES) return page(true)
      else {
        lines.push(line)
        bytes += row.length
      }
    }
    return page(false)
  }

  /** Stops before the line `unsettled`, whose end is not on the disk yet. */
  async #follow(filter: Filter, after: Position, unsettled: number): Promise<Page> {
    const { rows, clock } = this.#host
    const [endMs, lines, isKnown] = [clock.monotonicMs() + SCAN_MS, [] as Line[], await this.#has(after)]
    const matches = matcherOf(filter)
    let [last, bytes] = [after, 0]
    for await (const row of rows.values({ from: isKnown ? keyOf(after[0] + 1) : FIRST_KEY })) {
      const line = fromBytes(Line, row)
      if (line === undefined) continue
      if (line.number >= unsettled) break
      if (lines.length === filter.limit || bytes > PAGE_BYTES || clock.monotonicMs() > endMs)
        return { lines, isCut: true, last }
      if (!isKnown && line.atMs <= after[1]) continue
      last = [line.number, line.atMs]
      if (line.atMs < filter.sinceMs || !matches(line)) continue
      lines.push(line)
      bytes += row.length
    }
    return { lines, isCut: false, last }
  }

  async #oldest(): Promise<Page['oldest']> {
    for await (const row of this.#host.rows.values({ from: FIRST_KEY })) {
      const line = fromBytes(Line, row)
      if (line !== undefined) return { atMs: line.atMs, isFull: this.#next - line.number >= this.#linesMax }
    }
    return undefined
  }

  /** False for a line that was deleted as old, or lost with a store. */
  async #has([number, atMs]: Position): Promise<boolean> {
    const line = await this.#firstFrom(keyOf(number), Line)
    return line?.number === number && line.atMs === atMs
  }

  async #firstFrom<Schema extends TSchema>(key: string, schema: Schema): Promise<Static<Schema> | undefined> {
    const waiting = this.#writer.waiting.get(key)
    if (waiting !== undefined) return waiting
    for await (const row of this.#host.rows.values({ from: key })) return fromBytes(schema, row)
    return undefined
  }

  #trimLater(): void {
    const { clock, log } = this.#host
    if (this.#isStopped) return
    this.#cancelTrim = clock.schedule(TRIM_MS, () => {
      this.#trimming = this.#trim()
        .catch((error: unknown) => log.warn('trimming the log of calls failed; retrying', { error }))
        .then(() => this.#trimLater())
    })
  }

  async #trim(): Promise<void> {
    const { rows, clock } = this.#host
    await this.#writer.flush()
    const old: (readonly [string, undefined])[] = []
    for await (const row of rows.values({ from: FIRST_KEY })) {
      const line = fromBytes(Line, row)
      if (line === undefined) continue
      const isKept = line.number >= this.#next - this.#linesMax && line.atMs > clock.wallMs() - AGE_MS_MAX
      if (isKept || this.#isStopped) break
      if (line.taskKey !== undefined) old.push([keyOfTask(line.taskKey), undefined])
      if (old.push([keyOf(line.number), undefined]) >= TRIM_BATCH) await rows.write(old.splice(0))
    }
    if (old.length > 0) await rows.write(old)
  }
}
