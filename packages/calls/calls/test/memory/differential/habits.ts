/** The habits of servers, agents and clients. The first value of each is the plainest one, which a named case gets unless it names another. */
import { SeededRandom } from '@rollcall/testkit'
import { ENDINGS as AGENT_ENDINGS, ERROR_FORMS, PARTS, PLACES } from './agent.ts'
import { ENDINGS, INPUTS, OUTPUTS, STEPS } from './tools.ts'

const CLIENT = { client: ['2025-11-25', '2026-07-28', '2026-07-28', '2025-06-18'] }

const SERVER = {
  transport: ['stdio', 'http', 'http', 'stdio', 'http', 'sse'],
  /** The revisions of MCP that it speaks: those with a handshake, that without, or both. */
  revisions: ['both', 'older', 'both', 'older', 'newer'],
  isShared: [false, false, true],
  offersResources: [false, true],
  extension: ['none', 'none', 'apps', 'own'],
  /** It prints a banner on its standard output, or writes comments and CRLF into its streams. */
  isUntidy: [false, false, true],
  hasPages: [false, false, true],
  /** It tells those who listen that its tools and a resource have changed. */
  announces: [false, false, true],
}

const OVER_HTTP = {
  hasSessions: [true, true, false],
  /** The status for a request that names no session, or an unknown one. */
  outsideSession: [404, 400, 401],
  answersInJson: [false, false, true],
  needsKey: [false, true],
  path: ['/mcp', '/', '/team/a%20b/mcp?tenant=7', '/redirected'],
}

const TOOL = {
  name: ['report', 'get-report', 'reports.get', 'Bericht für März'],
  input: Object.keys(INPUTS),
  output: Object.keys(OUTPUTS),
  step: ['none', 'none', ...Object.keys(STEPS)],
  ending: [...Array(10).fill('result'), ...Object.keys(ENDINGS)],
}

const AGENT = {
  version: ['1.0', '0.3'],
  streams: [true, false],
  place: Object.keys(PLACES),
  needsKey: [false, true],
  extension: ['none', 'none', 'none', 'optional', 'required'],
  parts: Object.keys(PARTS),
  errorForm: Object.keys(ERROR_FORMS),
  /** Web servers cut the connection when a handler throws after the answer has begun. */
  cutsAfterError: [false, true],
  asks: [false, true],
  ending: ['completes', 'completes', ...Object.keys(AGENT_ENDINGS)],
}

const chosen = (habits, choose) =>
  Object.fromEntries(Object.entries(habits).map(([habit, values]) => [habit, choose(values)]))
const plainest = (habits) => chosen(habits, ([first]) => first)

const NEED_SESSION_AND_STREAM = ['question', 'ping', 'early end of the stream', 'canceled']

const possibleTool = (tool, at, { transport, hasSessions, answersInJson, tools }) => {
  const lacksOne = transport === 'http' && (!hasSessions || answersInJson)
  // No call could follow a crash. A server that keeps its streams for later has not crashed when a connection breaks.
  const canCrash = at === tools.length - 1 && tools.every(({ step }) => step !== 'early end of the stream')
  const canEnd = tool.ending === 'crash' ? canCrash : transport === 'http' || !tool.ending.startsWith('HTTP')
  return {
    ...tool,
    name: `${tool.name}${at}`,
    step: lacksOne && NEED_SESSION_AND_STREAM.includes(tool.step) ? 'none' : tool.step,
    ending: canEnd ? tool.ending : 'result',
  }
}

/** Replaces the habits with which the client would not work directly. */
const possible = (server) => {
  const { transport } = server
  const revisions = transport === 'sse' ? 'older' : server.revisions
  const refusesDiscovery =
    transport === 'sse' || (transport === 'http' && revisions === 'older' && server.outsideSession === 401)
  const client = server.client === '2026-07-28' && refusesDiscovery ? '2025-11-25' : server.client
  return {
    ...server,
    revisions,
    client: revisions === 'newer' ? '2026-07-28' : client,
    announces: server.announces && (transport !== 'http' || server.hasSessions),
    tools: server.tools.map((tool, at) => possibleTool(tool, at, server)),
  }
}

export const serverWith = ({ tools = [{}], ...habits }) =>
  possible({
    ...plainest({ ...CLIENT, ...SERVER, ...OVER_HTTP }),
    ...habits,
    tools: tools.map((tool) => ({ ...plainest(TOOL), ...tool })),
  })

export const agentWith = (habits) => ({ isAgent: true, ...plainest({ ...CLIENT, ...AGENT }), ...habits })

export const habitsOf = (seed) => {
  const random = new SeededRandom(seed)
  const drawn = (habits) => chosen(habits, (values) => values[random.below(values.length)])
  if (random.below(4) === 0) return agentWith(drawn({ ...CLIENT, ...AGENT }))
  const server = drawn({ ...CLIENT, ...SERVER })
  return serverWith({
    ...server,
    ...(server.transport !== 'stdio' && drawn(OVER_HTTP)),
    tools: [drawn(TOOL), drawn(TOOL)],
  })
}
