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
 * By the version of Node.js. V8 otherwise tries to mark any heap in half a second, and takes the main thread for that. Try a flag
 * before you add a version: that of Node.js 24 crashes Node.js 22 (decision 015).
 */
const MARK_IN_BACKGROUND: Readonly<Record<number, string>> = {
  20: '--no-incremental-marking-task',
  24: '--predictable',
}

const MAJOR_VERSION = Number.parseInt(process.versions.node, 10)
/** The default of `--scavenger-max-new-space-capacity-mb` on Node.js 24. */
const V8_CAPACITY_MB = 32

/**
 * V8 frees short-lived buffers in a quick collection once they take four times the value of this flag. On Node.js 24 the default
 * is so high that V8 collects the whole heap first, for every twenty results of 1 MB. The flag stays set when the heap grows
 * large, since that then costs even more. It does not resize a heap that exists, but it limits the young generation of later threads.
 */
const freeBuffersEarly = (isEarly: boolean): void => {
  if (MAJOR_VERSION === 24) setFlagsFromString(`--scavenger-max-new-space-capacity-mb=${isEarly ? 4 : V8_CAPACITY_MB}`)
}

/**
 * Collects a small heap early (decision 014), and leaves a large one to V8's own pace and background threads (decision 015).
 * Applies to the whole process, also if the heap shrinks again.
 *
 * Returns a function that stops watching the heap.
 */
export const paceGarbageCollection = (): (() => void) => {
  setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`)
  setFlagsFromString(`--incremental-marking-soft-trigger=${MARKING_PERCENT}`)
  freeBuffersEarly(true)
  const liftLimit = limitYoungGeneration(YOUNG_MEBIBYTES)
  const timer = setInterval(() => {
    if (getHeapStatistics().used_heap_size < LARGE_HEAP_BYTES) return
    liftLimit()
    setFlagsFromString('--heap-growing-percent=0')
    setFlagsFromString('--incremental-marking-soft-trigger=0')
    const flag = MARK_IN_BACKGROUND[MAJOR_VERSION]
    if (flag !== undefined) setFlagsFromString(flag)
    clearInterval(timer)
  }, CHECK_MS)
  return () => {
    clearInterval(timer)
    liftLimit()
    freeBuffersEarly(false)
  }
}

/**
 * Stops V8 from allocating in the old generation wherever earlier objects lived long. That speeds up the load of a store, but
 * writes and reads share such places: after a burst of writes, each read would stay in the heap until a full collection.
 */
export const allocateYoung = (): void => setFlagsFromString('--no-allocation-site-pretenuring')
