import type { Principal } from '@rollcall/core'
import type { Failure } from '@rollcall/protocol'

/** Returns the value of WWW-Authenticate for a rejected caller (RFC 6750 §3), or undefined if no token would help. */
export const challengeOf = (
  failure: Failure,
  principal: Principal,
  parameters: Readonly<Record<string, string>> = {},
): string | undefined => {
  if (failure.code !== 'unauthenticated' && failure.code !== 'forbidden') return undefined
  const error = failure.code === 'forbidden' ? 'insufficient_scope' : principal.rejection && 'invalid_token'
  const pairs = { realm: 'rollcall', ...(error && { error, error_description: failure.message }), ...parameters }
  const quoted = Object.entries(pairs).map(([name, text]) => `${name}="${text.replace(/[^ !#-[\]-~]/g, "'")}"`)
  return `Bearer ${quoted.join(', ')}`
}
