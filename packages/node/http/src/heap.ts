import { getHeapStatistics } from 'node:v8'

/**
 * Returns a part of the heap that this process may use, in bytes, but not more than `bytesMax`. Limits on what callers can make a
 * node hold follow from it, so that a small node refuses work instead of running out of memory.
 */
export const partOfHeap = (part: number, bytesMax: number = Number.POSITIVE_INFINITY): number =>
  Math.min(bytesMax, Math.floor(part * getHeapStatistics().heap_size_limit))
