/** The card of an agent, and whether its signature is valid. */
import { type Entity, useApi } from './api.ts'

/** Answer of the node: the protocols, and either a signature or an error. */
export interface Card {
  readonly signature?: string
  /** Protocols that the agent speaks. */
  readonly protocols: readonly string[]
  /** The agent could not be reached since the card expired. */
  readonly stale?: boolean
  readonly error?: string
  readonly message?: string
  readonly reason?: string
}

/** Loads the card, and again when the agent changes its record or status. */
export const useCard = (entity: Entity | undefined): Card | undefined =>
  useApi<Card>(
    entity === undefined ? undefined : `/v1/entities/${encodeURIComponent(entity.entity_id)}/card/check`,
    `${entity?.updated_at} ${entity?.status}`,
  ).value

export interface CardStatus {
  /** `verified`, `unverified`, `unsigned`, `invalid`, `unreachable`, `none` or `not fetched`. */
  readonly signature: string
  readonly text: string
  /** `ok` if the agent answered with a valid card. */
  readonly result: 'ok' | 'failed' | 'unknown'
}

const SIGNATURES: Readonly<Record<string, string>> = {
  verified: 'Signed with the key of this agent.',
  unverified: 'Signed with a key that this registry does not know.',
  unsigned: 'Anyone who controls the address can change it.',
}

/** Returns undefined until the card has loaded. */
export const cardStatus = (card: Card | undefined): CardStatus | undefined => {
  if (card === undefined) return undefined
  const { signature, stale } = card
  if (signature === undefined) return statusOfError(card)
  const text = SIGNATURES[signature] ?? ''
  return stale === true
    ? { signature, text: `${text} The agent no longer answers; this is its last card.`, result: 'failed' }
    : { signature, text, result: 'ok' }
}

const statusOfError = ({ error, reason, message }: Card): CardStatus => {
  const text = `${message}.`
  if (error === 'card_invalid') return { signature: 'invalid', text, result: 'failed' }
  if (reason === 'unreachable' || reason === 'timeout') return { signature: 'unreachable', text, result: 'failed' }
  const isAnswered = reason === 'status' || reason === 'not_json'
  return { signature: isAnswered ? 'none' : 'not fetched', text, result: 'unknown' }
}
