import type { Result } from '@rollcall/protocol'

/** Returns the value of a result. Throws if it is a failure. */
export const unwrap = <T>(result: Result<T>): T => {
  if (!result.ok) throw new Error(`${result.code}: ${result.message}`)
  return result.value
}
