/**
 * Resolves after all promises that can settle without a timer or I/O have settled.
 *
 * Node runs `process.nextTick` callbacks that were queued in a microtask only after the microtask queue is empty. This takes a
 * third of the time of `setImmediate`.
 */
export const settled = (): Promise<void> => new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)))
