/**
 * Fetches and caches the cards of agents (zynd-wire.md §4.1, §8).
 *
 * Cached cards expire after `cards.max_age_seconds`, earlier if their Cache-Control says so, and with an update of the entity.
 * If the agent cannot be reached then, the expired card is served and marked stale.
 *
 * Concurrent requests for one entity share a fetch, and failures are cached briefly. Concurrent fetches
 * are limited in total, per agent host and per caller, so that unresponsive agents delay only the requests for their
 * own cards.
 */

import type { EntityView } from '@rollcall/core'
import { isRouted } from '@rollcall/core'
import { limitKeyOf, partOfHeap } from '@rollcall/http'
import type { CardResult, Cards } from '@rollcall/module'
import { isPublicAddress, type Resolve } from '@rollcall/outbound'
import {
  type CardPlace,
  cardPlaces,
  describesAgentAt,
  type EntityId,
  exposedPathOf,
  type Failure,
  jsonObjectProblem,
  ok,
  parseJsonObject,
  type Result,
} from '@rollcall/protocol'
import { type CachedCard, type CardCache, createCardCache } from './card-cache.ts'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'
import { invalid, unavailable } from './failures.ts'
import { fetchText } from './fetch-text.ts'
import { limitedResolve } from './limited-resolve.ts'
import type { CardsHost } from './part.ts'
import { fetchRelayed, relayedPlaces } from './relayed-card.ts'
import { skillExamples } from './skill-examples.ts'
import { verifyCard } from './verify-card.ts'

const WAITING_MAX = 256
/**
 * Time limit in the queue. The time limit of the fetch starts afterwards, so that a busy node does not report an agent
 * as slow.
 */
const QUEUE_TIMEOUT_MS = 2_000
const FAILED_FOR_MS = 10_000
const FAILED_MAX = 10_000
/** Commas, lists and objects of a signed card. 1 MiB of skills have about 30,000, and verifying them takes 40 ms. */
export const SEPARATORS_MAX = 50_000
/** A search reuses any card for this long, so that one request does not cause a fetch for each of its hits. */
const SEARCH_REUSE_SECONDS = 10

export interface CardsInit extends Pick<CardsHost, 'config' | 'clock' | 'log' | 'metrics' | 'verifier' | 'ports'> {
  /** Defaults to the resolver of the operating system. */
  readonly resolve?: Resolve
}

interface RecentFailure {
  readonly failure: Failure
  readonly untilMs: number
}

export class CardFetcher implements Cards {
  readonly #init: CardsInit
  readonly #cache: CardCache
  readonly #limiter: ConcurrencyLimiter
  readonly #fetching = new Map<string, Promise<Result<CachedCard>>>()
  readonly #failed = new Map<string, RecentFailure>()
  readonly #stopping = new AbortController()

  constructor(init: CardsInit) {
    this.#init = init
    this.#cache = createCardCache(partOfHeap(1 / 16, init.config.cards.cacheBytes))
    this.#limiter = new ConcurrencyLimiter(init.config.cards.fetchesMax, WAITING_MAX)
  }

  get size(): number {
    return this.#cache.size
  }

  async get(entity: EntityView, caller: string): Promise<Result<CardResult>> {
    const cached = this.#cached(entity)
    if (cached !== undefined && this.#isFresh(cached, entity)) return ok(this.#toResult(cached))
    const fetched = await (this.#pendingOrFailed(entity) ?? this.#fetchQueued(entity, caller))
    if (fetched.ok) return ok(this.#toResult(fetched.value))
    return cached === undefined ? fetched : ok({ ...this.#toResult(cached), isStale: true })
  }

  async many(entities: readonly EntityView[], caller: string): Promise<ReadonlyMap<EntityId, CardResult>> {
    const found = new Map<EntityId, CardResult>()
    const pending: Promise<void>[] = []
    for (const entity of entities) {
      const cached = this.#cached(entity)
      const isFresh = cached !== undefined && this.#isFresh(cached, entity, SEARCH_REUSE_SECONDS)
      if (cached !== undefined) found.set(entity.id, { ...this.#toResult(cached), isStale: !isFresh })
      if (isFresh) continue
      // Inactive agents rarely respond, and the caller would wait for the timeout.
      if (!isRouted(entity)) continue
      const fetch = this.get(entity, caller).then((card) => {
        if (card.ok) found.set(entity.id, card.value)
      })
      pending.push(fetch)
    }
    if (pending.length === 0) return found
    let cancel = (): void => {}
    const timeout = new Promise<void>((resolve) => {
      cancel = this.#init.clock.schedule(this.#init.config.cards.enrichTimeoutMs, resolve)
    })
    await Promise.race([Promise.all(pending), timeout])
    cancel()
    return new Map(found)
  }

  hasA2a(entity: EntityView): boolean {
    return this.#peek(entity)?.isA2a === true
  }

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

  #isFresh(card: CachedCard, { record }: EntityView, secondsMin = 0): boolean {
    const { clock, config } = this.#init
    const seconds = Math.min(Math.max(card.maxAgeSeconds, secondsMin), config.cards.maxAgeSeconds)
    return card.updatedAtMs === record.updatedAtMs && clock.monotonicMs() - card.fetchedMs < seconds * 1000
  }

  #toResult({ text, signature, fetchedMs, maxAgeSeconds }: CachedCard): CardResult {
    const ageSeconds = Math.floor((this.#init.clock.monotonicMs() - fetchedMs) / 1000)
    return { text, signature, ageSeconds, maxAgeSeconds, isStale: false }
  }

  /** Returns the pending fetch or the cached failure, if any. */
  #pendingOrFailed(entity: EntityView): Promise<Result<CachedCard>> | undefined {
    const running = this.#fetching.get(fetchKeyOf(entity))
    if (running !== undefined) return running
    const failed = this.#failed.get(fetchKeyOf(entity))
    const isRecent = failed !== undefined && failed.untilMs > this.#init.clock.monotonicMs()
    return isRecent ? Promise.resolve(failed.failure) : undefined
  }

  async #fetchQueued(entity: EntityView, caller: string): Promise<Result<CachedCard>> {
    const { clock, metrics } = this.#init
    const timeout = new AbortController()
    const cancel = clock.schedule(QUEUE_TIMEOUT_MS, () => timeout.abort())
    const work = (): Promise<Result<CachedCard>> => {
      cancel()
      // Another caller may have fetched the card in the meantime.
      const cached = this.#cached(entity)
      if (cached !== undefined && this.#isFresh(cached, entity)) return Promise.resolve(ok(cached))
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
    const { clock, config } = this.#init
    const timeout = new AbortController()
    const cancel = clock.schedule(config.cards.timeoutMs, () => timeout.abort())
    const fetched = this.#fetch(entity, AbortSignal.any([timeout.signal, this.#stopping.signal]))
      .then((result) => this.#record(entity, result))
      .finally(() => {
        cancel()
        this.#fetching.delete(fetchKeyOf(entity))
      })
    this.#fetching.set(fetchKeyOf(entity), fetched)
    return fetched
  }

  #record(entity: EntityView, result: Result<CachedCard>): Result<CachedCard> {
    const { clock, metrics, log } = this.#init
    metrics.count('card_fetches_total', { outcome: result.ok ? result.value.signature : result.code })
    this.#failed.delete(fetchKeyOf(entity))
    if (result.ok) {
      this.#cache.set(entity.id, result.value)
      metrics.gauge('cards_cached', this.#cache.size)
      return result
    }
    log.debug('card fetch failed', { entity: entity.id, code: result.code, reason: result.message })
    const untilMs = clock.monotonicMs() + FAILED_FOR_MS
    this.#failed.set(fetchKeyOf(entity), { failure: result, untilMs })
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
    // An entity of a linked registry has no address at this relay.
    const exposedPath = entity.relayUrl && exposedPathOf(entity.record)
    const places = exposedPath === undefined ? cardPlaces(entity.record.profile.url) : relayedPlaces(exposedPath)
    for (const [at, place] of places.entries()) {
      const card = await this.#fetchFrom(place, entity, signal)
      if (card.ok) return card
      const explainsMissing = worst.code === 'card_unavailable' && card.details?.reason === 'other_agent'
      if (at === 0 || card.code !== 'card_unavailable' || explainsMissing) worst = card
      if (signal.aborted) break
    }
    return worst
  }

  async #fetchFrom(place: CardPlace, entity: EntityView, signal: AbortSignal): Promise<Result<CachedCard>> {
    const { config, clock, verifier, resolve } = this.#init
    const { relay } = this.#init.ports
    const url = new URL(place.url)
    const limits = {
      bytesMax: config.cards.maxBytes,
      isAllowed: config.cards.allowPrivateAddresses ? undefined : isPublicAddress,
      resolve: resolve ?? limitedResolve,
      signal,
    }
    const isRelayed = relay !== undefined && entity.relayUrl !== undefined
    const fetched = await (isRelayed ? fetchRelayed(url, { relay, id: entity.id }, limits) : fetchText(url, limits))
    if (!fetched.ok) return fetched
    const { text } = fetched.value
    const card = parseJsonObject(text)
    if (card === undefined)
      return unavailable('not_json', `${url.host} returned no JSON object: ${jsonObjectProblem(text)}`)
    if (place.isShared && !describesAgentAt(card, entity.record.profile.url))
      return unavailable('other_agent', `the card at the root of ${url.host} describes an agent at another path`)
    if ((card.signatures ?? card.signature) !== undefined && separatorsIn(text) > SEPARATORS_MAX)
      return invalid(`it is signed and has more than ${SEPARATORS_MAX} JSON values`)
    const check = await verifyCard(text, entity, verifier)
    if (check.signature === 'invalid') return invalid(check.reason)
    const { signature } = check
    const isA2a = Array.isArray(card.skills)
    const [examples, entityUrl] = [skillExamples(card), entity.record.profile.url]
    const { updatedAtMs } = entity.record
    const maxAgeSeconds = Math.min(fetched.value.maxAgeSeconds, config.cards.maxAgeSeconds)
    return ok({
      text,
      signature,
      isA2a,
      examples,
      entityUrl,
      updatedAtMs,
      maxAgeSeconds,
      fetchedMs: clock.monotonicMs(),
    })
  }
}

/** Returns the host that serves the card, for the limit per host. */
const hostOf = ({ record, relayUrl }: EntityView): string => {
  if (relayUrl !== undefined) return record.id
  return URL.canParse(record.profile.url) ? new URL(record.profile.url).host : ''
}

/** A fetch or a failure from before an update does not stand for one after it, nor for a copy in a linked registry. */
const fetchKeyOf = ({ id, record }: EntityView): string => `${id} ${record.updatedAtMs} ${record.profile.url}`

/** Counts the commas, lists and objects of valid JSON. It has at most twice as many values. */
const separatorsIn = (text: string): number => {
  let count = 0
  let isInString = false
  for (let i = 0; i < text.length; i++) {
    const char = text.charAt(i)
    if (char === '\\') i++
    else if (char === '"') isInString = !isInString
    else if (!isInString && ',[{'.includes(char)) count++
  }
  return count
}
