/**
 * Aborts `controller` when `signal` aborts. Returns a function that removes the listener, so that long-lived signals do
 * not accumulate listeners.
 */
export const follow = (controller: AbortController, signal: AbortSignal | undefined): (() => void) => {
  if (signal === undefined) return () => undefined
  const abort = (): void => controller.abort(signal.reason)
  if (signal.aborted) abort()
  signal.addEventListener('abort', abort)
  return () => signal.removeEventListener('abort', abort)
}
