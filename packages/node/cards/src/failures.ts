/** Failures of card fetches. The details hold the reason in machine-readable form. */
import { type Failure, fail } from '@rollcall/protocol'

export type CardReason =
  | 'no_url'
  | 'address'
  | 'private_address'
  | 'unreachable'
  | 'timeout'
  | 'redirect'
  | 'status'
  | 'not_json'
  | 'other_agent'
  | 'too_large'
  | 'busy'

export type CardFailure = Failure & { readonly ok: false }

/**
 * Returns a 404 failure. On a 404, Zynd's MCP server fetches the card from the agent itself; any other error ends its
 * request (zynd-wire.md §4.1).
 */
export const unavailable = (
  reason: CardReason,
  message: string,
  details: Readonly<Record<string, unknown>> = {},
): CardFailure => fail(reason === 'too_large' ? 'card_too_large' : 'card_unavailable', message, { reason, ...details })

export const invalid = (reason: string): CardFailure => fail('card_invalid', `invalid agent card: ${reason}`)

export const tooLarge = (host: string, bytesMax: number): CardFailure =>
  unavailable('too_large', `the card at ${host} is larger than ${bytesMax} bytes`, { bytes_max: bytesMax })
