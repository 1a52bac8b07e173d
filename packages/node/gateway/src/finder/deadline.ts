import type { Clock } from '@rollcall/core'
import { fail, type Result } from '@rollcall/protocol'

/** Returns the result of `work`, or `timeout` after `timeoutMs`. A later result is ignored. */
export const withDeadline = async <T>(
  clock: Clock,
  timeoutMs: number,
  work: Promise<Result<T>>,
): Promise<Result<T>> => {
  let cancel = (): void => {}
  const late = new Promise<Result<T>>((resolve) => {
    cancel = clock.schedule(timeoutMs, () => resolve(fail('timeout', `no result within ${timeoutMs} ms`)))
  })
  try {
    return await Promise.race([work, late])
  } finally {
    cancel()
  }
}
