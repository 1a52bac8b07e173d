import type { Part, Tools } from '@rollcall/module'
import { callRoute } from './api/call.ts'
import { logRoute } from './api/log.ts'
import { toolRoutes } from './api/tools.ts'
import { Calls } from './calls.ts'
import { describeTool } from './describe.ts'
import { findTools } from './find.ts'
import type { CallsHost } from './host.ts'
import { CallLog } from './log/call-log.ts'
import { answerPeer, cancelAtPeers, findEverywhere } from './peers.ts'

export const createPart = async (host: CallsHost): Promise<Part> => {
  const { tunnels } = host.ports
  if (tunnels === undefined) throw new Error('the module calls needs the module relay before it')
  const log = await CallLog.open(host)
  const calls = new Calls(host, tunnels, log)
  const tools: Tools = {
    find: (query, caller) => findTools(host.registry, query, caller),
    describe: (id, caller) => describeTool(host.registry, id, caller),
    call: (call) => calls.run(call),
    cancel: (tag, { subject }) => calls.cancel(tag, subject) || cancelAtPeers(host, tag, subject),
  }
  return {
    routes: [...toolRoutes(tools), callRoute(tools), logRoute((filter) => findEverywhere(host, log, filter))],
    ports: { tools },
    answer: (body) => answerPeer(body, log, calls),
    stop: () => log.stop(),
  }
}
