/** How our client begins a session: with the handshake, or in the revision that has none. */
import { CLIENT_VERSION, EndpointFault, pause, systemClock } from '@rollcall/client'
import {
  errorIn,
  HANDSHAKE_VERSION,
  type JsonObject,
  MCP_META,
  type McpMessage,
  objectAt,
  STATELESS_VERSION,
  textAt,
} from '@rollcall/protocol'
import { following } from '../channels/channel.ts'

export interface Greeting {
  /** The server has answered `server/discover`, and wants the version with each request. */
  readonly isStateless: boolean
  readonly version: string
  /** The result of that request or of `initialize`. */
  readonly text: string
  readonly capabilities: JsonObject
  readonly info: JsonObject
  readonly instructions: unknown
}

/** Sends a request, and returns the response. */
type Ask = (method: string, params: JsonObject, signal: AbortSignal) => Promise<McpMessage>

export interface GreetingOptions {
  /**
   * The request to begin with. Some older servers exit or hang at `discover`, and others ignore it. For those, `either` sends the
   * handshake too after a silence.
   */
  readonly first: 'initialize' | 'discover' | 'either'
  readonly capabilities: JsonObject
  readonly signal: AbortSignal
}

const CLIENT_INFO = { name: 'rollcall', version: CLIENT_VERSION }
const SILENCE_MS = 2_000

export const statelessMeta = (capabilities: JsonObject): JsonObject => ({
  [`${MCP_META}protocolVersion`]: STATELESS_VERSION,
  [`${MCP_META}clientInfo`]: CLIENT_INFO,
  [`${MCP_META}clientCapabilities`]: capabilities,
})

/** The server was only slow, and has now got both greetings. Its session is of no use, because it may follow either. */
export class GreetedTwice extends EndpointFault {}

/** Both requests go to one process: a launcher that installs its server would begin anew in a second one. @throws Error */
export const greet = (ask: Ask, { first, capabilities, signal: stop }: GreetingOptions): Promise<Greeting> =>
  following([stop], async (ending) => {
    const { signal } = ending
    const initialize = (): Promise<McpMessage> =>
      ask('initialize', { protocolVersion: HANDSHAKE_VERSION, capabilities, clientInfo: CLIENT_INFO }, signal)
    const discover = (): Promise<McpMessage> => ask('server/discover', { _meta: statelessMeta(capabilities) }, signal)
    try {
      if (first === 'initialize') return await inTurn(initialize(), discover)
      const discovered = discover()
      const isPrompt =
        first === 'discover' || (await Promise.race([discovered, pause(systemClock, SILENCE_MS, signal)]))
      if (isPrompt) return await inTurn(discovered, initialize)
      const initialized = inTurn(initialize(), () => discovered)
      const late = discovered.then((answer) => {
        if (greetingIn(answer) !== undefined) throw new GreetedTwice('has answered late')
        return initialized
      })
      return await Promise.race([late, initialized])
    } finally {
      ending.abort()
    }
  })

const inTurn = async (first: Promise<McpMessage>, second: () => Promise<McpMessage>): Promise<Greeting> => {
  const answer = await first
  const greeting = greetingIn(answer) ?? greetingIn(await second())
  if (greeting !== undefined) return greeting
  throw new EndpointFault(`does not answer as an MCP server: ${errorIn(answer)?.message ?? 'no version'}`)
}

export const greetingIn = ({ text, value }: McpMessage): Greeting | undefined => {
  const result = objectAt(value, 'result')
  const { protocolVersion, supportedVersions, instructions } = result
  const isStateless = Array.isArray(supportedVersions) && supportedVersions.includes(STATELESS_VERSION)
  const version = isStateless ? STATELESS_VERSION : protocolVersion
  if (typeof version !== 'string') return undefined
  return {
    isStateless,
    version,
    text: textAt(text, 'result') ?? '',
    capabilities: objectAt(result, 'capabilities'),
    info: { ...objectAt(result, 'serverInfo'), ...objectAt(result, '_meta', `${MCP_META}serverInfo`) },
    instructions,
  }
}
