import type { Clock } from '@rollcall/core'

/** Items processed before yielding to the event loop. Each takes about 20 µs. */
const SLICE = 500

/** Calls `work` for every item. Yields to the event loop after every `slice` items, so that signals and timers are handled. */
export const inSlices = async <T>(
  clock: Clock,
  items: Iterable<T>,
  work: (item: T) => void,
  slice: number = SLICE,
): Promise<void> => {
  let left = slice
  for (const item of items) {
    work(item)
    if (--left > 0) continue
    left = slice
    await new Promise<void>((resolve) => clock.schedule(0, resolve))
  }
}
