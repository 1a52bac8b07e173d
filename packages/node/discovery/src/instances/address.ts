import type { EntityView } from '@rollcall/core'
import { type HttpUrl, parseHttpUrl, withoutCredentials } from '@rollcall/protocol'

/** The URL parser takes 0.3 ms to reject such a host, and lists read the addresses of many entities. */
const LONG_HOST = /^https?:\/\/[^/?#]{513}/i
const AS_REGISTERED = { ofEntity: true }

/** Returns the address at which an entity is reached, or undefined if HTTP clients cannot use it. */
export const endpointOf = ({ record: { profile } }: EntityView): HttpUrl | undefined => {
  if (profile.transport === 'stdio') return undefined
  // A stored record can have a password, or a spelling that registrations may not use, such as a tab in the path.
  const text = withoutCredentials(profile.serviceEndpoint ?? profile.url)
  const url = parseHttpUrl(text, AS_REGISTERED)
  if (url.ok) return url.value
  const normalized = LONG_HOST.test(text) || !URL.canParse(text) ? url : parseHttpUrl(new URL(text).href, AS_REGISTERED)
  return normalized.ok ? normalized.value : undefined
}
