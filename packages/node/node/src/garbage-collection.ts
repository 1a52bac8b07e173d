import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { limitYoungGeneration } from './young-generation.ts'

/** In a smaller heap, marking in the background can last for minutes, and memory grows meanwhile. */
const LARGE_HEAP_BYTES = 256 * 2 ** 20
const CHECK_MS = 1_000
/** V8 would let a busy heap grow to four times its live data before it collects. */
const GROWTH_PERCENT = 30
/**
 * A full collection begins when this share of `GROWTH_PERCENT` is used. By default, V8 would begin one at each large result of a call.
 * From 80 % on, the heap can reach its limit before it is marked in the background, and the node stops until that is done.
 */
const MARKING_PERCENT = 65
/** V8 doubles the size, so it is usually 16. With 8, reads would take a twentieth longer. */
const YOUNG_MEBIBYTES = 24

/**
 * Collects a small heap early (decision 014), and leaves a large one to V8's own pace and background threads (decision 015).
 * Applies to the whole process, also if the heap shrinks again.
 *
 * Returns a function that stops watching the heap.
 */
export const paceGarbageCollection = (): (() => void) => {
  setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`)
  setFlagsFromString(`--incremental-marking-soft-trigger=${MARKING_PERCENT}`)
  const liftLimit = limitYoungGeneration(YOUNG_MEBIBYTES)
  const timer = setInterval(() => {
    if (getHeapStatistics().used_heap_size < LARGE_HEAP_BYTES) return
    liftLimit()
    setFlagsFromString('--heap-growing-percent=0')
    setFlagsFromString('--incremental-marking-soft-trigger=0')
    // V8 otherwise tries to mark any heap in half a second, and takes the main thread for that.
    setFlagsFromString('--predictable')
    clearInterval(timer)
  }, CHECK_MS)
  return () => {
    clearInterval(timer)
    liftLimit()
  }
}

/**
 * Stops V8 from allocating in the old generation wherever earlier objects lived long. That speeds up the load of a store, but
 * writes and reads share such places: after a burst of writes, each read would stay in the heap until a full collection.
 */
export const allocateYoung = (): void => setFlagsFromString('--no-allocation-site-pretenuring')
