import { setFlagsFromString } from 'node:v8'

/**
 * Makes V8 collect sooner. A watcher keeps little, but each check leaves garbage, and by default the heap grows to several
 * times what is in use.
 */
export const keepHeapSmall = (): void => {
  setFlagsFromString('--semi-space-growth-factor=1')
  setFlagsFromString('--heap-growing-percent=25')
  // Optimizing the HTTP parser of `fetch` takes tens of megabytes that the process does not give back.
  setFlagsFromString('--liftoff-only')
}
