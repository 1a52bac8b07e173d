/** Calls tools in one session with the official client. Each failure says whether the tool may have run. */
import {
  type Client,
  isInputRequiredResult,
  type Tool as McpTool,
  ProtocolError,
  ProtocolErrorCode,
} from '@modelcontextprotocol/client'
import { reasonOf } from '@rollcall/client'
import {
  type Failure,
  fail,
  isJsonObject,
  type JsonObject,
  meaningOfTool,
  ok,
  progressIn,
  RESULT_TOO_LARGE,
  type Result,
  type Tool,
} from '@rollcall/protocol'
import { LOST_ANSWER, listTools, PATIENT, TooMuch, untilAborted } from '../probes/mcp-client.ts'
import { withoutSecrets } from '../probes/secrets.ts'
import { pick } from '../probes/tools.ts'
import { argumentsProblem } from './arguments.ts'
import type { IncomingCall } from './tunnels.ts'

export interface Channel {
  readonly client: Client
  readonly ended: AbortSignal
  /** Called before each request, with the number of those that then wait. */
  expect?(requests: number): void
  close(): Promise<void>
}

const CHANGED = fail('tool_changed', 'the server has just changed this tool, so it was not called; describe it again')
const WANTS_INPUT = fail(
  'agent_error',
  'the server asked for more input, which rollcall does not pass on; the call may have run in part',
)
const ASKS_FOR_INPUT: readonly number[] = [
  ProtocolErrorCode.MissingRequiredClientCapability,
  ProtocolErrorCode.UrlElicitationRequired,
]

export class Session {
  readonly #channel: Channel
  readonly #timeoutMs: number
  readonly #secrets: readonly string[]
  readonly #waiting = new Set<AbortController>()
  #calls = 0
  /** Requests of the server, such as for a form or a sampling. */
  #refusals = 0
  #closed: Promise<void> | undefined

  constructor(channel: Channel, timeoutMs: number, secrets: readonly string[] = []) {
    this.#secrets = secrets
    this.#channel = channel
    this.#timeoutMs = timeoutMs
    channel.ended.addEventListener('abort', this.#abortAll)
    channel.client.fallbackRequestHandler = async ({ method }) => {
      if (method !== 'roots/list') this.#refusals++
      throw new ProtocolError(ProtocolErrorCode.MethodNotFound, 'rollcall cannot ask its caller for input')
    }
  }

  /** Asks the server before each call, which also proves that the session still works. Rejects if it does not. */
  definitionOf({ request, signal }: IncomingCall): Promise<Tool | undefined> {
    return this.#request(signal, async (ending) => {
      // Some servers answer nothing else while a tool runs.
      const onLate = (): void =>
        this.#calls > 0
          ? void timer.refresh()
          : ending.abort(new Error(`no answer within ${this.#timeoutMs / 1_000} s`))
      const timer = setTimeout(onLate, this.#timeoutMs)
      const { tools } = await listTools(this.#channel.client, ending.signal).finally(() => clearTimeout(timer))
      return tools?.find(({ name }) => name === request.tool)
    })
  }

  /** Never rejects, and never repeats the call. */
  async call({ request, signal, onProgress }: IncomingCall, live: Tool | undefined): Promise<Result<JsonObject>> {
    if (live === undefined || meaningOfTool(withoutSecrets(live, this.#secrets)) !== request.definition) return CHANGED
    const { name, inputSchema = { type: 'object' } } = live
    const problem = argumentsProblem(inputSchema, request.arguments)
    if (problem !== undefined)
      return fail('validation_failed', `invalid arguments, so the tool was not called: ${problem}`)
    const refusals = this.#refusals
    this.#calls++
    try {
      const result = await this.#request(signal, (ending) =>
        this.#channel.client.callTool(
          { name, arguments: request.arguments },
          {
            ...PATIENT,
            signal: ending.signal,
            // Without these two, the client would send the call again in some cases.
            toolDefinition: { name, inputSchema } as McpTool,
            allowInputRequired: true,
            onprogress: (progress) => onProgress(progressIn(progress) ?? { progress: 0 }),
          },
        ),
      )
      const lacksInput = isInputRequiredResult(result) || (result.isError === true && this.#refusals > refusals)
      return lacksInput ? WANTS_INPUT : ok(ownPartOf(result as JsonObject))
    } catch (error) {
      return this.#refusals > refusals && error instanceof ProtocolError ? WANTS_INPUT : failureOf(error)
    } finally {
      this.#calls--
    }
  }

  close(): Promise<void> {
    this.#channel.ended.removeEventListener('abort', this.#abortAll)
    this.#abortAll()
    this.#closed ??= this.#channel.close()
    return this.#closed
  }

  readonly #abortAll = (): void => {
    for (const one of this.#waiting) one.abort(this.#channel.ended.reason ?? new Error('the instance has stopped'))
  }

  /** `AbortSignal.any` of Node 20 would keep a reference for each call on the signal of the session. */
  async #request<T>(left: AbortSignal, work: (ending: AbortController) => Promise<T>): Promise<T> {
    for (const signal of [left, this.#channel.ended]) signal.throwIfAborted()
    const ending = new AbortController()
    const onLeft = (): void => ending.abort(new Error('the caller has canceled'))
    left.addEventListener('abort', onLeft)
    this.#waiting.add(ending)
    this.#channel.expect?.(this.#waiting.size)
    try {
      return await untilAborted(ending.signal, work(ending))
    } finally {
      left.removeEventListener('abort', onLeft)
      this.#waiting.delete(ending)
    }
  }
}

/** Leaves out what describes the connection to the server, because the caller has another one. */
const ownPartOf = (result: JsonObject): JsonObject => {
  const meta = Object.entries(isJsonObject(result._meta) ? result._meta : {})
  const own = meta.filter(([key]) => !key.startsWith('io.modelcontextprotocol/'))
  return {
    ...pick(result, ['content', 'structuredContent', 'isError']),
    ...(own.length > 0 && { _meta: Object.fromEntries(own) }),
  }
}

const failureOf = (error: unknown): Failure => {
  if (error instanceof TooMuch) return RESULT_TOO_LARGE
  const reason = reasonOf(error)
  if (!(error instanceof ProtocolError) || error.message.endsWith(LOST_ANSWER))
    return fail('call_interrupted', `the call may have run, but its server gave no result: ${reason}`)
  if (ASKS_FOR_INPUT.includes(error.code)) return WANTS_INPUT
  // Even the code for invalid arguments can come from a tool that has begun its work.
  return fail('agent_error', `the call may have run, and its server answered with the error ${error.code}: ${reason}`)
}
