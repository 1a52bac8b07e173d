/** Series that remain for queries written for earlier releases (compatibility.md). */

/** Earlier values of the label `state` of `rollcall_peers`, by their current value. */
export const FORMER_PEER_STATES: Readonly<Record<string, string>> = { alive: 'heard', dead: 'gone' }

const LAG = 'rollcall_event_loop_lag_seconds'
const QUANTILES = [0.5, 0.99, 1]
/** Five seconds of an idle event loop. */
const SAMPLES_MAX = 250

/**
 * Quantiles of the recent event loop lag. They have the name of the histogram, which has no series of that name itself.
 * prom-client allows one metric per name, so they are added to its text.
 */
export class LagQuantiles {
  readonly #samples: number[] = []
  #next = 0

  observe(seconds: number): void {
    this.#samples[this.#next] = seconds
    this.#next = (this.#next + 1) % SAMPLES_MAX
  }

  addTo(text: string): string {
    const sorted = this.#samples.toSorted((a, b) => a - b)
    const lines = QUANTILES.map((q) => `${LAG}{quantile="${q}"} ${sorted[Math.ceil(q * sorted.length) - 1] ?? 0}\n`)
    const head = `# TYPE ${LAG} histogram\n`
    return text.replace(head, head + lines.join(''))
  }
}
