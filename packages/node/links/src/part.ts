import type { Host, Part } from '@rollcall/module'
import { withLinks } from './finder.ts'
import { LinkSet } from './links.ts'
import type { METRICS } from './metrics.ts'
import { linkRoutes } from './routes.ts'
import type { LINK_SETTINGS } from './settings.ts'

export type LinksHost = Host<typeof LINK_SETTINGS, typeof METRICS>

export const createPart = (host: LinksHost): Part => {
  const links = new LinkSet(host)
  // An edge node passes searches to a full node, which asks its own links.
  const start = (): void => (host.fullNodeUrls === undefined ? links.start() : undefined)
  return { routes: linkRoutes(links), widen: (local) => withLinks(links, local), start, stop: () => links.stop() }
}
