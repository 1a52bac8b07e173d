/** Gets the model, keeps its process running and supplied with tools, and reports how that goes. No failure here stops the node. */
import { join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { SearchModel } from '@rollcall/core'
import type { EncoderAbsence, EncoderPort, Host } from '@rollcall/module'
import { type Choice, chooseLists, TOOLS_MAX } from './choice.ts'
import { locateModel, locateRuntime, shownNameOf } from './locate.ts'
import type { METRICS } from './metrics.ts'
import { asModelError } from './model-error.ts'
import { EncoderProcess } from './process/encoder-process.ts'
import type { ENCODER_SETTINGS } from './settings.ts'

export type EncoderHost = Host<typeof ENCODER_SETTINGS, typeof METRICS>

const RETRY_MS = { first: 2_000, most: 600_000 } as const
/** The node looks for new tools this often. In a large registry it waits longer, so that looking takes a hundredth of its time. */
const ROUND_MS = { least: 1_000, most: 60_000 } as const
const OVERLOAD_SHOWN_MS = 60_000

const OVERLOADED =
  'the model was overloaded within the last minute, so some searches ran without it; give the node more processor time, or add nodes'
const AT_LIMIT = `more than ${TOOLS_MAX} different tools run, so the newest are ranked without the model; those of managed teams come first`

export class Supervisor implements EncoderPort {
  readonly #host: EncoderHost
  readonly #stop = new AbortController()
  #encoder: EncoderProcess | Exclude<EncoderAbsence, 'overloaded'> = 'loading'
  #model: SearchModel
  #running: Promise<void> | undefined
  #overloadedAtMs = Number.NEGATIVE_INFINITY

  constructor(host: EncoderHost) {
    this.#host = host
    this.#model = { name: shownNameOf(host.config.search.model), fingerprint: '', progress: 'loading' }
    this.#report({})
  }

  start(indexed: () => Promise<void>): void {
    this.#running = this.#keepRunning(indexed)
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async compare(text: string): ReturnType<EncoderPort['compare']> {
    const result = typeof this.#encoder === 'string' ? this.#encoder : await this.#encoder.compare(text)
    if (result === 'overloaded') {
      this.#overloadedAtMs = this.#host.clock.monotonicMs()
      this.#report({ problem: OVERLOADED })
    }
    this.#host.metrics.count('search_model_queries_total', { outcome: typeof result === 'string' ? result : 'used' })
    return result
  }

  async #keepRunning(indexed: () => Promise<void>): Promise<void> {
    const [{ clock, log }, { signal }] = [this.#host, this.#stop]
    // Until the index is built, the processor has more urgent work.
    await Promise.race([Promise.allSettled([indexed()]), new Promise((end) => signal.addEventListener('abort', end))])
    for (let waitMs: number = RETRY_MS.first; !signal.aborted; waitMs = Math.min(2 * waitMs, RETRY_MS.most)) {
      const startedMs = clock.monotonicMs()
      const { message, detail } = await this.#run().catch(asModelError)
      if (signal.aborted) return
      if (clock.monotonicMs() - startedMs > RETRY_MS.most) waitMs = RETRY_MS.first
      if (message !== this.#model.problem)
        log.error('search model failed; searching without it', { cause: message, detail })
      this.#encoder = 'failed'
      this.#report({ fingerprint: '', progress: 'failed', problem: message })
      await Promise.allSettled([pause(waitMs, undefined, { signal })])
    }
  }

  /** Rejects when the model fails or the node stops. */
  async #run(): Promise<never> {
    const [{ config, log }, { signal }] = [this.#host, this.#stop]
    const cache = resolve(config.node.dataDir, 'models')
    const runtime = locateRuntime()
    const onProgress = (progress: string): void => {
      log.info('downloading the search model', { progress })
      this.#report({ progress })
    }
    const located = await locateModel(config.search.model, cache, { signal, onProgress })
    const encoder = new EncoderProcess(signal, log)
    try {
      await encoder.load({ ...located, runtime, vectorFile: join(cache, 'vectors'), vectorsMax: 2 * TOOLS_MAX })
      log.info('search model loaded', { model: this.#model.name, fingerprint: located.fingerprint })
      this.#encoder = encoder
      this.#report({ fingerprint: located.fingerprint, progress: 'loaded', problem: undefined })
      for (;;) await this.#supply(encoder)
    } finally {
      await encoder.stop()
    }
  }

  /** One round. It ends on time also if tools are left, so that a new tool of a team does not wait for thousands of others. */
  async #supply(encoder: EncoderProcess): Promise<void> {
    const { registry, clock, metrics } = this.#host
    const startedMs = clock.monotonicMs()
    const choice = await chooseLists(
      registry.search.toolLists(),
      new Set(registry.cluster.teams.list().map(({ id }) => id)),
    )
    const nowMs = clock.monotonicMs()
    const endMs = nowMs + Math.min(ROUND_MS.most, Math.max(ROUND_MS.least, 100 * (nowMs - startedMs)))
    await encoder.keepOnly(choice.lists)
    for (const list of choice.lists.values()) {
      if (encoder.has(list) || clock.monotonicMs() > endMs) continue
      this.#reportCounts(encoder, choice)
      metrics.count('search_model_encoded_tools_total', {}, await encoder.add(list))
    }
    this.#reportCounts(encoder, choice)
    await encoder.idle(Math.max(0, endMs - clock.monotonicMs()))
  }

  #reportCounts({ toolCount }: EncoderProcess, { count, omitted }: Choice): void {
    const isOverloaded = this.#host.clock.monotonicMs() - this.#overloadedAtMs < OVERLOAD_SHOWN_MS
    const problem = omitted > 0 ? AT_LIMIT : undefined
    this.#report({
      progress: `${toolCount} of ${count + omitted} tools encoded`,
      problem: isOverloaded ? OVERLOADED : problem,
    })
  }

  #report(change: Partial<SearchModel>): void {
    this.#model = { ...this.#model, ...change }
    this.#host.registry.search.reportModel(this.#model)
  }
}
