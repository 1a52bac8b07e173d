import { setFlagsFromString } from 'node:v8'

/**
 * Leaves the marking of a full garbage collection to V8's background threads (decision 015). V8 otherwise tries to finish in
 * half a second, and takes over the main thread if the heap is too large for that. Applies to the whole process.
 */
export const markInBackground = (): void => {
  // Later versions keep that schedule even with this flag.
  if (process.versions.node.startsWith('20.')) setFlagsFromString('--no-incremental-marking-task')
}
