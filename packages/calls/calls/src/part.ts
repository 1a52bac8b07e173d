import { isPrivate } from '@rollcall/core'
import { listenAt, publicUrl, ReadAccess, reservePort } from '@rollcall/http'
import type { Part } from '@rollcall/module'
import { type HostPort, isUnspecified, type RelayAddress } from '@rollcall/protocol'
import { adminRuleRoutes } from './api/admin-rules.ts'
import { approvalRoutes } from './api/approvals.ts'
import { callRoute } from './api/call.ts'
import { callableRoute } from './api/callable.ts'
import { canRoute } from './api/can.ts'
import { clientDocumentRoute, connectionRoutes } from './api/connections.ts'
import { logRoutes } from './api/log.ts'
import { ownerRoutes } from './api/owners.ts'
import { ruleRoutes } from './api/rules.ts'
import { standInRoute } from './api/stand-in.ts'
import { taskEndsRoute } from './api/task-ends.ts'
import { taskRoutes } from './api/tasks.ts'
import { toolRoutes } from './api/tools.ts'
import { Approvals } from './approval/approvals.ts'
import { Callability } from './callability/callability.ts'
import { Watches } from './callability/watches.ts'
import { EnteredCalls } from './calling/entered-calls.ts'
import { answerPeer, cancelAtPeers, passesAtPeers } from './calling/peers.ts'
import { ToolCalls } from './calling/tool-calls.ts'
import type { CallsHost } from './host.ts'
import { CallLog } from './log/call-log.ts'
import { Gaps } from './log/gaps.ts'
import { MergedLog } from './log/merge.ts'
import { CallRecorder } from './log/recorder.ts'
import { LoggedEnds } from './log/task-ends.ts'
import { loginLinkOf, redirectUriOf } from './logins/links.ts'
import { mcpRoutes } from './mcp/routes.ts'
import { serviceRoutes } from './mcp/service-routes.ts'
import { Relay } from './relay/relay.ts'
import { relayRoute } from './relay/routes.ts'
import { Selections } from './selections/selections.ts'
import { Connections } from './sending/connections.ts'
import { Dispatcher } from './sending/dispatch.ts'
import { OfferedServices } from './services/offered-services.ts'
import { refusedTools } from './services/refused-tools.ts'
import { SameAgents } from './services/same-agents.ts'
import { describeTool } from './tools/describe.ts'
import { findTools } from './tools/find.ts'
import { instructionsFor } from './tools/instructions.ts'
import { overviewFor } from './tools/overview.ts'
import type { Tools } from './tools/tools.ts'
import { tunnelRoutes } from './tunnels/routes.ts'
import { Tunnels } from './tunnels/tunnels.ts'

export const createPart = async (host: CallsHost): Promise<Part> => {
  const { listen } = host.config.relay
  const reserved = listen === '' ? undefined : await listenAt('relay.listen', listen, reservePort)
  const at = reserved?.at
  const address = at && addressOf(host, at)
  const access = new ReadAccess(host.registry.cluster)
  forgetNamesWhenClosed(host)
  const gaps = await Gaps.open(host)
  const log = await CallLog.open({ ...host, gaps: () => gaps.list() })
  const recorder = new CallRecorder(host, log)
  const ends = await LoggedEnds.open(host, log, recorder)
  const tunnels = new Tunnels({ ...host, address })
  const relay = new Relay({ ...host, address, recorder, mayRead: (principal) => access.admits(principal) }, tunnels)
  const dispatcher = new Dispatcher(host.clock, tunnels)
  const calls = new EnteredCalls(host, dispatcher, recorder)
  const toolCalls = new ToolCalls(host, calls)
  const offers = new OfferedServices(host.registry)
  const callability = new Callability(host.registry, tunnels, offers, (service) => loginLinkOf(host, service))
  const sameAgents = new SameAgents(offers, host.verifier)
  const approvals = new Approvals(host.registry, offers, dispatcher)
  const merged = new MergedLog(host, log)
  const [selections, watches] = [new Selections(host.registry, offers), new Watches(host)]
  const tools: Tools = {
    select: (selection, caller) => selections.toolsOf(selection, caller),
    standIns: () => sameAgents.standIns(),
    find: (query, viewer) => findTools(callability, query, viewer, host.ports.encoder),
    instructions: (caller) => instructionsFor(callability, caller),
    overview: (viewer) => overviewFor(callability, viewer),
    describe: (id, viewer) => describeTool(callability, id, viewer),
    call: (call) => toolCalls.call(call),
    read: (uri, call) => toolCalls.read(uri, call),
    cancel: (tag, { subject }) => calls.cancel(tag, subject) || cancelAtPeers(host, tag, subject),
  }
  return {
    routes: [
      relayRoute(address),
      ...tunnelRoutes(tunnels, address),
      ...toolRoutes(tools),
      callRoute(tools),
      ...taskRoutes(tools),
      taskEndsRoute(ends, host.verifier),
      callableRoute(callability, watches),
      ...ownerRoutes(dispatcher, redirectUriOf(host)),
      ...adminRuleRoutes,
      ...ruleRoutes(approvals, merged),
      canRoute(callability),
      ...approvalRoutes(approvals),
      ...connectionRoutes(new Connections(host, dispatcher, offers)),
      clientDocumentRoute(redirectUriOf(host)),
      standInRoute(sameAgents),
      ...logRoutes(merged, offers),
      ...(host.config.http.mcp ? [...mcpRoutes(tools, watches), ...serviceRoutes(calls)] : []),
    ],
    ports: {
      calls: {
        stateOf: (entities, caller) => callability.stateOf(entities, caller),
        relayStateOf: (entities, caller) => callability.relayStateOf(entities, caller),
        refusedTools: (entities, caller) => refusedTools(host.registry, entities, caller),
        goneNodes: () => gaps.list(),
        blocked: () => callability.blocked(),
        lacksTunnels: () => callability.lacksTunnels(),
        awaitingApproval: () => approvals.awaited(),
        passesAtPeers: (service) => passesAtPeers(host, service),
      },
      ...(address && { relay: { address, requestCard: (...card) => relay.requestCard(address, ...card) } }),
    },
    async start() {
      reserved?.release()
      if (at && address) await listenAt('relay.listen', listen, () => relay.listen(at, address))
      await tunnels.start(relay.onLocate)
    },
    async drain() {
      calls.endStreams()
      watches.stop()
      relay.stopListening()
      await tunnels.stop()
      relay.stop()
    },
    answer: (body) => answerPeer(body, log, calls, callability, ends),
    stop: () => {
      reserved?.release()
      offers.stop()
      return Promise.all([gaps.stop(), ends.stop()]).then(() => log.stop())
    },
  }
}

/** Those who read the metrics of a private node need not be allowed to read its services. */
const forgetNamesWhenClosed = ({ registry, metrics, config }: CallsHost): void => {
  const { policy } = registry.cluster
  let wasPrivate = isPrivate(policy.current)
  policy.subscribe(() => {
    const hasClosed = !wasPrivate && isPrivate(policy.current)
    wasPrivate = isPrivate(policy.current)
    if (hasClosed) metrics.clear('relay_calls_total')
    if (hasClosed && !config.metrics.serviceNames) metrics.clear('service_calls_total')
  })
}

const addressOf = ({ config: { relay, http }, info }: CallsHost, at: HostPort): RelayAddress => {
  const host = isUnspecified(at.host) ? new URL(info.url).hostname.replace(/^\[|\]$/g, '') : at.host
  const url = publicUrl(relay.publicUrl, { host, port: at.port }, http.tlsKeyFile === '' ? 'http' : 'https')
  return { url, domain: relay.domain }
}
