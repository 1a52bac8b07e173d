/** Writes the constants of the source as the manual writes numbers. */

export const count = (number: number): string => number.toLocaleString('en-US')

type Units = readonly (readonly [size: number, name: string])[]

/** Takes the largest unit that leaves a whole number, so that no limit is rounded. */
const inUnits = (value: number, units: Units, smallest: string): string => {
  const [size, name] = units.find(([one]) => value % one === 0) ?? [1, smallest]
  return `${count(value / size)} ${value === size ? name.replace(/(?<=day|hour|minute)s$/, '') : name}`
}

const SIZES: Units = [
  [2 ** 20, 'MiB'],
  [2 ** 10, 'KiB'],
]
const TIMES: Units = [
  [86_400_000, 'days'],
  [3_600_000, 'hours'],
  [60_000, 'minutes'],
  [1_000, 's'],
]

export const size = (bytes: number): string => inUnits(bytes, SIZES, 'bytes')

export const time = (ms: number): string => inUnits(ms, TIMES, 'ms')
