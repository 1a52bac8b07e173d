/** Finds URLs in the card of an exposed agent that lead callers past the relay. */
import { boundedText } from '@rollcall/client'
import { cardPlaces, isLoopback, parseJsonObject, quoteText } from '@rollcall/protocol'
import { urlsInCard } from '@rollcall/watcher/command'

export interface Exposure {
  readonly localUrl: string
  /** The relayed address of the port. */
  readonly relayUrl: string
}

const READ_MS = 5_000
const SHOWN_MAX = 3

/** `urls` are those of the card as a local reader sees it. Never rejects. */
export const cardWarning = async (urls: readonly string[], exposure: Exposure): Promise<string | undefined> => {
  const { localUrl, relayUrl } = exposure
  const isLocal = (url: string): boolean => {
    if (!URL.canParse(url) || `${url}/`.replace(/%3a/gi, ':').startsWith(`${relayUrl}/`)) return false
    const { host, hostname } = new URL(url)
    return host === new URL(localUrl).host || isLoopback(hostname.replace(/^\[|\]$/g, ''))
  }
  if (!urls.some(isLocal)) return undefined
  // Without a second reading, the first one counts.
  const local = ((await relayedUrls(exposure).catch(() => urls)) ?? urls).filter(isLocal)
  if (local.length === 0) return undefined
  const shown = local.slice(0, SHOWN_MAX).map((url) => quoteText(url))
  return `the agent card names ${shown.join(', ')}, which callers on other machines cannot reach; name ${relayUrl}, from ROLLCALL_RELAY_URL or the X-Forwarded- headers`
}

/** Reads the card with the headers of the relay, from which a server may build its URLs. */
const relayedUrls = async ({ localUrl, relayUrl }: Exposure): Promise<readonly string[] | undefined> => {
  const { protocol, host, pathname } = new URL(relayUrl)
  const headers = {
    'x-forwarded-proto': protocol.slice(0, -1),
    'x-forwarded-host': host,
    ...(pathname !== '/' && { 'x-forwarded-prefix': pathname }),
  }
  const signal = AbortSignal.timeout(READ_MS)
  for (const { url } of cardPlaces(localUrl)) {
    const response = await fetch(url, { headers, signal, redirect: 'manual' })
    const urls = urlsInCard(parseJsonObject(await boundedText(response)) ?? {})
    if (response.ok && urls.length > 0) return urls
  }
  return undefined
}
