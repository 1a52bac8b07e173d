/** Joins the logs of all full nodes. */
import type { NodeId } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { CallsHost } from '../host.ts'
import type { CallLog } from './call-log.ts'
import {
  AGE_MS_MAX,
  type Filter,
  fromBytes,
  type Gap,
  type Line,
  Page,
  Position,
  START,
  type Summary,
  startOf,
  toBytes,
} from './line.ts'
import { Counter } from './summary.ts'

export interface NamedNode {
  readonly node_id: string
  readonly name: string
}

export interface Merged {
  readonly hasMore: boolean
  readonly unanswered: readonly NamedNode[]
  /** Nodes that have left the cluster within the time that was asked for. */
  readonly gaps: readonly Gap[]
}

export type MergedLines = Merged & { readonly lines: readonly (Line & { readonly node: NamedNode })[] }

/** `sinceMs`: the time from which the nodes that answered still have all their lines. */
export type MergedSummary = Merged & Required<Summary> & { readonly sinceMs: number }

/** The last line that a collector has from each node, by the end of its id. */
const Cursor = Type.Record(Type.String(), Position)
export type Cursor = Static<typeof Cursor>

export const FIRST_CURSOR = 'start'

export const parseCursor = (text: string): Cursor | undefined =>
  text === FIRST_CURSOR ? {} : fromBytes(Cursor, Buffer.from(text, 'base64url'))

const formatCursor = (cursor: Cursor): string => Buffer.from(toBytes(cursor)).toString('base64url')

const placeOf = ({ node_id: id }: NamedNode): string => id.slice(-10)

export class MergedLog {
  readonly #host: CallsHost
  readonly #log: CallLog

  constructor(host: CallsHost, log: CallLog) {
    this.#host = host
    this.#log = log
  }

  /** Newest first. */
  async latest(filter: Filter): Promise<MergedLines> {
    const { answers, ...merged } = await this.#askAll(filter, () => ({}))
    const lines = withEndsJoined(linesIn(answers))
    const newest = lines.sort((one, other) => startOf(other) - startOf(one)).slice(0, filter.limit)
    return { ...merged, lines: newest, hasMore: merged.hasMore || lines.length > filter.limit }
  }

  /** Oldest first, and each line once. A node that does not answer keeps its place in the cursor. */
  async after(filter: Filter, cursor: Cursor): Promise<MergedLines & { readonly cursor: string }> {
    const limit = Math.max(1, Math.floor(filter.limit / this.#nodes().length))
    const ownPart = (node: NamedNode): Partial<Filter> => ({ limit, after: cursor[placeOf(node)] ?? START })
    const { answers, ...merged } = await this.#askAll(filter, ownPart)
    const kept = merged.unanswered.map((node) => [placeOf(node), cursor[placeOf(node)] ?? START])
    const moved = answers.map(({ node, page }) => [placeOf(node), page.last])
    const lines = linesIn(answers).sort((one, other) => one.atMs - other.atMs)
    return { ...merged, lines, cursor: formatCursor(Object.fromEntries([...kept, ...moved])) }
  }

  async summary(filter: Filter, periodMs: number): Promise<MergedSummary> {
    const { answers, ...merged } = await this.#askAll(filter, () => ({ periodMs }))
    const counter = new Counter()
    for (const { page } of answers) if (page.summary !== undefined) counter.addSummary(page.summary)
    const oldest = answers.flatMap(({ page }) => page.oldest ?? [])
    const firstMs = oldest.length === 0 ? 0 : Math.min(...oldest.map(({ atMs }) => atMs))
    const ofFullLogs = oldest.filter(({ isFull }) => isFull).map(({ atMs }) => atMs)
    const sinceMs = Math.max(filter.sinceMs, this.#host.clock.wallMs() - AGE_MS_MAX, firstMs, ...ofFullLogs)
    return { ...merged, ...counter.summary(), sinceMs }
  }

  /** An edge node passes its calls to a full node, which logs them. */
  #nodes(): readonly NamedNode[] {
    const { vitals, cluster } = this.#host.registry
    const others = vitals.members().filter((id) => vitals.member(id)?.isEdge !== true)
    return [
      { node_id: cluster.nodeId, name: this.#host.info.name },
      ...others.map((id) => ({ node_id: id, name: vitals.member(id)?.name ?? id })),
    ]
  }

  async #askAll(
    filter: Filter,
    ownPart: (node: NamedNode) => Partial<Filter>,
  ): Promise<Merged & { readonly answers: readonly Answer[] }> {
    const nodes = this.#nodes()
    const settled = await Promise.allSettled(
      nodes.map((node, at) => {
        const asked = { ...filter, ...ownPart(node) }
        return at === 0 ? this.#log.find(asked) : askPeerForLog(this.#host, node.node_id as NodeId, asked)
      }),
    )
    const answers = nodes.flatMap((node, at) => {
      const one = settled[at]
      return one && 'value' in one && one.value ? { node, page: one.value } : []
    })
    const told = answers.flatMap(({ page }) => page.gaps ?? []).sort((one, other) => one.goneMs - other.goneMs)
    const gaps = [...new Map(told.map((gap) => [gap.nodeId, gap])).values()]
    return {
      answers,
      hasMore: answers.some(({ page }) => page.isCut),
      unanswered: nodes.filter((node) => !answers.some((answer) => answer.node === node)),
      gaps: gaps.filter(
        ({ nodeId, goneMs }) => goneMs >= filter.sinceMs && !nodes.some(({ node_id }) => node_id === nodeId),
      ),
    }
  }
}

interface Answer {
  readonly node: NamedNode
  readonly page: Page
}

/** For a reader who reaches both lines of a task before their nodes have reached each other. */
const withEndsJoined = (lines: MergedLines['lines']): MergedLines['lines'][number][] => {
  const joined = new Map<unknown, MergedLines['lines'][number]>()
  const firstThenEnds = lines.toSorted((one, other) => Number(one.end !== undefined) - Number(other.end !== undefined))
  for (const line of firstThenEnds) {
    const key = line.taskKey === undefined ? line : `${line.team} ${line.service} ${line.taskKey}`
    const first = line.end === undefined ? undefined : joined.get(key)
    const { outcome = '', durationMs = 0, task = '' } = line
    if (first !== undefined) joined.set(key, { ...first, outcome, durationMs, task })
    // The watcher chooses the key, and must not be able to hide a call behind another.
    else joined.set(joined.has(key) ? line : key, line)
  }
  return [...joined.values()]
}

const linesIn = (answers: readonly Answer[]): (Line & { readonly node: NamedNode })[] =>
  answers.flatMap(({ node, page }) => page.lines.map((line) => ({ ...line, node })))

const PAGE_LIMITS = { timeoutMs: 12_000, maxResponseBytes: 1024 * 1024 }

const askPeerForLog = async ({ peers }: CallsHost, peer: NodeId, find: Filter): Promise<Page | undefined> =>
  fromBytes(Page, await peers.request(peer, toBytes({ find }), PAGE_LIMITS))
