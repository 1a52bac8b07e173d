/** Remembers the full nodes that have left the cluster, because the calls that entered there have left with them (R11). */
import type { NodeId } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import type { CallsHost } from '../host.ts'
import { AGE_MS_MAX, fromBytes, type Gap, toBytes } from './line.ts'

type GapsHost = Pick<CallsHost, 'rows' | 'clock' | 'log' | 'registry'>

const Row = Type.Object({ nodeId: Type.String(), name: Type.String(), goneMs: Type.Optional(Type.Integer()) })
type Row = Static<typeof Row>

/** Sorts after the numbers of the lines. */
const PREFIX = 'node/'
const READ_MS = 2_000
const GAPS_MAX = 1_000

export class Gaps {
  readonly #host: GapsHost
  readonly #rows = new Map<string, Row>()
  #writing: Promise<void> = Promise.resolve()
  #cancel: () => void = () => undefined

  static async open(host: GapsHost): Promise<Gaps> {
    const gaps = new Gaps(host)
    for await (const bytes of host.rows.values({ from: PREFIX })) {
      const row = fromBytes(Row, bytes)
      if (row !== undefined) gaps.#rows.set(row.nodeId, row)
    }
    gaps.#follow()
    return gaps
  }

  private constructor(host: GapsHost) {
    this.#host = host
  }

  /** The latest first. */
  list(): Gap[] {
    this.#read()
    const gone = [...this.#rows.values()].flatMap(({ goneMs, ...node }) =>
      goneMs === undefined ? [] : { ...node, goneMs },
    )
    return gone.sort((one, other) => other.goneMs - one.goneMs).slice(0, GAPS_MAX)
  }

  stop(): Promise<void> {
    this.#cancel()
    return this.#writing
  }

  #follow(): void {
    this.#read()
    this.#cancel = this.#host.clock.schedule(READ_MS, () => this.#follow())
  }

  #read(): void {
    const { vitals, cluster } = this.#host.registry
    const nowMs = Math.round(this.#host.clock.wallMs())
    for (const nodeId of vitals.members()) {
      const { name = nodeId, isEdge, isServing } = vitals.member(nodeId) ?? {}
      const known = this.#rows.get(nodeId)
      if (isServing && !isEdge && (known?.name !== name || known.goneMs !== undefined))
        this.#set(nodeId, { nodeId, name })
    }
    for (const row of this.#rows.values()) {
      const { nodeId, goneMs } = row
      // By then, its lines would have been deleted anyway. A store that was restored from another node can name this one.
      if (nodeId === cluster.nodeId || (goneMs ?? nowMs) < nowMs - AGE_MS_MAX) this.#set(nodeId, undefined)
      else if (goneMs === undefined && !cluster.isMember(nodeId as NodeId)) this.#set(nodeId, { ...row, goneMs: nowMs })
    }
  }

  #set(nodeId: string, row: Row | undefined): void {
    const { rows, log } = this.#host
    if (row === undefined) this.#rows.delete(nodeId)
    else this.#rows.set(nodeId, row)
    this.#writing = this.#writing
      .then(() => rows.write([[PREFIX + nodeId, row && toBytes(row)]]))
      .catch((error: unknown) => log.warn('writing which nodes have logged calls failed', { error }))
  }
}
