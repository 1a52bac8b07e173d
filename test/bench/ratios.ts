/** Compares the rows of two servers over several rounds. */
import type { Figure } from './bench.ts'
import type { Row } from './rivals.ts'

export interface Round {
  readonly ours: readonly Row[]
  readonly theirs: readonly Row[]
}

/** A range around 1 that is wider could hide a loss of a tenth. */
const SPREAD_MAX = 0.1

/** Smaller differences count as none. */
const MARGIN = 0.02

/** Above 1, `own` is better. */
export const ratioOf = (own: number, { value, unit }: Row): number => (unit === '/s' ? own / value : value / own)

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN

const verdictOf = (least: number, most: number): string => {
  if (least > 1 + MARGIN) return 'better'
  if (most < 1 - MARGIN) return 'worse'
  return most - least > SPREAD_MAX ? 'too noisy to tell' : 'equal'
}

/** Returns our median of each row, and its ratios. Failed requests have no ratio, and are listed for either side. */
export const compared = (rounds: readonly Round[]): Figure[] => {
  const isFailure = ({ unit }: Row): boolean => unit === ''
  const figures = (rounds[0]?.ours ?? [])
    .filter((row) => !isFailure(row) && rounds.some(({ theirs }) => theirs.some(({ what }) => what === row.what)))
    .map(({ what, unit }) => {
      const pairs = rounds.flatMap(({ ours, theirs }) => {
        const [own, other] = [ours, theirs].map((rows) => rows.find((row) => row.what === what))
        return own && other ? [{ value: own.value, ratio: ratioOf(own.value, other) }] : []
      })
      const ratios = pairs.map(({ ratio }) => ratio)
      const [least, most] = [Math.min(...ratios), Math.max(...ratios)]
      const spread = { least, most, verdict: verdictOf(least, most) }
      return { what, unit, value: median(pairs.map(({ value }) => value)), ratio: median(ratios), spread }
    })
  const failures = rounds.flatMap(({ ours, theirs }) => [
    ...ours.filter(isFailure),
    ...theirs.filter(isFailure).map((row) => ({ ...row, what: `${row.what}, by the other` })),
  ])
  return [...figures, ...failures]
}
