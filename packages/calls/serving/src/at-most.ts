/** Limits the wait for work that cannot be canceled. */
import type { Clock } from '@rollcall/client'

/** Resolves with undefined if the work takes longer. */
export const atMost = <T>(clock: Clock, limitMs: number, work: Promise<T>): Promise<T | undefined> =>
  new Promise((resolve, reject) => {
    void work.then(resolve, reject).then(clock.schedule(limitMs, () => resolve(undefined)))
  })
