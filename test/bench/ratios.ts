/** Compares the rows of servers over several rounds. */
import type { Figure } from './bench.ts'

/** Rates are better if they are higher, and all else if it is lower. Failed requests have no unit. */
export interface Row {
  readonly what: string
  readonly value: number
  readonly unit: '/s' | 'MiB/s' | 'µs' | 'MiB' | 's' | ''
}

export interface Round {
  readonly ours: readonly Row[]
  readonly theirs: readonly Row[]
}

/** A range around 1 that is wider could hide a loss of a tenth. */
const SPREAD_MAX = 0.1

/** Fewer rounds say nothing about the noise. */
const ROUNDS_MIN = 3

/** Smaller differences count as none. */
const MARGIN = 0.02

/** Above 1, `own` is better. */
const ratioOf = (own: number, { value, unit }: Row): number => (unit.endsWith('/s') ? own / value : value / own)

export const median = (values: readonly number[]): number =>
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
      const spread = {
        least,
        most,
        verdict: ratios.length < ROUNDS_MIN ? 'too few rounds to tell' : verdictOf(least, most),
      }
      return { what, unit, value: median(pairs.map(({ value }) => value)), ratio: median(ratios), spread }
    })
  const failures = rounds.flatMap(({ ours, theirs }) => [
    ...ours.filter(isFailure),
    ...theirs.filter(isFailure).map((row) => ({ ...row, what: `${row.what}, by the other` })),
  ])
  return [...figures, ...failures]
}

/** Returns the median of each server, row by row, and for a rival its ratios. A round has the rows of each server by name. */
export const besideRivals = (rounds: readonly ReadonlyMap<string, readonly Row[]>[]): Figure[] => {
  const names = new Set(rounds.flatMap((round) => [...round.keys()]))
  const whats = new Set(rounds.flatMap((round) => [...round.values()].flat().map(({ what }) => what)))
  return [...whats].flatMap((what) => {
    const rowsOf = (name: string): Row[][] =>
      rounds.map((round) => (round.get(name) ?? []).filter((row) => row.what === what))
    const own = rowsOf('rollcall')
    return [...names].flatMap((name) => {
      const rows = rowsOf(name)
      const [first] = rows.flat()
      if (first === undefined) return []
      const pairs = name === 'rollcall' ? [] : rows.map((theirs, at) => ({ ours: own[at] ?? [], theirs }))
      const [ratios] = compared(pairs.filter(({ ours, theirs }) => ours.length > 0 && theirs.length > 0))
      return [
        { ...ratios, what: `${what}: ${name}`, unit: first.unit, value: median(rows.flat().map(({ value }) => value)) },
      ]
    })
  })
}

/**
 * Returns the median of each figure over the rounds of the checkout and of a release, one below the other.
 * @param goals the greatest ratio of the two, by figure.
 */
export const besideRelease = (
  [ours, theirs]: readonly (readonly (readonly Figure[])[])[],
  version: string,
  goals: Readonly<Record<string, number>>,
): Figure[] =>
  (ours?.[0] ?? []).flatMap((figure, at) => {
    const [own, other] = [ours, theirs].map((rounds = []) =>
      median(rounds.map((round) => round[at]?.value ?? Number.NaN)),
    )
    const most = goals[figure.what]
    return [
      { ...figure, value: own },
      { what: `    ${version}`, value: other, unit: figure.unit },
      ...(most === undefined
        ? []
        : [{ what: '    ratio', value: own / other, unit: '×', goal: { is: 'at most', value: most } }]),
    ]
  })
