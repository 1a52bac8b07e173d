import { listenAt, publicUrl, ReadAccess, withPort } from '@rollcall/http'
import type { Part } from '@rollcall/module'
import { type HostPort, isUnspecified, type RelayAddress } from '@rollcall/protocol'
import { callRoute } from './api/call.ts'
import { logRoute } from './api/log.ts'
import { toolRoutes } from './api/tools.ts'
import { Callability } from './callability.ts'
import { Calls } from './calls.ts'
import { describeTool } from './describe.ts'
import { findTools } from './find.ts'
import type { CallsHost } from './host.ts'
import { instructionsFor } from './instructions.ts'
import { CallLog } from './log/call-log.ts'
import { mcpRoute } from './mcp/routes.ts'
import { serviceRoutes } from './mcp/service-routes.ts'
import { OfferedServices } from './offered-services.ts'
import { overviewFor } from './overview.ts'
import { answerPeer, cancelAtPeers, findEverywhere, linkAtPeers, passesAtPeers } from './peers.ts'
import { callerDenial } from './refusals.ts'
import { Relay } from './relay/relay.ts'
import { relayRoutes } from './relay/routes.ts'
import { linkKey } from './resource-links.ts'
import { SameAgents } from './same-agents.ts'
import type { Tools } from './tools.ts'

export const createPart = async (host: CallsHost): Promise<Part> => {
  const { listen } = host.config.relay
  const at = listen === '' ? undefined : await listenAt('relay.listen', listen, withPort)
  const address = at && addressOf(host, at)
  const access = new ReadAccess(host.config.access)
  const relay = new Relay({ ...host, address, mayRead: (principal) => access.admits(principal) })
  const log = await CallLog.open(host)
  const calls = new Calls(host, relay, log)
  const offers = new OfferedServices(host.registry)
  const callability = new Callability(host.registry, relay, offers)
  const sameAgents = new SameAgents(offers, host.verifier)
  const tools: Tools = {
    standIns: () => sameAgents.standIns(),
    find: (query, caller) => findTools(callability, query, caller),
    instructions: (caller) => instructionsFor(callability, caller),
    overview: (caller) => overviewFor(callability, caller),
    describe: (id, caller) => describeTool(callability, id, caller),
    call: (call) => calls.run(call),
    read: async (uri, call) => {
      const key = linkKey(call.caller, uri)
      return (
        callerDenial(call.caller) ?? calls.read(call, uri, calls.links.serviceOf(key) ?? (await linkAtPeers(host, key)))
      )
    },
    cancel: (tag, { subject }) => calls.cancel(tag, subject) || cancelAtPeers(host, tag, subject),
  }
  return {
    routes: [
      ...relayRoutes(relay, address),
      ...toolRoutes(tools),
      callRoute(tools),
      logRoute((filter) => findEverywhere(host, log, filter)),
      ...(host.config.http.mcp ? [mcpRoute(tools), ...serviceRoutes(calls)] : []),
    ],
    ports: {
      calls: {
        stateOf: (entities) => callability.stateOf(entities),
        blocked: () => callability.blocked(),
        passesAtPeers: (service) => passesAtPeers(host, service),
      },
      ...(address && { relay: { address, requestCard: (...card) => relay.requestCard(address, ...card) } }),
    },
    async start() {
      if (at && address) await listenAt('relay.listen', listen, () => relay.listen(at, address))
      await relay.start()
    },
    drain: () => {
      calls.endStreams()
      return relay.stop()
    },
    answer: (body) => answerPeer(body, log, calls, callability),
    stop: () => {
      offers.stop()
      return log.stop()
    },
  }
}

const addressOf = ({ config: { relay, http }, info }: CallsHost, at: HostPort): RelayAddress => {
  const host = isUnspecified(at.host) ? new URL(info.url).hostname.replace(/^\[|\]$/g, '') : at.host
  const url = publicUrl(relay.publicUrl, { host, port: at.port }, http.tlsKeyFile === '' ? 'http' : 'https')
  return { url, domain: relay.domain }
}
