import { getHeapStatistics, setFlagsFromString } from 'node:v8'

/** In a smaller heap, marking in the background can last for minutes, and memory grows meanwhile. */
const LARGE_HEAP_BYTES = 256 * 2 ** 20
const CHECK_MS = 10_000

/**
 * Leaves the marking of a large heap to V8's background threads (decision 015). V8 otherwise tries to finish in half a second,
 * and takes over the main thread for that. Applies to the whole process, also if the heap shrinks again.
 *
 * Returns a function that stops watching the heap.
 */
export const markLargeHeapInBackground = (): (() => void) => {
  // Later versions keep that schedule even with the flag below.
  if (!process.versions.node.startsWith('20.')) return () => {}
  const timer = setInterval(() => {
    if (getHeapStatistics().used_heap_size < LARGE_HEAP_BYTES) return
    setFlagsFromString('--no-incremental-marking-task')
    clearInterval(timer)
  }, CHECK_MS)
  return () => clearInterval(timer)
}
