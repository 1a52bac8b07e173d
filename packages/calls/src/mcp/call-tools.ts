/** Tools with which a language model finds and calls the tools of others. Their list is fixed, because clients keep it. */
import { type CallToolResult, type McpServer, ProtocolError, type ServerContext } from '@modelcontextprotocol/server'
import type { Log } from '@rollcall/core'
import {
  asOneLine,
  type CallProgress,
  fail,
  isJsonObject,
  LIMITS,
  parseCallJson,
  RPC_CODE,
  textAt,
} from '@rollcall/protocol'
import { z } from 'zod'
import { type Caller, FOUND_TOOLS_DEFAULT, FOUND_TOOLS_MAX, type ToolCall, type Tools } from '../tools.ts'
import type { ExactResult } from './exact-result.ts'
import { findForModel } from './find-for-model.ts'
import { resultOf } from './result.ts'

export interface ToolCaller extends Caller {
  /** The request, as the client wrote it. */
  readonly body: string
  readonly exact: ExactResult
}

const FindInput = z.object({
  query: z
    .string()
    .max(LIMITS.queryCharsMax)
    .describe('One step of the task, in plain words. Empty gives an overview of all services and tools.')
    .default(''),
  limit: z.number().int().min(1).max(FOUND_TOOLS_MAX).optional().meta({ default: FOUND_TOOLS_DEFAULT }),
  offset: z.number().int().min(0).optional().catch(undefined).meta({ description: 'Skips this many tools.' }),
  service: z.string().max(1_500).optional().describe('Returns only tools of this service, such as payments/ledger.'),
})
const Id = z.string().max(1_500).describe('An id from find_tools, such as payments/ledger:list_invoices.')
const DescribeInput = z.object({ id: Id })
/** Strict, because arguments that a model puts beside the id would otherwise be dropped in silence. */
export const CallInput = z.strictObject({
  id: Id,
  arguments: z
    .unknown()
    .optional()
    .meta({ type: 'object', additionalProperties: true, description: 'The arguments of the tool, by name.' }),
})

/** Otherwise the model of Claude Code spends a step on finding these tools, before it can find any other. */
const ALWAYS_LOADED = { 'anthropic/alwaysLoad': true }

/** Returns the arguments for the server as the client wrote them in `body`, or undefined if they are no object. */
export const argumentsOf = ({ arguments: given }: z.infer<typeof CallInput>, body: string): string | undefined => {
  // Some models write the object as a text.
  if (!isJsonObject(typeof given === 'string' ? parseCallJson(given) : (given ?? {}))) return undefined
  const written = typeof given === 'string' ? given : given && textAt(body, 'params', 'arguments', 'arguments')
  return typeof written === 'string' ? asOneLine(written) : '{}'
}

/** Logs an internal error, and returns a result that keeps a model from simply repeating the call. */
export const brokenCall = (log: Log, error: unknown): CallToolResult => {
  log.error('call failed', { error })
  return resultOf(fail('internal_error', 'the call may have run; see the log of the node'))
}

export const addCallTools = (
  server: McpServer,
  tools: Tools,
  { body, exact, ...asker }: ToolCaller,
  log: Log,
): void => {
  const calling =
    (onlyReads: boolean) =>
    async (input: z.infer<typeof CallInput>, context: ServerContext): Promise<CallToolResult> => {
      const values = argumentsOf(input, body)
      if (values === undefined) return resultOf(fail('validation_failed', 'invalid arguments: expected an object'))
      try {
        const result = await tools.call({
          ...asker,
          id: input.id,
          arguments: values,
          onlyReads,
          onProgress: progressTo(context),
        })
        return result.ok ? { content: [{ type: 'text', text: exact.keepToolResult(result.value) }] } : resultOf(result)
      } catch (error) {
        return brokenCall(log, error)
      }
    }
  server.registerTool(
    'find_tools',
    {
      title: 'Find tools',
      description:
        'Finds tools for a task among all servers that run now, best first. Pass the id of a callable one to call_tool or read_tool. describe_tool has the arguments that a signature omits (…). weak: true means that no tool fits well.',
      inputSchema: FindInput,
      annotations: { readOnlyHint: true },
      _meta: ALWAYS_LOADED,
    },
    async (query) => {
      // Structured content would put the answer into the context of a model twice.
      const { structuredContent: _, ...result } = resultOf(await findForModel(tools, query, asker))
      return result
    },
  )
  server.registerTool(
    'describe_tool',
    {
      title: 'Describe a tool',
      description:
        'Returns the whole definition of a tool, with the schema of its arguments. For one that is not callable, also the reason and the address of its server.',
      inputSchema: DescribeInput,
      annotations: { readOnlyHint: true },
      _meta: ALWAYS_LOADED,
    },
    ({ id }) => resultOf(tools.describe(id, asker)),
  )
  server.registerTool(
    'read_tool',
    {
      title: 'Call a read-only tool',
      description: 'Like call_tool, but only for tools with read_only: true. Prefer it for those.',
      inputSchema: CallInput,
      annotations: { readOnlyHint: true, openWorldHint: true },
      _meta: ALWAYS_LOADED,
    },
    calling(true),
  )
  server.registerTool(
    'call_tool',
    {
      title: 'Call a tool',
      description:
        'Calls a callable tool once and returns its own result. After wrong arguments, use describe_tool. If an error says that the call may have run, check that before you repeat it.',
      inputSchema: CallInput,
      annotations: { readOnlyHint: false, destructiveHint: true, openWorldHint: true },
      _meta: ALWAYS_LOADED,
    },
    calling(false),
  )
}

/** Lists nothing. An editor reads a link in a result from the server that has answered, which is this one. */
export const addLinkedResources = (
  { server }: McpServer,
  tools: Tools,
  { body: _, exact, ...asker }: ToolCaller,
): void => {
  server.registerCapabilities({ resources: {} })
  server.setRequestHandler('resources/list', () => ({ resources: [] }))
  server.setRequestHandler('resources/templates/list', () => ({ resourceTemplates: [] }))
  server.setRequestHandler('resources/read', async ({ params: { uri } }) => {
    const result = await tools.read(uri, asker)
    if (result.ok) return { contents: [{ uri, text: exact.keep(result.value.text) }] }
    const code = result.code === 'not_found' ? RPC_CODE.invalidParams : RPC_CODE.internal
    throw new ProtocolError(code, `${result.code}: ${result.message}`)
  })
}

/** Notifications of progress for one call. The node keeps those that a client does not read. */
export const NOTICES_MAX = 10_000

const progressTo = ({ mcpReq }: ServerContext): ToolCall['onProgress'] => {
  const progressToken = mcpReq._meta?.progressToken
  if (progressToken === undefined) return undefined
  let notices = 0
  return (progress: CallProgress) => {
    if (notices++ >= NOTICES_MAX) return
    // It fails only if the client has left, which also cancels the call.
    void Promise.allSettled([
      mcpReq.notify({ method: 'notifications/progress', params: { ...progress, progressToken } }),
    ])
  }
}
