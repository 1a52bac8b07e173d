/**
 * Fetches and caches the cards of agents (zynd-wire.md §4.1, §8).
 *
 * Cached cards expire after `cardMaxAgeSeconds`. If the agent cannot be reached then, the expired card is served and
 * marked stale. Concurrent requests for one entity share a fetch, and failures are cached briefly. Concurrent fetches
 * are limited in total, per agent host and per caller, so that unresponsive agents delay only the requests for their
 * own cards.
 */
import type { Clock, EntityView, Log, Metrics } from '@rollcall/core'
import {
  type EntityId,
  type Failure,
  jsonObjectProblem,
  ok,
  parseJsonObject,
  type Result,
  type Verifier,
} from '@rollcall/protocol'
import { limitKeyOf } from '../address.ts'
import type { GatewaySettings } from '../settings.ts'
import { isPublicAddress } from './addresses.ts'
import { type CachedCard, type CardCache, createCardCache } from './card-cache.ts'
import { cardUrls } from './card-urls.ts'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'
import { invalid, unavailable } from './failures.ts'
import { fetchText } from './fetch-text.ts'
import { type Resolve, systemResolve } from './guarded-lookup.ts'
import { skillExamples } from './skill-examples.ts'
import { type CardSignature, verifyCard } from './verify-card.ts'

const WAITING_MAX = 256
/**
 * Time limit in the queue. The time limit of the fetch starts afterwards, so that a busy node does not report an agent
 * as slow.
 */
const QUEUE_TIMEOUT_MS = 2_000
const FAILED_FOR_MS = 10_000
const FAILED_MAX = 10_000
/** Commas, lists and objects of a card. Real ones have a few hundred. Verifying a card with 30,000 takes 40 ms. */
const SEPARATORS_MAX = 5_000

export interface CardsInit {
  readonly settings: GatewaySettings
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly verifier: Verifier
  /** Defaults to the resolver of the operating system. */
  readonly resolve?: Resolve
}

export interface CardResult {
  /** Card text as received. */
  readonly text: string
  readonly signature: CardSignature
  readonly ageSeconds: number
  /** True for an expired card whose agent cannot be reached or no longer serves a valid card. */
  readonly isStale: boolean
}

interface RecentFailure {
  readonly failure: Failure
  readonly entityUrl: string
  readonly untilMs: number
}

export class Cards {
  readonly #init: CardsInit
  readonly #cache: CardCache
  readonly #limiter: ConcurrencyLimiter
  readonly #fetching = new Map<EntityId, Promise<Result<CachedCard>>>()
  readonly #failed = new Map<EntityId, RecentFailure>()
  readonly #stopping = new AbortController()

  constructor(init: CardsInit) {
    this.#init = init
    this.#cache = createCardCache(init.settings.cardCacheBytesMax)
    this.#limiter = new ConcurrencyLimiter(init.settings.cardFetchesMax, WAITING_MAX)
  }

  /** Number of cached cards. */
  get size(): number {
    return this.#cache.size
  }

  /**
   * Returns the card of an entity, from the cache or from its agent. `caller` is the address of the client, for the
   * fair share of fetches. Fails with `card_unavailable`, `card_too_large` or `card_invalid`.
   */
  async get(entity: EntityView, caller: string): Promise<Result<CardResult>> {
    const cached = this.#cached(entity)
    if (cached !== undefined && this.#isFresh(cached)) return ok(this.#toResult(cached))
    const fetched = await (this.#pendingOrFailed(entity) ?? this.#fetchQueued(entity, caller))
    if (fetched.ok) return ok(this.#toResult(fetched.value))
    return cached === undefined ? fetched : ok({ ...this.#toResult(cached), isStale: true })
  }

  /** Returns the cards that are cached or arrive within `timeoutMs`. Later arrivals only fill the cache. */
  async many(
    entities: readonly EntityView[],
    options: { readonly caller: string; readonly timeoutMs: number },
  ): Promise<ReadonlyMap<EntityId, CardResult>> {
    const found = new Map<EntityId, CardResult>()
    const pending: Promise<void>[] = []
    for (const entity of entities) {
      const cached = this.#cached(entity)
      const isFresh = cached !== undefined && this.#isFresh(cached)
      if (cached !== undefined) found.set(entity.id, { ...this.#toResult(cached), isStale: !isFresh })
      if (isFresh) continue
      // Inactive agents rarely respond, and the caller would wait for the timeout.
      if (entity.status !== 'active') continue
      const fetch = this.get(entity, options.caller).then((card) => {
        if (card.ok) found.set(entity.id, card.value)
      })
      pending.push(fetch)
    }
    if (pending.length === 0) return found
    let cancel = (): void => {}
    const timeout = new Promise<void>((resolve) => {
      cancel = this.#init.clock.schedule(options.timeoutMs, resolve)
    })
    await Promise.race([Promise.all(pending), timeout])
    cancel()
    return new Map(found)
  }

  /** Returns true if an A2A card of the entity is cached, even if it has expired. */
  hasA2a(entity: EntityView): boolean {
    return this.#peek(entity)?.isA2a === true
  }

  /** Returns examples of requests to the entity, from its cached card. */
  examplesOf(entity: EntityView): readonly string[] {
    return this.#peek(entity)?.examples ?? []
  }

  /** Aborts all fetches. */
  stop(): void {
    this.#stopping.abort()
  }

  /** Returns the cached card. Ignores a card that was fetched from a previous entity URL. */
  #cached(entity: EntityView): CachedCard | undefined {
    const cached = this.#cache.get(entity.id)
    return cached?.entityUrl === entity.record.profile.url ? cached : undefined
  }

  /** Like `#cached` for lists, which ask for all entities and must not change the order of eviction. */
  #peek({ id, record }: EntityView): CachedCard | undefined {
    const cached = this.#cache.peek(id)
    return cached?.entityUrl === record.profile.url ? cached : undefined
  }

  #isFresh(card: CachedCard): boolean {
    return this.#init.clock.monotonicMs() - card.fetchedMs < this.#init.settings.cardMaxAgeSeconds * 1000
  }

  #toResult({ text, signature, fetchedMs }: CachedCard): CardResult {
    const ageSeconds = Math.floor((this.#init.clock.monotonicMs() - fetchedMs) / 1000)
    return { text, signature, ageSeconds, isStale: false }
  }

  /** Returns the pending fetch or the cached failure, if any. */
  #pendingOrFailed(entity: EntityView): Promise<Result<CachedCard>> | undefined {
    const running = this.#fetching.get(entity.id)
    if (running !== undefined) return running
    const failed = this.#failed.get(entity.id)
    const isRecent = failed !== undefined && failed.untilMs > this.#init.clock.monotonicMs()
    return isRecent && failed.entityUrl === entity.record.profile.url ? Promise.resolve(failed.failure) : undefined
  }

  async #fetchQueued(entity: EntityView, caller: string): Promise<Result<CachedCard>> {
    const { clock, metrics } = this.#init
    const timeout = new AbortController()
    const cancel = clock.schedule(QUEUE_TIMEOUT_MS, () => timeout.abort())
    const work = (): Promise<Result<CachedCard>> => {
      cancel()
      // Another caller may have fetched the card in the meantime.
      const cached = this.#cached(entity)
      if (cached !== undefined && this.#isFresh(cached)) return Promise.resolve(ok(cached))
      return this.#pendingOrFailed(entity) ?? this.#fetchOnce(entity)
    }
    const fetched = await this.#limiter.run(work, {
      shares: [
        { key: `from ${limitKeyOf(caller)}`, part: 2 },
        { key: `to ${hostOf(entity)}`, part: 4 },
      ],
      signal: AbortSignal.any([timeout.signal, this.#stopping.signal]),
    })
    cancel()
    if (fetched !== undefined) return fetched
    metrics.count('dropped_total', { queue: 'cards', reason: 'full' })
    return unavailable('busy', 'too many concurrent card fetches; retry later')
  }

  #fetchOnce(entity: EntityView): Promise<Result<CachedCard>> {
    const { clock, settings } = this.#init
    const timeout = new AbortController()
    const cancel = clock.schedule(settings.cardTimeoutMs, () => timeout.abort())
    const fetched = this.#fetch(entity, AbortSignal.any([timeout.signal, this.#stopping.signal]))
      .then((result) => this.#record(entity, result))
      .finally(() => {
        cancel()
        this.#fetching.delete(entity.id)
      })
    this.#fetching.set(entity.id, fetched)
    return fetched
  }

  #record(entity: EntityView, result: Result<CachedCard>): Result<CachedCard> {
    const { clock, metrics, log } = this.#init
    metrics.count('card_fetches_total', { outcome: result.ok ? result.value.signature : result.code })
    if (result.ok) {
      this.#failed.delete(entity.id)
      this.#cache.set(entity.id, result.value)
      metrics.gauge('cards_cached', this.#cache.size)
      return result
    }
    log.debug('card fetch failed', { entity: entity.id, code: result.code, reason: result.message })
    this.#failed.delete(entity.id)
    const untilMs = clock.monotonicMs() + FAILED_FOR_MS
    this.#failed.set(entity.id, { failure: result, entityUrl: entity.record.profile.url, untilMs })
    const [oldest] = this.#failed.keys()
    if (this.#failed.size > FAILED_MAX && oldest !== undefined) this.#failed.delete(oldest)
    return result
  }

  /**
   * Tries each candidate URL. If all fail, returns the most informative failure: that of an invalid card over that of a
   * missing one.
   */
  async #fetch(entity: EntityView, signal: AbortSignal): Promise<Result<CachedCard>> {
    let worst: Failure = unavailable('no_url', 'the entity has no valid URL')
    for (const [place, url] of cardUrls(entity.record.profile.url).entries()) {
      const card = await this.#fetchFrom(url, entity, signal)
      if (card.ok) return card
      if (place === 0 || card.code !== 'card_unavailable') worst = card
      if (signal.aborted) break
    }
    return worst
  }

  async #fetchFrom(url: URL, entity: EntityView, signal: AbortSignal): Promise<Result<CachedCard>> {
    const { settings, clock, verifier, resolve } = this.#init
    const fetched = await fetchText(url, {
      bytesMax: settings.cardBytesMax,
      isAllowed: settings.cardsFromPrivateAddresses ? () => true : isPublicAddress,
      resolve: resolve ?? systemResolve,
      signal,
    })
    if (!fetched.ok) return fetched
    const text = fetched.value
    if (separatorsIn(text) > SEPARATORS_MAX) return invalid('too many JSON values')
    const card = parseJsonObject(text)
    if (card === undefined)
      return unavailable('not_json', `${url.host} returned no JSON object: ${jsonObjectProblem(text)}`)
    const check = await verifyCard(text, entity, verifier)
    if (check.signature === 'invalid') return invalid(check.reason)
    const { signature } = check
    const isA2a = Array.isArray(card.skills)
    const [examples, entityUrl] = [skillExamples(card), entity.record.profile.url]
    return ok({ text, signature, isA2a, examples, entityUrl, fetchedMs: clock.monotonicMs() })
  }
}

/** Returns the host that serves the card, for the limit per host. */
const hostOf = ({ record }: EntityView): string =>
  URL.canParse(record.profile.url) ? new URL(record.profile.url).host : ''

/** Counts commas, lists and objects, also those within strings. JSON has at most twice as many values. */
const separatorsIn = (text: string): number => {
  let count = 0
  for (let i = 0; i < text.length; i++) if (',[{'.includes(text.charAt(i))) count++
  return count
}
