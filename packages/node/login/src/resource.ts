/** Tells OAuth clients, such as those of MCP, where to log in (RFC 9728). */
import type { Dialed } from '@rollcall/http'
import type { LoginSettings } from './settings.ts'

export const METADATA_PATH = '/.well-known/oauth-protected-resource'

/**
 * Returns the URL for which a client asks the issuer for a token. Clients reject one that they did not dial, and issuers
 * copy it into the audience. A proxy may have replaced the header Host.
 */
export const resourceOf = (settings: LoginSettings, dialed: Dialed): string => {
  const { headers, nodeUrl, path } = dialed
  const { issuers } = settings
  if (path.startsWith('/mcp/'))
    return withoutSlash(resourceOf(settings, { ...dialed, path: '/mcp' })) + path.slice('/mcp'.length)
  const { host = '' } = headers
  const isDialed = (url: string): boolean => URL.canParse(url) && new URL(url).host === host.toLowerCase()
  const urls = (issuers[0]?.audiences ?? []).filter((name) => isUrl(name) && !isWildcard(name))
  const roots = urls.filter((url) => !isMcp(url))
  const fitting = path === '' ? roots : [...urls.filter(isMcp), ...roots.map(mcpBelow)]
  const listed = fitting.find(isDialed) ?? fitting[0]
  if (listed !== undefined) return listed
  const scheme = isTlsAtProxy(dialed) || nodeUrl.startsWith('https:') ? 'https' : 'http'
  if (isDialed(nodeUrl)) return nodeUrl.replace(/^https?/, scheme) + path
  return /^[\w.:[\]-]+$/.test(host) ? `${scheme}://${host}${path}` : nodeUrl + path
}

/** Returns the listed audiences, and those that `resourceOf` makes of them for MCP clients. */
export const acceptedAudiences = (listed: readonly string[]): readonly string[] => [
  ...listed,
  ...listed.filter((name) => isUrl(name) && !isMcp(name) && !isWildcard(name)).map(mcpBelow),
]

/** Returns true for the own address of a service below an accepted `/mcp`. */
export const isServiceAudience = (name: string, accepted: readonly string[]): boolean => {
  const [, mcp] = /^(.*\/mcp)\/[^/?#]+\/[^/?#]+\/?$/.exec(name) ?? []
  return accepted.some((one) => withoutSlash(one) === mcp)
}

export const withoutSlash = (name: string): string => name.replace(/\/$/, '')

/** Returns true for the origin of the relay, and for the origin of an agent if `https://*.DOMAIN` is listed. */
export const isRelayAudience = (name: string, listed: readonly string[], relayUrl: string | undefined): boolean => {
  const origin = withoutSlash(name)
  const wildcard = origin.replace(/^(https?:\/\/)[0-9a-f]{32}\./, '$1*.')
  return origin === relayUrl || (wildcard !== origin && listed.some((one) => withoutSlash(one) === wildcard))
}

const isWildcard = (name: string): boolean => name.includes('://*.')
const isUrl = (name: string): boolean => /^https?:\/\//.test(name) && URL.canParse(name)
const isMcp = (url: string): boolean => /\/mcp\/?$/.test(new URL(url).pathname)
const mcpBelow = (url: string): string => `${url.replace(/\/$/, '')}/mcp`

/** Of several proxies, the first one has seen the client. */
const isTlsAtProxy = ({ headers, trustProxy }: Dialed): boolean =>
  Boolean(trustProxy) && /^https *(?:,|$)/i.test(String(headers['x-forwarded-proto']))

/** `offline_access` concerns the client and the issuer. MCP forbids a server to ask for it. */
export const resourceScopes = ({ loginScopes }: LoginSettings): readonly string[] =>
  loginScopes.filter((scope) => scope !== 'offline_access')

/** Returns the parameters for `WWW-Authenticate`. A proxy may serve only a prefix, so the metadata lies below it. */
export const loginParameters = (settings: LoginSettings, dialed: Dialed): Readonly<Record<string, string>> => {
  const base = resourceOf(settings, { ...dialed, path: dialed.path && '/mcp' }).replace(/(?<!\/)(?:\/mcp)?\/?$/, '')
  return parametersFor(settings, base + METADATA_PATH + dialed.path)
}

export const parametersFor = (settings: LoginSettings, metadataUrl: string): Readonly<Record<string, string>> => {
  const scope = resourceScopes(settings).join(' ')
  return { resource_metadata: metadataUrl, ...(scope !== '' && { scope }) }
}
