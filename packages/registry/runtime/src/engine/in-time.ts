import type { Clock } from '@rollcall/core'

/** Resolves with undefined if `work` takes longer than `timeoutMs`. The work itself continues. */
export const inTime = <T>(clock: Clock, timeoutMs: number, work: Promise<T>): Promise<T | undefined> =>
  new Promise((resolve, reject) => {
    const cancel = clock.schedule(timeoutMs, () => resolve(undefined))
    work.then(resolve, reject).finally(cancel)
  })
