/**
 * Keeps web pages out of what is open without a token. A browser lends the network address of its user to every page that
 * the user visits, so "open on my machine" would otherwise mean "open to the web".
 */
import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { type Failure, fail, parseHostPort, quoteText } from '@rollcall/protocol'
import type { NodeConfig } from '@rollcall/settings'
import { isLoopbackAddress } from '../address.ts'

/** Nobody can point these at another address. The second is this machine, as containers of Docker Desktop call it. */
const LOCAL_NAME = /^(?:(?:.+\.)?localhost|host\.docker\.internal)$/

export class WebPages {
  readonly #origins: readonly string[]
  /** Names under which a listener on loopback answers. Undefined for another listener, whose names the node cannot know. */
  readonly #names: ReadonlySet<string> | undefined
  readonly #allowsAll: boolean

  constructor({ http, node, security }: NodeConfig) {
    const listed = [http.publicUrl, http.dashboardUrl, ...security.corsOrigins]
    const urls = listed.flatMap((text) => URL.parse(text) ?? [])
    const names = [hostname(), node.name, node.registryHost, ...urls.map((url) => url.hostname)]
    const listen = parseHostPort(http.listen)
    const isOnLoopback = listen.ok && (isLoopbackAddress(listen.value.host) || listen.value.host === 'localhost')
    this.#origins = [...security.corsOrigins, ...urls.map((url) => url.origin)]
    this.#names = isOnLoopback ? new Set(names.map((name) => name.toLowerCase())) : undefined
    this.#allowsAll = security.corsOrigins.includes('*')
  }

  /**
   * Returns the failure for a request that may come from a foreign page.
   * @param openTo `*` lets every page use what is open to everyone, but gives no page the address of a network.
   */
  denial(headers: IncomingHttpHeaders, openTo: 'everyone' | 'network'): Failure | undefined {
    if (openTo === 'everyone' && this.#allowsAll) return undefined
    if (this.#isForeign(headers)) {
      const page = headers.origin === undefined ? 'another origin' : quoteText(headers.origin)
      return fail('forbidden', `a web page of ${page} needs a token, or its origin in security.cors_origins`)
    }
    return this.#isOwnName(headers.host)
      ? undefined
      : fail(
          'forbidden',
          `${quoteText(headers.host ?? '')} is no name of this node, so the request needs a token; behind a proxy, set http.public_url`,
        )
  }

  #isForeign({ origin, host, 'sec-fetch-site': site, 'sec-fetch-mode': mode }: IncomingHttpHeaders): boolean {
    // No page can set these two. The first also holds behind a proxy that replaces the host.
    if (site === 'same-origin') return false
    // An image has no origin. Its page cannot read the answer, but could make the node fetch an address.
    if (origin === undefined) return mode === 'no-cors' && site !== 'none'
    // Editors send origins with schemes of their own.
    const isWeb = /^(?:https?:|null$)/.test(origin)
    return isWeb && !this.#origins.includes(origin) && origin.replace(/^https?:\/\//, '') !== host
  }

  /** In DNS rebinding, a page points its own name at 127.0.0.1, and so has the same origin as the node. */
  #isOwnName(host: string | undefined): boolean {
    if (this.#names === undefined || host === undefined) return true
    const name = host.replace(/\.?(?::\d+)?$/, '').toLowerCase()
    return isIP(name.replace(/^\[|\]$/g, '')) !== 0 || LOCAL_NAME.test(name) || this.#names.has(name)
  }
}
