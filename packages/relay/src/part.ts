import { listenAt, publicUrl, ReadAccess, withPort } from '@rollcall/http'
import type { Part } from '@rollcall/module'
import { type HostPort, isUnspecified, type RelayAddress } from '@rollcall/protocol'
import type { RelayHost } from './init.ts'
import { relayRoutes } from './routes.ts'

export const createPart = async (host: RelayHost): Promise<Part> => {
  const { listen } = host.config.relay
  if (listen === '') return { routes: relayRoutes(undefined) }
  // Most nodes have no relay, and do not load its code.
  const { Relay } = await import('./relay.ts')
  const at = await listenAt('relay.listen', listen, withPort)
  const access = new ReadAccess(host.config.access)
  const relay = new Relay({ ...host, address: addressOf(host, at), mayRead: (principal) => access.admits(principal) })
  return {
    routes: relayRoutes(relay),
    ports: { relay },
    start: () => listenAt('relay.listen', listen, () => relay.start(at)),
    drain: () => relay.stop(),
  }
}

const addressOf = ({ config: { relay, http }, info }: RelayHost, at: HostPort): RelayAddress => {
  const host = isUnspecified(at.host) ? new URL(info.url).hostname.replace(/^\[|\]$/g, '') : at.host
  const url = publicUrl(relay.publicUrl, { host, port: at.port }, http.tlsKeyFile === '' ? 'http' : 'https')
  return { url, domain: relay.domain }
}
