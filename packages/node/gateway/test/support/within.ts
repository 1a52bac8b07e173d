/** Settles like `promise`, or rejects after the timeout with `what` in the message. */
export const within = async <T>(what: string, promise: Promise<T>, timeoutMs = 5_000): Promise<T> => {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`timed out after ${timeoutMs} ms: ${what}`)), timeoutMs)
  })
  try {
    return await Promise.race([promise, late])
  } finally {
    clearTimeout(timer)
  }
}

/** Waits until `isSo` returns true, checking once per event-loop iteration. */
export const until = async (what: string, isSo: () => boolean, timeoutMs = 5_000): Promise<void> => {
  const deadlineMs = performance.now() + timeoutMs
  while (!isSo()) {
    if (performance.now() > deadlineMs) throw new Error(`timed out after ${timeoutMs} ms: ${what}`)
    await new Promise((resolve) => setImmediate(resolve))
  }
}
