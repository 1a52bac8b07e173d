/**
 * Brings the end of a task into the log (R11a). A watcher reports it to any node. That node writes a second line, and passes the end on
 * to the node that has the first. If that one is away, the second line stands in for both until it is back.
 */
import { type NodeId, OUTCOME_OF_TASK, type TaskEnd } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { CallsHost } from '../host.ts'
import type { CallLog } from './call-log.ts'
import { fromBytes, Line, toBytes } from './line.ts'
import type { CallRecorder } from './recorder.ts'

/** An end, with what the node knows about the instance that has signed it. */
export const KnownEnd = Type.Object({
  key: Type.String(),
  state: Type.KeyOf(Type.Const(OUTCOME_OF_TASK)),
  endMs: Type.Integer(),
  /** Absent if the watcher has not seen the start. */
  durationMs: Type.Optional(Type.Integer()),
  team: Type.String(),
  service: Type.String(),
})
export type KnownEnd = Static<typeof KnownEnd>

/** What a node says about each end: the line that it has completed, or that the line needs no end, runs still, or is not there. */
const Join = Type.Union([Line, Type.Literal('settled'), Type.Literal('running'), Type.Literal('absent')])
type Join = Static<typeof Join>
const Joins = Type.Object({ joins: Type.Array(Join) })

/** An end whose first line has not been found yet, and its second line. */
const Held = Type.Object({ held: KnownEnd, line: Type.Optional(Line) })
type Held = Static<typeof Held>

export type Reporting = Pick<Line, 'team' | 'service'> & Required<Pick<Line, 'instance'>>

const PREFIX = '#end/'
const HELD_MAX = 10_000
const BATCH_MAX = 100
const RETRY_MS = 1_000
const ASK = { timeoutMs: 2_000, maxResponseBytes: 1024 * 1024 }

export class LoggedEnds {
  readonly #host: CallsHost
  readonly #log: CallLog
  readonly #recorder: CallRecorder
  /** By the key of the task. `lacking`: the nodes that have said that they do not have its first line. */
  readonly #held = new Map<string, Held & { readonly lacking: Set<NodeId> }>()
  /** Two reports of one end must not both find its line open. */
  #joining: Promise<unknown> = Promise.resolve()
  #cancelRetry: (() => void) | undefined
  #retrying: Promise<void> | undefined
  #isStopped = false

  static async open(host: CallsHost, log: CallLog, recorder: CallRecorder): Promise<LoggedEnds> {
    const ends = new LoggedEnds(host, log, recorder)
    for await (const bytes of host.rows.values({ from: PREFIX })) {
      const row = fromBytes(Held, bytes)
      if (row === undefined) break
      ends.#hold(row)
    }
    ends.#retryLater()
    return ends
  }

  private constructor(host: CallsHost, log: CallLog, recorder: CallRecorder) {
    this.#host = host
    this.#log = log
    this.#recorder = recorder
  }

  /** Resolves when the ends are on a disk. A repeated report changes nothing. @throws Error */
  async take(from: Reporting, reported: readonly TaskEnd[]): Promise<void> {
    const nowMs = Math.round(this.#host.clock.wallMs())
    const fresh = reported.filter(({ key }) => !this.#held.has(key))
    const ends = fresh.map(({ key, state, ago_ms: agoMs, call }) => ({
      key,
      state,
      team: from.team,
      service: from.service,
      endMs: nowMs - agoMs,
      ...(call && { durationMs: call.duration_ms }),
    }))
    const answers = await this.#ask([this.#host.registry.cluster.nodeId, ...this.#host.peers.connected()], ends)
    // A node of 0.6.0 may have the first line, and has counted it as a whole call.
    const { vitals } = this.#host.registry
    const mayBeCounted = vitals.members().some((id) => vitals.member(id)?.isOutdated)
    const held: Held[] = []
    for (const [at, end] of ends.entries()) {
      const join = bestJoin(answers, at)
      const call = join === 'absent' && !mayBeCounted ? fresh[at]?.call : undefined
      if (typeof join === 'object') this.#addSecond(join, true)
      else if (join !== 'settled' && !this.#held.has(end.key)) {
        const line = call && this.#addSecond(lineOfWatcher(from, end, call), false)
        const row = { held: end, ...(line && { line }) }
        if (this.#hold(row)) held.push(row)
      }
    }
    this.#retryLater()
    await this.#log.flush()
    if (held.length > 0) await this.#host.rows.write(held.map((row) => [PREFIX + row.held.key, toBytes(row)]))
  }

  /** Puts the ends into those first lines that this node has. @throws Error */
  join(ends: readonly KnownEnd[]): Promise<Static<typeof Joins>> {
    const joined = this.#joining.then(async () => {
      const joins: Join[] = []
      for (const end of ends) joins.push(await this.#joinOne(end))
      if (joins.some((join) => join !== 'absent')) await this.#log.flush()
      return { joins }
    })
    this.#joining = Promise.allSettled([joined])
    return joined
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelRetry?.()
    await Promise.all([this.#retrying, this.#joining])
  }

  async #joinOne({ key, state, endMs, durationMs: measuredMs, team, service }: KnownEnd): Promise<Join> {
    const line = await this.#log.lineOfTask(key)
    if (line === undefined) return 'absent'
    // Any instance of the service can take a task up, and so report its end.
    if (line.team !== team || line.service !== service || !awaitsEnd(line)) return 'settled'
    if (this.#log.isRunning(line)) return 'running'
    const durationMs = measuredMs ?? Math.max(0, endMs - line.atMs)
    const ended = { ...line, outcome: OUTCOME_OF_TASK[state], durationMs, task: state }
    this.#log.replace(ended)
    if (line.outcome === undefined) this.#recorder.count(ended.outcome, durationMs, line)
    return ended
  }

  #addSecond(first: Omit<Line, 'number'>, isJoined: boolean): Line | undefined {
    const line = this.#log.add({ ...first, end: { startMs: first.atMs, isJoined } })
    if (line !== undefined) this.#recorder.printEnd(line)
    return line
  }

  #hold(row: Held): boolean {
    const hasRoom = this.#held.size < HELD_MAX
    if (hasRoom) this.#held.set(row.held.key, { ...row, lacking: new Set() })
    else this.#host.metrics.count('dropped_total', { queue: 'task_ends', reason: 'full' })
    return hasRoom
  }

  /** Leaves out the nodes that do not answer. A node of 0.6.0 has an empty list. */
  async #ask(nodes: readonly NodeId[], ends: readonly KnownEnd[]): Promise<Map<NodeId, readonly Join[]>> {
    const { peers, registry } = this.#host
    const answers = new Map<NodeId, readonly Join[]>()
    const ask = async (node: NodeId): Promise<void> => {
      const isSelf = node === registry.cluster.nodeId
      const answer = isSelf
        ? await this.join(ends)
        : fromBytes(Joins, await peers.request(node, toBytes({ ends }), ASK))
      answers.set(node, answer?.joins ?? [])
    }
    if (ends.length > 0) await Promise.allSettled(nodes.map(ask))
    return answers
  }

  #retryLater(): void {
    if (this.#isStopped || this.#held.size === 0) return
    this.#cancelRetry ??= this.#host.clock.schedule(RETRY_MS, () => {
      this.#retrying = this.#retry()
        .catch((error: unknown) => this.#host.log.warn('passing on the ends of tasks failed; retrying', { error }))
        .then(() => {
          this.#cancelRetry = undefined
          this.#retryLater()
        })
    })
  }

  /** Asks each node that can be reached about the ends that it has not denied. An end that all members deny has no first line. */
  async #retry(): Promise<void> {
    const { peers, registry, rows } = this.#host
    const self = registry.cluster.nodeId
    const done = new Set<string>()
    for (const node of [self, ...peers.connected()]) {
      const open = this.#held.values().filter(({ held, lacking }) => !lacking.has(node) && !done.has(held.key))
      const asked = open.take(BATCH_MAX).toArray()
      const ends = asked.map(({ held }) => held)
      const joins = (await this.#ask([node], ends)).get(node)
      if (joins === undefined) continue
      for (const [at, { held, line, lacking }] of asked.entries()) {
        const join = joins[at] ?? 'absent'
        if (join === 'absent') lacking.add(node)
        if (join === 'absent' || join === 'running') continue
        if (line?.end !== undefined) this.#log.replace({ ...line, end: { ...line.end, isJoined: true } })
        else if (join !== 'settled') this.#addSecond(join, true)
        done.add(held.key)
      }
    }
    const members = [self, ...registry.vitals.members().filter((id) => registry.vitals.member(id)?.isEdge !== true)]
    for (const [key, { line, lacking }] of this.#held) {
      if (done.has(key) || !members.every((id) => lacking.has(id))) continue
      done.add(key)
      if (line?.outcome !== undefined) this.#recorder.count(line.outcome, line.durationMs ?? 0, line)
    }
    if (done.size === 0) return
    await this.#log.flush()
    await rows.write([...done].map((key) => [PREFIX + key, undefined]))
    for (const key of done) this.#held.delete(key)
  }
}

/** A call that broke off has an outcome already, but its task has gone on. */
const awaitsEnd = ({ task, outcome }: Line): boolean =>
  task === undefined ? outcome !== 'ok' && outcome !== 'tool_error' : task === 'open'

const bestJoin = (answers: ReadonlyMap<NodeId, readonly Join[]>, at: number): Join =>
  answers
    .values()
    .map((joins) => joins[at] ?? 'absent')
    .find((join) => join !== 'absent') ?? 'absent'

const lineOfWatcher = (
  from: Reporting,
  { key, state, endMs }: KnownEnd,
  { id, caller, note, tool, duration_ms: durationMs }: NonNullable<TaskEnd['call']>,
): Omit<Line, 'number'> => ({
  ...from,
  id,
  atMs: Math.max(0, endMs - durationMs),
  subject: caller,
  note,
  address: '',
  tool,
  outcome: OUTCOME_OF_TASK[state],
  durationMs,
  taskKey: key,
  task: state,
})
