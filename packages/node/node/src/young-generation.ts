import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

const isChosenByOperator = (): boolean =>
  /semi[-_]space[-_]size/.test(`${process.execArgv} ${process.env.NODE_OPTIONS}`)

const youngBytes = (): number => {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  return space === undefined ? 0 : space.space_used_size + space.space_available_size
}

const letGrow = (mayGrow: boolean): void => setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`)

/**
 * Stands in for `--max-semi-space-size`, which a running process cannot set. The young generation of a busy node
 * otherwise takes 50 MiB more. V8 doubles it after a collection, so it is told between collections whether it may do so again. Long work
 * without a pause can therefore pass the limit, until V8 shrinks the space in a quiet moment.
 *
 * Returns a function that lifts the limit.
 */
export const limitYoungGeneration = (mebibytes: number): (() => void) => {
  if (isChosenByOperator()) return () => undefined
  let mayGrow: boolean | undefined
  const decide = (): void => {
    const before = mayGrow
    mayGrow = 2 * youngBytes() <= mebibytes * 2 ** 20
    if (mayGrow !== before) letGrow(mayGrow)
  }
  const observer = new PerformanceObserver(decide)
  observer.observe({ entryTypes: ['gc'] })
  decide()
  return () => {
    observer.disconnect()
    letGrow(true)
  }
}
