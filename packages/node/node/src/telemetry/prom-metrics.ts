import {
  type HistogramName,
  type Labels,
  METRICS,
  type MetricSpec,
  type MetricSpecs,
  type Metrics,
} from '@rollcall/core'
import { Counter, Gauge, Histogram, Registry } from 'prom-client'
import { MODULES } from '../modules.ts'
import { BUCKETS } from './buckets.ts'
import { registerProcessMetrics } from './process-metrics.ts'

/** Those of the engine and of all modules. */
export const NODE_METRICS: MetricSpecs = Object.assign({}, METRICS, ...MODULES.map(({ metrics }) => metrics))

const PREFIX = 'rollcall_'
const NO_LABELS: Labels = {}

/**
 * Implements the metrics port with prom-client. Metrics without labels start at 0, so that graphs have no gaps. Metrics
 * with labels appear with their first event.
 */
export class PromMetrics implements Metrics<string, string> {
  /** Content type of `text()`. */
  readonly contentType: string
  readonly #registry = new Registry()
  readonly #counters = new Map<string, Counter>()
  readonly #gauges = new Map<string, Gauge>()
  readonly #histograms = new Map<string, Histogram>()

  constructor() {
    this.contentType = this.#registry.contentType
    registerProcessMetrics(this.#registry)
    for (const [name, spec] of Object.entries(NODE_METRICS)) this.#create(name, spec)
  }

  #create(name: string, spec: MetricSpec): void {
    const common = { name: PREFIX + name, help: spec.help, labelNames: [...spec.labels], registers: [this.#registry] }
    if (spec.kind === 'counter') this.#counters.set(name, new Counter(common))
    else if (spec.kind === 'gauge') this.#gauges.set(name, new Gauge(common))
    else this.#histograms.set(name, new Histogram({ ...common, buckets: [...BUCKETS[name as HistogramName]] }))
  }

  count(name: string, labels: Labels = NO_LABELS, by = 1): void {
    this.#counters.get(name)?.inc(labels, by)
  }

  gauge(name: string, value: number, labels: Labels = NO_LABELS): void {
    this.#gauges.get(name)?.set(labels, value)
  }

  clear(name: string): void {
    this.#counters.get(name)?.reset()
    this.#gauges.get(name)?.reset()
  }

  observe(name: HistogramName, value: number, labels: Labels = NO_LABELS): void {
    this.#histograms.get(name)?.observe(labels, value)
  }

  /** Renders all metrics in the Prometheus text format. */
  text(): Promise<string> {
    return this.#registry.metrics()
  }
}
