/** One linked registry: who may use it, its filter, and its answers. */
import { allows, type Principal } from '@rollcall/core'
import type { WantedTerms } from '@rollcall/search'
import { FilterCopy } from './filter-copy.ts'
import { failed, LinkClient, type LinkResult } from './link-client.ts'
import type { LinksHost } from './part.ts'
import { type LinkSettings, linkNameOf } from './settings.ts'
import { ANSWER_BYTES_MAX, type AnswerJson, AnswerSchema, conforming, type Question } from './wire.ts'

type LinkInit = Pick<LinksHost, 'config' | 'clock' | 'log' | 'metrics'>

/** Keeps a link that sends a huge filter each time from occupying this node. */
const FILTER_BYTES_PER_MS = 2_000

export class Link {
  readonly name: string
  readonly url: string
  readonly filter: FilterCopy
  /** Why the last request for the filter failed. */
  problem: string | undefined
  readonly #access: LinkSettings
  readonly #init: LinkInit
  readonly #client: LinkClient
  #cancelRefresh: (() => void) | undefined
  #isStopped = false

  constructor(settings: LinkSettings, init: LinkInit) {
    this.name = linkNameOf(settings)
    this.url = settings.url
    this.#access = settings
    this.#init = init
    this.#client = new LinkClient(settings, init.clock)
    this.filter = new FilterCopy(this.#client, init.clock)
  }

  isOpenTo(principal: Principal): boolean {
    const { allow, token, teams } = this.#access
    const isOpen = allow === 'anyone' || (allow === 'auto' && token === '')
    if (teams.length === 0) return isOpen || allows(principal, 'search')
    return (
      allows(principal, 'admin') || (allows(principal, 'search') && principal.teams.some((id) => teams.includes(id)))
    )
  }

  /**
   * Returns the number of words that the link may have, or undefined if it has no match. Without a current filter it may have
   * everything (X4).
   */
  promiseFor({ clauses, words }: WantedTerms): number | undefined {
    const mayContain = this.filter.current?.mayContain ?? (() => true)
    return clauses.every((clause) => clause.some(mayContain)) ? words.filter(mayContain).length : undefined
  }

  async ask(question: Question): Promise<LinkResult<AnswerJson>> {
    const { timeoutMs } = this.#init.config.links
    const path = '/v1/links/search'
    const answer = await this.#client.send({ path, body: question, bytesMax: ANSWER_BYTES_MAX, timeoutMs })
    if (!answer.ok) return answer
    const value = await conforming(AnswerSchema, answer.value.body)
    return value === undefined ? failed('its answer has an invalid format') : { ok: true, value }
  }

  count(outcome: 'answered' | 'skipped' | 'late' | 'failed'): void {
    this.#init.metrics.count('link_searches_total', { link: this.name, outcome })
  }

  /** Keeps the filter current until `stop`. */
  async follow(): Promise<void> {
    const { clock, log, metrics, config } = this.#init
    const refreshMs = 1_000 * config.links.refreshSeconds
    const startedMs = clock.monotonicMs()
    const refreshed = await this.filter.refresh()
    if (this.#isStopped) return
    const [link, problem] = [this.name, refreshed.ok ? undefined : refreshed.reason]
    if (problem !== undefined && this.problem === undefined)
      log.warn('cannot read the filter of a link; every linked search will ask it', { link, reason: problem })
    if (problem === undefined && this.problem !== undefined) log.info('filter of a link is current again', { link })
    this.problem = problem
    metrics.gauge('link_up', Number(refreshed.ok), { link })
    const waitMs = Math.max(
      refreshMs / 2,
      this.filter.receivedBytes / FILTER_BYTES_PER_MS,
      startedMs + refreshMs - clock.monotonicMs(),
    )
    this.#cancelRefresh = clock.schedule(waitMs, () => void this.follow())
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelRefresh?.()
    this.#client.stop()
  }
}
