/** Makes an A2A agent look like an MCP server without sessions. */
import {
  cutText,
  errorTo,
  isJsonObject,
  type McpMessage,
  mcpMessageOf,
  objectAt,
  quoteText,
  RPC_CODE,
  type Tool,
  traceIn,
} from '@rollcall/protocol'
import { acceptsStream, type Outgoing, type Receiver } from '@rollcall/upstream'
import { type About, type Answer, ToolChannel } from '../sessions/tool-channel.ts'
import { forEditors } from './agent.ts'
import type { CalledAgent } from './called-agent.ts'

const PROGRESS_CHARS_MAX = 2_000

export class AgentChannel extends ToolChannel {
  readonly #agent: CalledAgent
  readonly #caller: string

  constructor(agent: CalledAgent, caller: string) {
    super()
    this.#agent = agent
    this.#caller = caller
  }

  protected about(): About {
    return this.#agent.about()
  }

  protected tools(): readonly Tool[] {
    return forEditors(this.#agent.tools())
  }

  protected async call(message: McpMessage, { signal, headers }: Outgoing, receiver: Receiver): Promise<Answer> {
    const { name, arguments: values } = message.params
    const tools = this.#agent.tools()
    if (![...tools, ...forEditors(tools)].some((tool) => tool.name === name))
      return errorTo(message, RPC_CODE.invalidParams, `the agent has no skill ${quoteText(String(name))}`)
    const { progressToken } = objectAt(message.params, '_meta')
    let progress = 0
    const onProgress = (text: string): void => {
      if (progressToken === undefined || !acceptsStream(headers)) return
      const params = { progressToken, progress: ++progress, message: cutText(text, PROGRESS_CHARS_MAX) }
      const notice = mcpMessageOf({ jsonrpc: '2.0', method: 'notifications/progress', params })
      void receiver.onPart({ message: notice })
    }
    const wait = { signal, onProgress }
    return this.#agent.call(this.#caller, isJsonObject(values) ? values : {}, wait, traceIn(headers))
  }
}
