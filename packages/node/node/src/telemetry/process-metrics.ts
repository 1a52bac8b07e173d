import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'
import { Counter, Gauge, type Registry } from 'prom-client'

interface ProcessMetric {
  readonly kind: 'counter' | 'gauge'
  readonly help: string
  readonly read: () => number
}

const startedAtSeconds = Date.now() / 1_000 - process.uptime()

/** Metrics of the process, with the names of other Prometheus clients where they have one. Read at each scrape. */
export const PROCESS_METRICS: Readonly<Record<string, ProcessMetric>> = {
  process_cpu_seconds_total: {
    kind: 'counter',
    help: 'Processor time used by all threads of the process.',
    read: () => {
      const { user, system } = process.cpuUsage()
      return (user + system) / 1e6
    },
  },
  process_resident_memory_bytes: {
    kind: 'gauge',
    help: 'Memory of the process, without swapped parts.',
    read: () => process.memoryUsage.rss(),
  },
  process_start_time_seconds: {
    kind: 'gauge',
    help: 'Start time of the process, in seconds since 1970.',
    read: () => startedAtSeconds,
  },
  nodejs_heap_size_used_bytes: {
    kind: 'gauge',
    help: 'Used part of the JavaScript heap.',
    read: () => getHeapStatistics().used_heap_size,
  },
  nodejs_heap_size_young_bytes: {
    kind: 'gauge',
    help: 'Memory for new objects, which V8 resizes within minutes. Subtract it to see the trend of memory.',
    read: () => getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.physical_space_size ?? 0,
  },
  nodejs_heap_size_limit_bytes: {
    kind: 'gauge',
    help: 'Size of the JavaScript heap at which the process ends.',
    read: () => getHeapStatistics().heap_size_limit,
  },
}

export const registerProcessMetrics = (registry: Registry): void => {
  for (const [name, { kind, help, read }] of Object.entries(PROCESS_METRICS)) {
    const common = { name, help, registers: [registry] }
    if (kind === 'gauge') {
      const gauge: Gauge = new Gauge({ ...common, collect: () => gauge.set(read()) })
    } else {
      const counter: Counter = new Counter({
        ...common,
        collect: () => {
          counter.reset()
          counter.inc(read())
        },
      })
    }
  }
}
