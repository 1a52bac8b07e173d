/** Random helpers of the simulator. */
import type { Random } from '@rollcall/core'

/** Picks one of the choices. Throws if there are none. */
export const pick = <T>(random: Random, choices: readonly T[]): T => {
  const index = Math.floor(random.next() * choices.length)
  if (index >= choices.length) throw new RangeError('no choices to pick from')
  return choices[index] as T
}

/** Returns a number in [min, max). */
export const between = (random: Random, min: number, max: number): number => min + (max - min) * random.next()

/** Draws an exponentially distributed waiting time, as between independent events. */
export const waitMs = (random: Random, meanMs: number): number => -Math.log(1 - random.next()) * meanMs

/** Returns the choices in random order (Fisher–Yates). */
export const shuffled = <T>(random: Random, choices: readonly T[]): T[] => {
  const left = [...choices]
  const order: T[] = []
  while (left.length > 0) order.push(...left.splice(Math.floor(random.next() * left.length), 1))
  return order
}
