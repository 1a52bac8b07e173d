import { parseRegistry, registryUrls } from './registry-urls.ts'

/**
 * Ordered list of registry URLs: the configured ones, then those that nodes announce. Announced URLs come last because
 * they may not resolve from this machine.
 */
export class Roster {
  readonly #urls: string[]
  readonly #max: number
  #at = 0

  /**
   * @param max maximum number of URLs; further announced URLs are ignored.
   * @throws RangeError without URLs, or if one is not http or https. A session would try it forever.
   */
  constructor(registries: readonly string[], max = 64) {
    this.#urls = registryUrls(registries).slice(0, max)
    if (this.#urls.length === 0) throw new RangeError('a client needs at least one registry URL')
    this.#max = max
  }

  get current(): string {
    return this.#urls[this.#at] ?? ''
  }

  get urls(): readonly string[] {
    return this.#urls
  }

  /**
   * Selects the next URL. Wraps around after the last one. With `costOf`, selects the next one of those with the lowest
   * cost.
   */
  advance(costOf: (url: string) => number = () => 0): void {
    const following = [...this.#urls.slice(this.#at + 1), ...this.#urls.slice(0, this.#at + 1)]
    const lowest = Math.min(...following.map(costOf))
    this.goTo(following.find((url) => costOf(url) === lowest) ?? this.current)
  }

  /** Appends new URLs. Ignores URLs that are not http or https. */
  learn(urls: readonly string[]): void {
    for (const text of urls) {
      if (this.#urls.length >= this.#max) return
      const url = parseRegistry(text)
      if (url.ok && /^https?:/i.test(text) && !this.#urls.includes(url.value)) this.#urls.push(url.value)
    }
  }

  /** Selects a known URL. Returns false if it is unknown. */
  goTo(url: string): boolean {
    const at = this.#urls.indexOf(baseUrl(url))
    if (at >= 0) this.#at = at
    return at >= 0
  }
}

/** Returns the spelling that a roster uses for this URL. */
export const baseUrl = (text: string): string => {
  const url = parseRegistry(text)
  return url.ok ? url.value : text
}
