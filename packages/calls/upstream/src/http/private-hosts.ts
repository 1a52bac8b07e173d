/** Tells which hosts are in a private network. A proxy for the way out mostly cannot reach them. */
import { isIP } from 'node:net'
import { type Clock, pause } from '@rollcall/client'
import { isPublicAddress, type Resolve } from '@rollcall/outbound'
import { LruMap } from '@rollcall/utils'

/** Single labels, and the domains of clusters and local networks. */
const PRIVATE_NAME = /^[^.]*$|\.(?:svc|local|internal|localhost|home\.arpa)$/
const NAMES_MAX = 10_000
/** Outlasts one lost packet, which resolvers send again after 5 s. */
const LOOKUP_MS = 6_000
const SLOW_LOOKUP_GAP_MS = 60_000

interface Name {
  /** A failed lookup leaves it as it is, so the headers of a stopped private server do not go to the proxy. */
  isPrivate: boolean
  /** Present while the resolver is asked. Resolves at its answer, or when requests should no longer wait for that. */
  wait?: Promise<void> | undefined
  /** Behind a proxy, the resolver may never answer for hosted names. Requests wait for that only once. */
  isSlow: boolean
  askedAtMs: number
}

export class PrivateHosts {
  readonly #names = new LruMap<string, Name>(NAMES_MAX)
  readonly #resolve: Resolve
  readonly #clock: Clock

  constructor(resolve: Resolve, clock: Clock) {
    this.#resolve = resolve
    this.#clock = clock
  }

  /** Returns false for a name that has never resolved. @param hostname as a URL has it. */
  async has(hostname: string): Promise<boolean> {
    const host = hostname.replace(/^\[|[\].]$/g, '')
    if (isIP(host) !== 0) return !isPublicAddress(host)
    if (PRIVATE_NAME.test(host)) return true
    const name = this.#names.getOrCompute(hostname, () => ({ isPrivate: false, isSlow: false, askedAtMs: 0 }))
    const isDue = !name.isSlow || this.#clock.monotonicMs() - name.askedAtMs > SLOW_LOOKUP_GAP_MS
    if (isDue) name.wait ??= this.#lookUp(hostname, name)
    if (!name.isSlow) await name.wait
    return name.isPrivate
  }

  async #lookUp(hostname: string, name: Name): Promise<void> {
    const answered = new AbortController()
    name.askedAtMs = this.#clock.monotonicMs()
    void Promise.allSettled([this.#resolve(hostname)]).then(([found]) => {
      if (found.status === 'fulfilled') name.isPrivate = found.value.some(({ address }) => !isPublicAddress(address))
      name.wait = undefined
      answered.abort()
    })
    await pause(this.#clock, LOOKUP_MS, answered.signal)
    name.isSlow = !answered.signal.aborted
  }
}
