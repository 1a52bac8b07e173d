/**
 * The MCP server of a node. Requests are independent of each other, so any node can answer. The official library validates messages,
 * but its server would round the numbers in results, and take more time than the rest of a call. A test compares the answers of both.
 */
import { type StandardSchemaV1Sync, SUPPORTED_PROTOCOL_VERSIONS, specTypeSchemas } from '@modelcontextprotocol/server'
import { NOT_USABLE } from '@rollcall/access'
import {
  fail,
  HANDSHAKE_VERSION,
  isStateless,
  type JsonObject,
  MCP_META,
  objectAt,
  ownCapabilities,
  RPC_CODE,
  responseTo,
  STATELESS_VERSION,
  textAt,
  withTextAt,
} from '@rollcall/protocol'
import { type Pieces, resultPieces } from '../requests/result-bytes.ts'
import { checkedTools, type SelectedTools } from '../selections/selections.ts'
import { AGENT_TOOLS } from './agent-tools.ts'
import { CALL_TOOLS, callFor } from './call-tools.ts'
import { type Asker, type McpResult, type OwnTool, resultOf } from './own-tool.ts'

export { rejectionOf } from './rejections.ts'

export interface RpcError {
  readonly code: number
  readonly message: string
}

export interface McpResponse {
  readonly pieces: Pieces
  readonly error?: RpcError
}

/** `listed` is a list of tools in JSON. */
type Outcome = McpResult | { readonly listed: string } | { readonly error: RpcError }

interface Method {
  /** Absent if both generations of MCP have it. */
  readonly isStateless?: boolean
  readonly schema?: StandardSchemaV1Sync
  answer(params: JsonObject, asker: Asker): Promise<Outcome> | Outcome
}

const NOTES = ['new_session', 'warning', 'input_schema', 'needs_input', 'address']
const UNCACHED = { ttlMs: 0, cacheScope: 'private' }
const MAY_HAVE_RUN = fail('internal_error', 'the call may have run; see the log of the node')

const rpcError = (code: number, message: string): Outcome => ({ error: { code, message } })
const infoOf = ({ context }: Asker): JsonObject => ({ name: 'rollcall', version: context.info.version })

/** A list goes on without a misspelled item, as it does without a server that has never run. The caller has written these names. */
const lackIn = ({ unmatched }: SelectedTools): string | undefined =>
  unmatched.length === 0
    ? undefined
    : `These items of the selection match no tool that you may use now: ${unmatched.join(', ')}`

const greetingFor = ({ tools, caller, selected }: Asker): JsonObject => ({
  // Only the list of a selection changes. Its route holds that stream.
  capabilities: ownCapabilities((method) =>
    method === 'subscriptions/listen' ? selected !== undefined : Object.hasOwn(METHODS, method),
  ),
  instructions: selected === undefined ? tools.instructions(caller) : lackIn(selected),
})

/** The tools for agents show every service, so they are only for a caller who may read. */
const toolsFor = ({ sees }: Asker): readonly OwnTool[] =>
  sees === 'usable' ? CALL_TOOLS : [...AGENT_TOOLS, ...CALL_TOOLS]

const callSelected = (asker: Asker, { ids }: SelectedTools): Promise<McpResult> | McpResult => {
  const { params, text } = asker.message
  const id = ids.get(String(params.name))
  if (id === undefined) return resultOf(NOT_USABLE)
  return callFor(asker, id, { text: textAt(text, 'params', 'arguments') ?? '{}', value: objectAt(params, 'arguments') })
}

const METHODS: Readonly<Record<string, Method>> = {
  initialize: {
    isStateless: false,
    schema: specTypeSchemas.InitializeRequest,
    answer: ({ protocolVersion: asked }, asker) => {
      const protocolVersion = SUPPORTED_PROTOCOL_VERSIONS.find((one) => one === asked) ?? HANDSHAKE_VERSION
      return { own: { protocolVersion, serverInfo: infoOf(asker), ...greetingFor(asker) } }
    },
  },
  ping: { isStateless: false, answer: () => ({ own: {} }) },
  'server/discover': {
    isStateless: true,
    answer: (_, asker) => ({ own: { supportedVersions: [STATELESS_VERSION], ...greetingFor(asker) } }),
  },
  // The general tools never change.
  'subscriptions/listen': {
    isStateless: true,
    answer: () => rpcError(RPC_CODE.internal, 'Subscription limit reached'),
  },
  'tools/list': {
    answer: (_, asker) => {
      if (asker.selected === undefined) return { own: { tools: toolsFor(asker).map(({ definition }) => definition) } }
      const tools = checkedTools(asker.selected)
      return tools.ok ? { listed: tools.value } : rpcError(RPC_CODE.invalidParams, `${tools.code}: ${tools.message}`)
    },
  },
  'tools/call': {
    schema: specTypeSchemas.CallToolRequest,
    answer: (params, asker) => {
      if (asker.selected !== undefined) return callSelected(asker, asker.selected)
      const tool = toolsFor(asker).find(({ definition }) => definition.name === params.name)
      if (tool === undefined) return rpcError(RPC_CODE.invalidParams, `Tool ${params.name} not found`)
      return tool.run(objectAt(params, 'arguments'), asker)
    },
  },
  // An editor reads a link in a result from the server that has answered, which is this one.
  'resources/list': { answer: () => ({ own: { resources: [] } }) },
  'resources/templates/list': { answer: () => ({ own: { resourceTemplates: [] } }) },
  'resources/read': {
    schema: specTypeSchemas.ReadResourceRequest,
    answer: async ({ uri }, { tools, message: _, ...caller }) => {
      const result = await tools.read(String(uri), caller)
      if (result.ok) return { passed: result.value }
      const code = result.code === 'not_found' ? RPC_CODE.invalidParams : RPC_CODE.internal
      return rpcError(code, `${result.code}: ${result.message}`)
    },
  },
}

const outcomeOf = async (asker: Asker): Promise<Outcome> => {
  const { method: name = '', params, value } = asker.message
  const method = Object.hasOwn(METHODS, name) ? METHODS[name] : undefined
  if (method === undefined || method.isStateless === !isStateless(asker.message))
    return rpcError(RPC_CODE.methodNotFound, 'Method not found')
  const issues = method.schema?.['~standard'].validate(value).issues
  if (issues !== undefined)
    return rpcError(RPC_CODE.invalidParams, `Invalid ${name} request: ${JSON.stringify(issues)}`)
  try {
    return await method.answer(params, asker)
  } catch (error) {
    asker.context.log.error('call failed', { error })
    return name === 'tools/call' ? resultOf(MAY_HAVE_RUN) : rpcError(RPC_CODE.internal, MAY_HAVE_RUN.message)
  }
}

/** Returns the response to a request. Never rejects, because a client may repeat a call after an error of HTTP. */
export const respond = async (asker: Asker): Promise<McpResponse> => {
  const [{ message }, outcome] = [asker, await outcomeOf(asker)]
  if ('error' in outcome) return { ...outcome, pieces: [responseTo(message, 'error', JSON.stringify(outcome.error))] }
  const members = isStateless(message)
    ? { resultType: 'complete', ...(message.method !== 'tools/call' && UNCACHED) }
    : {}
  const meta = isStateless(message) ? { [`${MCP_META}serverInfo`]: infoOf(asker) } : undefined
  const end = `,"jsonrpc":"2.0","id":${JSON.stringify(message.value.id)}}`
  if ('listed' in outcome)
    return {
      pieces: ['{"result":', withTextAt(JSON.stringify({ ...members, _meta: meta }), ['tools'], outcome.listed), end],
    }
  if ('own' in outcome)
    return { pieces: ['{"result":', JSON.stringify({ ...outcome.own, ...members, _meta: meta }), end] }
  // Scripts parse the content, so that is the server's alone. Our notes go into `_meta`, under the names that they have in the API.
  const notes = Object.fromEntries(NOTES.map((name) => [`rollcall/${name}`, outcome.passed.notes[name]]))
  return { pieces: ['{"result":', ...resultPieces(outcome.passed, members, { ...notes, ...meta }), end] }
}
