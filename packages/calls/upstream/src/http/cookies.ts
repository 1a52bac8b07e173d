/** The cookies of one chain of redirects. Some applications set a cookie, and redirect until they get it back. */
import type { CookieJar } from 'tough-cookie'
import type { ResponseHead } from '../types.ts'

/** By their names in lowercase. */
type SentHeaders = Record<string, string>

export const COOKIES_MAX = 100
/** The limit of browsers. */
export const COOKIE_CHARS_MAX = 4_096

export class RedirectCookies {
  #jar: CookieJar | undefined
  #room = COOKIES_MAX

  /** Keeps the cookies of a redirect. @param sent the headers of its request. */
  async keep(url: URL, sent: SentHeaders, { headers }: ResponseHead): Promise<void> {
    const fitting = headers.getSetCookie().filter(({ length }) => length <= COOKIE_CHARS_MAX)
    for (const cookie of fitting.slice(0, this.#room)) {
      this.#room--
      // Few watchers need the library and its list of public suffixes.
      this.#jar ??= new (await import('tough-cookie')).CookieJar()
      await this.#jar.setCookie(cookie, seenByServer(url, sent), { ignoreError: true })
    }
  }

  /** Adds the cookies that a browser would send. Each replaces one of its name that the owner has configured. */
  async addTo(url: URL, headers: SentHeaders): Promise<void> {
    const cookies = (await this.#jar?.getCookies(seenByServer(url, headers))) ?? []
    if (cookies.length === 0) return
    const configured = headers.cookie?.split(/;\s*/) ?? []
    const kept = configured.filter((pair) => pair !== '' && !cookies.some(({ key }) => pair.startsWith(`${key}=`)))
    headers.cookie = [...kept, ...cookies.map((cookie) => cookie.cookieString())].join('; ')
  }
}

/** An application sets cookies for the name in the header Host, which the owner may have changed. */
const seenByServer = (url: URL, headers: SentHeaders): string => {
  const seen = new URL(url)
  seen.host = headers.host ?? url.host
  return seen.href
}
