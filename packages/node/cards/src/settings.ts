/** Settings for fetching agent cards: the `cards.*` settings. */
import type { Setting } from '@rollcall/settings'

const DAY = 86_400

export const CARD_SETTINGS = [
  {
    key: 'cards.allow_private_addresses',
    kind: 'flag',
    default: false,
    reason:
      'Allows agent cards on loopback, private and link-local addresses. Any registered agent can then make this node send requests into its private network. Enable only for development or if all agents are trusted.',
  },
  {
    key: 'cards.max_bytes',
    kind: 'integer',
    unit: 'bytes',
    min: 1024,
    max: 1024 * 1024,
    default: 1024 * 1024,
    reason: 'Maximum size of an agent card. Larger cards are rejected.',
  },
  {
    key: 'cards.timeout_ms',
    kind: 'integer',
    unit: 'milliseconds',
    min: 100,
    max: 60_000,
    default: 5_000,
    reason: 'Timeout for fetching a card, including retries. Clients wait for it.',
  },
  {
    key: 'cards.max_age_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0,
    max: 30 * DAY,
    default: 3_600,
    reason:
      'Age after which a card is fetched again, unless its Cache-Control says less. If the agent is unreachable, the old card is returned with its age.',
  },
  {
    key: 'cards.cache_bytes',
    kind: 'integer',
    unit: 'bytes',
    min: 0,
    max: 4 * 1024 * 1024 * 1024,
    default: 32 * 1024 * 1024,
    reason:
      'Maximum memory for cached cards, up to a sixteenth of the heap. The least recently used card is evicted first. A card needs up to about twice its size.',
  },
  {
    key: 'cards.fetches_max',
    kind: 'integer',
    unit: 'fetches',
    min: 1,
    max: 1000,
    default: 16,
    reason:
      'Maximum number of concurrent card requests. More fill the cache sooner but open more connections to untrusted hosts.',
  },
  {
    key: 'cards.enrich_timeout_ms',
    kind: 'integer',
    unit: 'milliseconds',
    min: 0,
    max: 60_000,
    default: 500,
    reason: 'Time that a search with cards waits for cards that are not cached. Longer waits return more cards.',
  },
] as const satisfies readonly Setting[]
