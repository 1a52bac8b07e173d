import { listenAt, publicUrl, ReadAccess, withPort } from '@rollcall/http'
import type { Part } from '@rollcall/module'
import { type HostPort, isUnspecified, type RelayAddress } from '@rollcall/protocol'
import type { RelayHost } from './init.ts'
import { Relay } from './relay.ts'
import { relayRoutes } from './routes.ts'

export const createPart = async (host: RelayHost): Promise<Part> => {
  const { listen } = host.config.relay
  const at = listen === '' ? undefined : await listenAt('relay.listen', listen, withPort)
  const address = at && addressOf(host, at)
  const access = new ReadAccess(host.config.access)
  const relay = new Relay({ ...host, address, mayRead: (principal) => access.admits(principal) })
  return {
    routes: relayRoutes(relay, address),
    ports: {
      tunnels: relay,
      ...(address && { relay: { address, requestCard: (...card) => relay.requestCard(address, ...card) } }),
    },
    async start() {
      if (at && address) await listenAt('relay.listen', listen, () => relay.listen(at, address))
      await relay.start()
    },
    drain: () => relay.stop(),
  }
}

const addressOf = ({ config: { relay, http }, info }: RelayHost, at: HostPort): RelayAddress => {
  const host = isUnspecified(at.host) ? new URL(info.url).hostname.replace(/^\[|\]$/g, '') : at.host
  const url = publicUrl(relay.publicUrl, { host, port: at.port }, http.tlsKeyFile === '' ? 'http' : 'https')
  return { url, domain: relay.domain }
}
