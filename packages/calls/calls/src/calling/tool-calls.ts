/** The entrance for `call_tool` and the API: makes an MCP request of the id of a tool, and adds advice to its answer. */
import { concealed, lookUpTool, type NamedTool, scopeRefusal, toolOrUse, type Viewer } from '@rollcall/access'
import { type CatalogService, titleOf } from '@rollcall/core'
import { namesakeWarning } from '@rollcall/module'
import {
  type Attempt,
  beforeSending,
  CALL_BROKE,
  type CallFailure,
  type Failure,
  fail,
  type McpMessage,
  mcpRequest,
  ok,
  reworded,
  toolRequest,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { CallsHost } from '../host.ts'
import { asksForLogin } from '../logins/links.ts'
import type { Caller, OnFrame, ToolCall, ToolResult } from '../requests/request.ts'
import { inOrderFor, instancesOf, withSince } from '../services/route-call.ts'
import { lackOfTool, providersOf, toolsOf, withSkill } from '../services/tool-id.ts'
import type { EnteredCalls } from './entered-calls.ts'
import { linkAtPeers, tellHolder } from './peers.ts'
import { linkKey } from './resource-links.ts'

const NO_LINK = fail('not_found', 'no result of your calls has linked to this resource; call the tool again')

/** Saves hashing the same window for each of its calls. */
const windowKeys = new LruMap<string, string>(1_000)

export class ToolCalls {
  readonly #host: CallsHost
  readonly #calls: EnteredCalls

  constructor(host: CallsHost, calls: EnteredCalls) {
    this.#host = host
    this.#calls = calls
  }

  async call(call: ToolCall): Promise<Attempt<ToolResult>> {
    const { registry } = this.#host
    const id = call.task === undefined ? call.id : withSkill(registry, call)
    const parsed = lookUpTool(registry, id)
    const named = parsed.ok ? parsed : (lackOfTool(registry, call) ?? parsed)
    if (!named.ok) return beforeSending(concealed(registry, call, named, this.#refuse(call, named)))
    const { service, name } = named.value
    const result = await this.#send(call, service, toolRequest(name, call.arguments, call.trace))
    const warning = namesakeWarning(registry, call.caller, id.slice(0, -name.length - 1), service)
    if (!result.ok) {
      const failure = this.#withAdvice(result, named.value, call)
      const warned = warning ? { ...failure, message: `${failure.message}; ${warning}` } : failure
      return reworded(result, concealed(registry, call, named, warned))
    }
    const { notes, links } = result.value
    if (call.isModel === true) this.#calls.links.add(call.caller, service.id, links)
    const address = notes.needs_input === true ? this.#addressOf(service) : undefined
    return ok({ ...result.value, notes: { ...notes, address, warning } })
  }

  async read(uri: string, call: Caller): Promise<Attempt<ToolResult>> {
    const [key, denial] = [linkKey(call.caller, uri), scopeRefusal(call.caller)]
    if (denial !== undefined) return beforeSending(denial)
    const id = this.#calls.links.serviceOf(key) ?? (await linkAtPeers(this.#host, key))
    const service = id && this.#host.registry.catalog.get(id)
    return service ? this.#send(call, service, mcpRequest('resources/read', { uri })) : this.#refuse(call, NO_LINK)
  }

  async #send(call: Caller & Partial<ToolCall>, to: CatalogService, message: McpMessage): Promise<Attempt<ToolResult>> {
    const { window: name = '', isModel = false, onlyReads = false, trace: headers = {}, task, onProgress } = call
    let result = CALL_BROKE as Attempt<ToolResult>
    const onFrame: OnFrame = ({ progress, body, facts }) => {
      if (progress !== undefined) onProgress?.(progress)
      // With a line break, a watcher could write further events into an answer of the node.
      if (!body || body.includes('\n') || body.includes('\r')) return undefined
      if (facts === undefined) return call.onChunk?.(body)
      result = ok({ ...facts, body })
      return undefined
    }
    // Without the name of a window, a new connection looks like one that has lost its session.
    const key = name && this.#keyOfWindow(call, `${to.id} ${name}`)
    const holder = this.#calls.holders.get(key) || undefined
    const session = { kind: 'window', name, isModel, onlyReads, holder, task } as const
    const outcome = await this.#calls.send({ session, verb: 'POST', headers, message, onFrame, ...call }, to)
    const latest = (result.ok && result.value.holder) || holder
    if (key && latest && latest !== holder) void this.#setHolder(key, latest)
    if (holder && !outcome.ok && outcome.code === 'session_ended') await this.#setHolder(key, '')
    return outcome.ok ? result : outcome
  }

  #keyOfWindow({ caller }: Caller, window: string): string {
    return windowKeys.getOrCompute(`${caller.subject} ${window}`, () => linkKey(caller, window))
  }

  #setHolder(key: string, holder: string): Promise<unknown> {
    this.#calls.holders.set(key, holder)
    return tellHolder(this.#host, key, holder)
  }

  #refuse(call: Caller, failure: Failure): CallFailure {
    const refusal = scopeRefusal(call.caller) ?? failure
    this.#calls.countRefusal(call, refusal.code)
    return beforeSending(refusal)
  }

  #withAdvice(failure: Failure, named: NamedTool, viewer: Viewer): Failure {
    const { code, message, details } = failure
    if (details?.needs_input === true) {
      const address = this.#addressOf(named.service)
      const advice = `An editor that connects to ${address} gets the questions of this server`
      return fail(code, `${message}. ${advice}`, { ...details, address })
    }
    const providers = providersOf(this.#host.registry, named, viewer)
    const isUnlisted = !providers.ok && providers.code === 'tool_not_found'
    if (details?.is_process === true) {
      const restart = `its team can run \`rollcall service restart ${titleOf(named.service)}\``
      const lack = (isUnlisted ? providers.message : message).replace(/[^?]$/, '$&.')
      return fail(
        code,
        `${lack} If the tool is new, the process of the server is older than that change, and ${restart}`,
      )
    }
    // Before the first login of its team, nobody knows which tools a service has.
    const isUnread = (): boolean =>
      instancesOf(this.#host.registry, named.service).some((one) => asksForLogin(one) && toolsOf(one).size === 0)
    if (isUnlisted && (code === 'tool_not_found' || (code === 'agent_offline' && !isUnread()))) return providers
    if (code === 'agent_offline') return withSince(this.#host.registry, named.service, failure)
    if (code !== 'validation_failed') return failure
    const shown = providers.ok
      ? inOrderFor(this.#host.registry, viewer.caller, named.service, toolOrUse(named.name), providers.value)
      : providers
    return fail(code, message, { input_schema: (shown.ok && shown.value[0]?.tool.inputSchema) || {}, ...details })
  }

  #addressOf(service: CatalogService): string {
    return `${this.#host.info.url}/mcp/${titleOf(service)}`
  }
}
