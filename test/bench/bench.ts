/** Types of benchmarks and their results. */

export interface BenchOptions {
  /** Runs a fifth of the work, to test the benchmark itself. */
  readonly quick: boolean
  /** The word after the name, for a benchmark that takes one. */
  readonly argument?: string | undefined
  /** Reports progress. */
  readonly say: (text: string) => void
}

export interface Figure {
  readonly what: string
  readonly value: number
  readonly unit: string
  /** Target value, if any. A missed goal does not fail, because machines differ. */
  readonly goal?: Goal
  /** Result of rollcall relative to this one of a rival. Above 1, rollcall is better. */
  readonly ratio?: number
  /** Range of the ratio over several rounds, and what it shows. */
  readonly spread?: { readonly least: number; readonly most: number; readonly verdict: string }
}

export interface Goal {
  readonly is: 'at least' | 'at most'
  readonly value: number
}

export interface Bench {
  readonly name: string
  /** Placeholder of the word that must follow the name. */
  readonly argument?: string
  /** Description of the measurement in one line. */
  readonly what: string
  readonly run: (options: BenchOptions) => Promise<readonly Figure[]>
}

export const isReached = ({ value, goal }: Figure): boolean | undefined => {
  if (goal === undefined) return undefined
  return goal.is === 'at least' ? value >= goal.value : value <= goal.value
}
