import pLimit from 'p-limit'

export type Gate = <T>(task: () => Promise<T>) => Promise<T>

/** Limits how many tasks run at once. After `patienceMs` a task no longer counts, so that servers that hang delay no others. */
export const patientGate = (width: number, patienceMs: number): Gate => {
  const limit = pLimit(width)
  return async (task) => {
    const entered = Promise.withResolvers<void>()
    const left = Promise.withResolvers<void>()
    void limit(() => {
      entered.resolve()
      return left.promise
    })
    await entered.promise
    using _timer = setTimeout(left.resolve, patienceMs)
    try {
      return await task()
    } finally {
      left.resolve()
    }
  }
}
