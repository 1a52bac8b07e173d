import { setFlagsFromString } from 'node:v8'

/**
 * Makes V8 collect sooner. A watcher or a bridge keeps little, but each check or call leaves garbage, and by default the heap
 * grows to several times what is in use.
 */
export const keepHeapSmall = (): void => {
  setFlagsFromString('--semi-space-growth-factor=1')
  setFlagsFromString('--heap-growing-percent=25')
  // With so little room, V8 would begin the next full collection at each large result (decision 014).
  setFlagsFromString('--incremental-marking-soft-trigger=95')
  // Objects of the start live long, and V8 would put those of calls beside them in the old generation (decision 014).
  setFlagsFromString('--no-allocation-site-pretenuring')
}
