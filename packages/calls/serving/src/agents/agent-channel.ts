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
import { type About, type Answer, ToolChannel } from '../channels/tool-channel.ts'
import { forEditors } from './agent.ts'
import type { CalledAgent } from './called-agent.ts'
import { resultOf } from './report.ts'

/** Tells the watcher the id of a new task. It is not for the client. */
export const TASK_NOTICE = 'notifications/rollcall/task'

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
    const onId = (task: string): void =>
      void receiver.onPart({ message: mcpMessageOf({ jsonrpc: '2.0', method: TASK_NOTICE, params: { task } }) })
    const call = { caller: this.#caller, values: isJsonObject(values) ? values : {}, signal, onProgress, onId }
    const { report, id, wantsCancel } = await this.#agent.call(call, traceIn(headers))
    return resultOf(report, id, wantsCancel)
  }
}
