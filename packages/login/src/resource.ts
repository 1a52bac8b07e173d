/** Tells OAuth clients, such as those of MCP, where to log in (RFC 9728). */
import type { Dialed } from '@rollcall/http'
import type { LoginSettings } from './settings.ts'

export const METADATA_PATH = '/.well-known/oauth-protected-resource'

/**
 * Returns the URL for which a client asks the issuer for a token. Clients reject one that they did not dial, and issuers
 * copy it into the audience. A proxy may have replaced the header Host.
 */
export const resourceOf = ({ issuers }: LoginSettings, { headers: { host = '' }, nodeUrl, path }: Dialed): string => {
  const isDialed = (url: string): boolean => URL.canParse(url) && new URL(url).host === host.toLowerCase()
  const urls = (issuers[0]?.audiences ?? []).filter((name) => /^https?:\/\//.test(name) && URL.canParse(name))
  const fitting = [...(path === '' ? [] : urls.filter(isMcp)), ...urls.filter((url) => !isMcp(url))]
  const listed = fitting.find(isDialed) ?? fitting[0]
  if (listed !== undefined) return listed
  if (isDialed(nodeUrl) || !/^[\w.:[\]-]+$/.test(host)) return nodeUrl + path
  return `${nodeUrl.startsWith('https:') ? 'https' : 'http'}://${host}${path}`
}

const isMcp = (url: string): boolean => /\/mcp\/?$/.test(new URL(url).pathname)

/** `offline_access` concerns the client and the issuer. MCP forbids a server to ask for it. */
export const resourceScopes = ({ loginScopes }: LoginSettings): readonly string[] =>
  loginScopes.filter((scope) => scope !== 'offline_access')

/** Returns the parameters for `WWW-Authenticate`. A proxy may serve only a prefix, so the metadata lies below it. */
export const loginParameters = (settings: LoginSettings, dialed: Dialed): Readonly<Record<string, string>> => {
  const base = resourceOf(settings, dialed).replace(/(?<!\/)(?:\/mcp)?\/?$/, '')
  const scope = resourceScopes(settings).join(' ')
  return { resource_metadata: base + METADATA_PATH + dialed.path, ...(scope !== '' && { scope }) }
}
