import { executionAsyncResource } from 'node:async_hooks'

const kept = new Set<object>()

/**
 * Keeps one of the objects that `process.nextTick` makes for its callbacks. Otherwise a few full collections free their hidden
 * class, V8 takes the next one for a new kind, and `nextTick` is five times slower for good. Streams call it several times for each
 * request, so such a process answers a tenth slower. This was measured on Node 24.
 */
export const keepTicksFast = (): void => process.nextTick(() => kept.add(executionAsyncResource()))
