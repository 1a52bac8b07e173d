/** Follows nodes over a long time: memory, CPU time, log and audit chain, also through restarts. */
import { setTimeout as pause } from 'node:timers/promises'
import { metricsText } from '../e2e/support/metrics.ts'
import type { NodeProcess } from '../e2e/support/node-process.ts'
import { call } from '../e2e/support/zynd-agent.ts'
import type { Figure, Goal } from './bench.ts'
import { anonymousBytesOf } from './cpu.ts'

interface Sample {
  /** Process of the node at that time. */
  readonly pid: number
  readonly atMs: number
  /** Heap in use after a garbage collection; undefined if there was none. */
  readonly heapBytes: number | undefined
  /** Without the mapped files of the store, where /proc tells. */
  readonly residentBytes: number
  /** Part of the resident memory. V8 resizes it between 4 and 34 MB within minutes, which is more than nodes grow in an hour. */
  readonly youngBytes: number
  readonly cpuSeconds: number
}

/** Time for a garbage collection. */
const COLLECTION_MS = 500
const COLLECTIONS = 3
const LINKS_MAX = 1_000
const MB = 1e6
const GROWTH: Goal = { is: 'at most', value: 10 }

const median = (values: readonly number[]): number =>
  [...values].sort((x, y) => x - y)[Math.floor(values.length / 2)] ?? 0

export class SoakWatch {
  /** Transitions of active entities to inactive, on any node. */
  readonly falseTransitions: string[] = []
  /** Errors in the logs. */
  readonly faults = new Set<string>()
  readonly #nodes: readonly NodeProcess[]
  readonly #samples = new Map<NodeProcess, Sample[]>()
  /** Number of the last audit link that was read. */
  readonly #links = new Map<NodeProcess, number>()

  constructor(nodes: readonly NodeProcess[]) {
    this.#nodes = nodes
    for (const node of nodes) this.#samples.set(node, [])
  }

  /**
   * Reads the state of all nodes, one after the other. Returns the resources that they use as text. `collects`: collects garbage
   * first, to measure the heap in use. Frequent collections would make the resident memory small at first and then grow.
   */
  async sample({ collects }: { readonly collects: boolean }): Promise<string> {
    for (const node of this.#nodes) {
      this.#samples.get(node)?.push(await resourcesOf(node, collects))
      await this.#readAudit(node)
      for (const line of node.faults) this.faults.add(`${node.name}: ${line}`)
    }
    const text = (what: (samples: readonly Sample[]) => number): string =>
      this.#nodes.map((node) => what(this.#samples.get(node) ?? []).toFixed(1)).join(' ')
    return [
      `${this.falseTransitions.length} transitions to inactive`,
      ...(collects ? [`heap in use ${text((samples) => (samples.at(-1)?.heapBytes ?? 0) / MB)} MB`] : []),
      `memory ${text((samples) => (samples.at(-1)?.residentBytes ?? 0) / MB)} MB`,
      `CPU ${text((samples) => cpuPercent(samples.slice(-2)))} %`,
    ].join('; ')
  }

  /** Compares the first sixth of the samples with the last sixth: ten minutes of an hour. */
  figures(): readonly Figure[] {
    return this.#nodes.flatMap((node) => {
      // The first sample is from before the measurement.
      const samples = (this.#samples.get(node) ?? []).slice(1)
      const count = Math.max(1, Math.floor(samples.length / 6))
      const [first, last] = [samples.slice(0, count), samples.slice(-count)]
      // A restarted process needs a few minutes to use all its caches.
      const current = samples.filter(({ pid }) => pid === samples.at(-1)?.pid).slice(Math.ceil(count / 3))
      const memoryOf = (some: readonly Sample[]): number => median(some.map((sample) => sample.residentBytes)) / MB
      const lastingOf = (some: readonly Sample[]): number =>
        median(some.map(({ residentBytes, youngBytes }) => residentBytes - youngBytes))
      const heaps = samples.flatMap(({ heapBytes }) => (heapBytes === undefined ? [] : [heapBytes / MB]))
      const [heapAtFirst = Number.NaN, heapAtEnd = Number.NaN] = [heaps[0], heaps.at(-1)]
      const growth = (from: number, to: number): number => 100 * (to / from - 1)
      return [
        { what: `${node.name}: resident memory, first sixth of the time`, value: memoryOf(first), unit: 'MB' },
        { what: `${node.name}: resident memory, last sixth`, value: memoryOf(last), unit: 'MB' },
        { what: `${node.name}: growth of resident memory`, value: growth(memoryOf(first), memoryOf(last)), unit: '%' },
        {
          what: `${node.name}: … without the young generation`,
          value: growth(lastingOf(first), lastingOf(last)),
          unit: '%',
          goal: GROWTH,
        },
        {
          what: `${node.name}: … and since the restart`,
          value: growth(lastingOf(current.slice(0, count)), lastingOf(last)),
          unit: '%',
        },
        { what: `${node.name}: heap in use after the first sixth`, value: heapAtFirst, unit: 'MB' },
        { what: `${node.name}: heap in use at the end`, value: heapAtEnd, unit: 'MB' },
        {
          what: `${node.name}: growth of the heap in use`,
          value: growth(heapAtFirst, heapAtEnd),
          unit: '%',
          goal: GROWTH,
        },
        { what: `${node.name}: CPU usage`, value: cpuPercent(samples), unit: '%' },
      ]
    })
  }

  /** Reads the new links of the audit chain, which contains every transition that the node applied (A1). */
  async #readAudit(node: NodeProcess): Promise<void> {
    for (;;) {
      const after = this.#links.get(node) ?? 0
      const { status, body } = await call(`${node.url}/v1/audit?after=${after}&limit=${LINKS_MAX}`)
      if (status !== 200 || !Array.isArray(body.links)) throw new Error(`${status}: ${JSON.stringify(body)}`)
      for (const { number, kind, subject, at, reason } of body.links) {
        this.#links.set(node, Number(number))
        if (kind === 'inactive') this.falseTransitions.push(`${at} ${subject} on ${node.name}: ${reason}`)
      }
      if (body.links.length < LINKS_MAX) return
    }
  }
}

/** Returns a function that reads the current metrics of a node by name. */
const metricsOf = async (node: NodeProcess): Promise<(name: string) => number> => {
  // A node that was busy may have closed the connection.
  const text = await metricsText(node.url).catch(() => metricsText(node.url))
  return (name) => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1])
}

/** Returns the least of several readings, because a node can create megabytes of garbage between a collection and the reading. */
const heapInUseOf = async (node: NodeProcess): Promise<number> => {
  const readings: number[] = []
  while (readings.length < COLLECTIONS) {
    process.kill(node.pid, 'SIGUSR2')
    await pause(COLLECTION_MS)
    readings.push((await metricsOf(node))('nodejs_heap_size_used_bytes'))
  }
  return Math.min(...readings)
}

const resourcesOf = async (node: NodeProcess, collects: boolean): Promise<Sample> => {
  const heapBytes = collects ? await heapInUseOf(node) : undefined
  const value = await metricsOf(node)
  return {
    pid: node.pid,
    atMs: performance.now(),
    heapBytes,
    residentBytes: anonymousBytesOf(node.pid) ?? value('process_resident_memory_bytes'),
    youngBytes: value('nodejs_heap_size_young_bytes'),
    cpuSeconds: value('process_cpu_seconds_total'),
  }
}

/** Returns the mean CPU usage between these samples, without the intervals in which the node restarted. */
const cpuPercent = (samples: readonly Sample[]): number => {
  let [cpuSeconds, ms] = [0, 0]
  for (const [at, sample] of samples.entries()) {
    const before = samples[at - 1]
    if (before?.pid !== sample.pid) continue
    cpuSeconds += sample.cpuSeconds - before.cpuSeconds
    ms += sample.atMs - before.atMs
  }
  return ms === 0 ? 0 : (100_000 * cpuSeconds) / ms
}
