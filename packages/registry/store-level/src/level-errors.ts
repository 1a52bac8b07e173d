import { StoreError } from '@rollcall/core'

/** Error codes of classic-level with an equivalent in the store port. */
const STORE_CODES: ReadonlyMap<string, StoreError['code']> = new Map([
  ['LEVEL_LOCKED', 'locked'],
  ['LEVEL_CORRUPTION', 'corrupt'],
])

/**
 * Damage that LevelDB reports without the code for it. It reads beyond the end of a truncated table, misses a file that
 * another one names, or takes a damaged manifest for that of other software.
 */
const DAMAGE =
  /(\.ldb|\.sst|MANIFEST-[^/]*): (Invalid argument|No such file or directory|Is a directory)$|^Corruption: |^Invalid argument: .*(sstable|comparator)/

/**
 * Converts an error of LevelDB to a StoreError. The code can be on a cause, because abstract-level wraps errors of
 * `open`. Errors without an equivalent become `unavailable`, with the original as cause.
 */
export function toStoreError(error: unknown, what: string): StoreError {
  if (error instanceof StoreError) return error
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    const code = 'code' in cause && typeof cause.code === 'string' ? STORE_CODES.get(cause.code) : undefined
    if (code !== undefined) return new StoreError(code, `${what}: ${cause.message}`, { cause: error })
    if (DAMAGE.test(cause.message)) return new StoreError('corrupt', `${what}: ${cause.message}`, { cause: error })
  }
  return new StoreError('unavailable', `${what}: ${innermostMessage(error)}`, { cause: error })
}

/** Returns true for system errors with this code, for example ENOENT. */
export function isSystemError(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code
}

function innermostMessage(error: unknown): string {
  let message = String(error)
  for (let cause = error; cause instanceof Error; cause = cause.cause) message = cause.message
  return message
}
