/** Reads the status and the entities of nodes. */
import { setTimeout as pause } from 'node:timers/promises'
import type { NodeLine } from '../e2e/support/cluster-view.ts'
import { call, type Reply } from '../e2e/support/zynd-agent.ts'
import { nowMs, type Reading, type Recorder, type Shown } from './history.ts'
import type { Node } from './node.ts'
import { numberOf } from './workload.ts'

const PAUSE_MS = 2_000
const TIMEOUT_MS = 5_000
const LIST_MAX = 500

/** Returns undefined if the node is down, paused or not ready. */
const ask = (url: string): Promise<Reply['body'] | undefined> =>
  call(url, { signal: AbortSignal.timeout(TIMEOUT_MS) }).then(
    ({ status, body }) => (status === 200 ? body : undefined),
    () => undefined,
  )

/** Asks for the status first: a write that is missing afterwards was also missing when the node gave its status. */
const read = async (node: Node): Promise<Reading | undefined> => {
  const startMs = nowMs()
  const status = await ask(`${node.url}/v1/cluster`)
  const lines: readonly NodeLine[] = Array.isArray(status?.nodes) ? status.nodes : []
  const self = lines.find((line) => line.self)
  if (status === undefined || self === undefined) return undefined
  const list = await ask(`${node.url}/v1/entities?limit=${LIST_MAX}`)
  if (!Array.isArray(list?.entities)) return undefined
  if (list.entities.length === LIST_MAX) throw new Error(`${node.name} lists more entities than the workload can have`)
  const entities: Record<string, Shown> = {}
  for (const { entity_id: id, name, summary, category } of list.entities) {
    const registration = numberOf(name)
    if (registration === undefined) continue
    entities[id] = { registration, summary: numberOf(summary) ?? 0, category: numberOf(category) ?? 0 }
  }
  return {
    type: 'reading',
    node: node.name,
    startMs,
    endMs: nowMs(),
    healthy: self.ready && status.converged === true && status.whole === true,
    digest: self.digest,
    active: self.entities.active,
    entities,
  }
}

export class Observer {
  readonly #nodes: readonly Node[]
  readonly #recorder: Recorder
  readonly #loops: readonly Promise<void>[]
  /** Latest reading of each node, finished or not. Readings of one node do not overlap, so the history has them in order. */
  readonly #latest = new Map<Node, Promise<Reading | undefined>>()
  #isStopped = false

  constructor(nodes: readonly Node[], recorder: Recorder) {
    this.#nodes = nodes
    this.#recorder = recorder
    this.#loops = nodes.map(async (node) => {
      while (!this.#isStopped) {
        await this.#read(node)
        await pause(PAUSE_MS)
      }
    })
  }

  /** Reads all nodes now. Returns the readings of those that answered. */
  async readAll(): Promise<Reading[]> {
    return (await Promise.all(this.#nodes.map((node) => this.#read(node)))).filter((one) => one !== undefined)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  #read(node: Node): Promise<Reading | undefined> {
    const next = Promise.resolve(this.#latest.get(node)).then(async () => {
      const reading = await read(node)
      if (reading !== undefined) this.#recorder.add(reading)
      return reading
    })
    this.#latest.set(node, next)
    return next
  }
}
