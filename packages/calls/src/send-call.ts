/** Sends the call of one tool, or the reading of one resource, to a session that the watcher keeps for the caller. */
import { type CatalogService, type EntityView, type Registry, titleOf } from '@rollcall/core'
import {
  type CallRequest,
  type CallResult,
  fail,
  formatCallRequest,
  isReadOnly,
  ok,
  Permit,
  type Result,
  readCallAnswer,
  type Tool,
} from '@rollcall/protocol'
import type { Dispatcher } from './dispatch.ts'
import type { CallsHost } from './host.ts'
import { asksForLogin, withLoginLink } from './logins/links.ts'
import { holderOf, pinOfTask, unlessGone } from './pinned.ts'
import { teamsOf } from './refusals.ts'
import { inOrderFor, instancesOf } from './route-call.ts'
import { needsApproval } from './rules/policy.ts'
import { NOT_WHOLE, permitAt } from './rules/verdict.ts'
import { cachedFingerprint, type NamedTool, type Provider, providersOf, toolsOf } from './tool-id.ts'
import type { Caller, ToolCall } from './tools.ts'

const MAY_WRITE = fail('forbidden', 'the tool is not marked as read-only, and was not called; use call_tool')

/** Without a tool, only the caller's session at that instance may have it. */
interface Choice {
  readonly entity: EntityView
  readonly tool?: Tool
}

type Asked = Pick<CallRequest, 'tool' | 'definition' | 'arguments' | 'onlyReads' | 'isApproved' | 'uri'>

export class CallSender {
  readonly #host: CallsHost
  readonly #dispatcher: Dispatcher

  constructor(host: CallsHost, dispatcher: Dispatcher) {
    this.#host = host
    this.#dispatcher = dispatcher
  }

  /** The reason of `call.signal` must be a failure. */
  async call(call: ToolCall, named: NamedTool): Promise<Result<CallResult>> {
    const { registry } = this.#host
    const { service, name } = named
    const pin = pinOfTask(registry, service, call.arguments)
    let unlisted: Result<never> | undefined
    const result = await this.#dispatcher.dispatch<Choice, CallResult>({
      service,
      signal: call.signal,
      tunnelWaitMs: pin?.tunnelWaitMs,
      choices: () => {
        const holder = pin && holderOf(registry, service, pin)
        if (pin !== undefined && holder === undefined) return pin.gone
        const providers = providersOf(registry, named, call)
        const mayTake = ({ entity }: Choice): boolean => (holder ?? entity).id === entity.id
        if (providers.ok)
          return inOrderFor(
            registry,
            call.caller,
            named,
            withLoginHolders(registry, service, providers.value).filter(mayTake),
          )
        if (providers.code !== 'tool_not_found') return providers
        unlisted = providers
        const allowed = inOrderFor(registry, call.caller, named, offering(registry, service, 'address').filter(mayTake))
        return allowed.ok && allowed.value.length > 0 ? allowed : providers
      },
      send: async ({ entity, tool }, hasOthers) => {
        if (call.onlyReads === true && tool !== undefined && !isReadOnly(tool)) return MAY_WRITE
        const definition = tool === undefined ? '' : cachedFingerprint(tool)
        const isApproved = needsApproval(registry) || undefined
        const asked = { tool: name, definition, arguments: call.arguments, onlyReads: call.onlyReads, isApproved }
        const answer = await this.#send(call, entity, asked, hasOthers)
        if (answer.ok || answer.details?.needs_input === true) return answer
        if (!['validation_failed', 'agent_error'].includes(answer.code)) return answer
        return fail(answer.code, answer.message, { input_schema: tool?.inputSchema ?? {}, ...answer.details })
      },
    })
    if (!result.ok && unlisted !== undefined && ['tool_not_found', 'agent_offline'].includes(result.code))
      return unlisted
    const linked = withLoginLink(this.#host, this.#dispatcher, { ...call, service }, result)
    return this.#withAddress(unlessGone(registry, this.#dispatcher, { service, pin }, linked), service)
  }

  async read(call: Caller, service: CatalogService, uri: string): Promise<Result<CallResult>> {
    const { registry } = this.#host
    const result = await this.#dispatcher.dispatch<Choice, CallResult>({
      service,
      signal: call.signal,
      choices: () => {
        const choices = offering(registry, service, 'resources')
        if (choices.length === 0) return fail('forbidden', `the owner of ${titleOf(service)} offers only its tools`)
        const allowed = inOrderFor(registry, call.caller, { service, name: undefined }, choices)
        const permit = allowed.ok && allowed.value[0] && permitAt(registry, call.caller, allowed.value[0].entity)
        return permit instanceof Permit && !permit.isWhole ? NOT_WHOLE : allowed
      },
      send: ({ entity }, hasOthers) =>
        this.#send(call, entity, { tool: '', definition: '', arguments: '{}', uri }, hasOthers),
    })
    return withLoginLink(this.#host, this.#dispatcher, { ...call, service }, result)
  }

  async #send(call: Caller, entity: EntityView, asked: Asked, hasOthers: boolean): Promise<Result<CallResult>> {
    const { caller, window = '', isModel, callId, trace, signal } = call
    const teams = teamsOf(this.#host.registry, caller)
    const request = {
      instance: entity.id,
      caller: caller.subject,
      callerName: caller.note,
      teams,
      window,
      isModel,
      hasOthers,
      callId,
      trace,
      ...asked,
    }
    const text = formatCallRequest(request)
    const answer = await this.#dispatcher.ask(entity, { path: '/call', caller: caller.subject, text, signal })
    return answer.ok ? readCallAnswer(answer.value, call.onProgress) : answer
  }

  /** Tells a caller whose server wanted to ask something where that works. */
  #withAddress(result: Result<CallResult>, service: CatalogService): Result<CallResult> {
    if ((result.ok ? result.value.notes : result.details)?.needs_input !== true) return result
    const address = `${this.#host.info.url}/mcp/${titleOf(service)}`
    if (result.ok) return ok({ ...result.value, notes: { ...result.value.notes, address } })
    const advice = `An editor that connects to ${address} gets the questions of this server`
    return fail(result.code, `${result.message}. ${advice}`, { ...result.details, address })
  }
}

/** A watcher at which no member of the team has logged in registers no tools, and may hold the caller's login all the same. */
const withLoginHolders = (
  registry: Registry,
  service: CatalogService,
  providers: readonly [Provider, ...Provider[]],
): readonly Choice[] => {
  const [{ entity: first, tool }] = providers
  if (!asksForLogin(first)) return providers
  const others = instancesOf(registry, service).filter((one) => asksForLogin(one) && toolsOf(one).size === 0)
  return [...providers, ...others.map((entity) => ({ entity, tool }))]
}

const offering = (registry: Registry, service: CatalogService, what: 'address' | 'resources'): readonly Choice[] =>
  instancesOf(registry, service).flatMap((entity) => (entity.record.profile.callable?.[what] ? { entity } : []))
