/** Sends one call, at most once. It goes to another instance only if the last one provably did not run it (R10). */
import type { Readable } from 'node:stream'
import { type EntityView, healthIn, isRouted } from '@rollcall/core'
import {
  callTunnelId,
  type DeveloperId,
  type EntityId,
  type Failure,
  fail,
  isReadOnly,
  type JsonObject,
  meaningOfTool,
  type Result,
  readCallAnswer,
} from '@rollcall/protocol'
import type { CallsHost } from './host.ts'
import { offline, teamsOf } from './refusals.ts'
import type { Relay } from './relay/relay.ts'
import { inOrderFor } from './route-call.ts'
import { type NamedTool, type Provider, providersOf } from './tool-id.ts'
import type { ToolCall } from './tools.ts'

/** Time for a watcher that has just started, or lost its node, to open its tunnel. */
const TUNNEL_WAIT_MS = 2_000
const POLL_MS = 50
const TRIES_MAX = 8
/** Of all results that are arriving. */
const HELD_CHARS_MAX = 256 * 1024 * 1024

const MAY_WRITE = fail('forbidden', 'the tool is not marked as read-only, and was not called; use call_tool')

const tunnelOf = ({ id, record }: EntityView): EntityId =>
  callTunnelId(record.profile.watcherProof?.entity_id ?? id, record.developerId as DeveloperId)

export class Dispatcher {
  readonly #host: CallsHost
  readonly #relay: Relay
  #heldChars = 0

  constructor(host: CallsHost, relay: Relay) {
    this.#host = host
    this.#relay = relay
  }

  /** The reason of `call.signal` must be a failure. */
  async dispatch(call: ToolCall, named: NamedTool): Promise<Result<JsonObject>> {
    const { registry, clock } = this.#host
    const untilMs = clock.monotonicMs() + TUNNEL_WAIT_MS
    const tried = new Set<EntityId>()
    let refusal: Failure | undefined
    while (!call.signal.aborted) {
      const providers = providersOf(registry, named)
      const allowed = providers.ok ? inOrderFor(registry, call.caller, named, providers.value) : providers
      if (!allowed.ok) return allowed
      const left = allowed.value.filter(
        ({ entity }) => isRouted(entity) && !tried.has(entity.id) && tried.size < TRIES_MAX,
      )
      const next = left.find(({ entity }) => this.#relay.has(tunnelOf(entity)))
      if (next !== undefined) {
        tried.add(next.entity.id)
        const result = await this.#send(call, next)
        if (result.ok) return result
        if (call.signal.aborted) break
        if (result.code !== 'agent_offline' && result.code !== 'tool_changed') return result
        refusal = result.code === 'agent_offline' ? offline(named.service, next.entity, result.message) : result
      } else if (left.length > 0 && clock.monotonicMs() < untilMs) {
        await new Promise<void>((resolve) => clock.schedule(POLL_MS, resolve))
      } else {
        const last = allowed.value[0]?.entity
        const why = left.length > 0 ? 'its watcher is not connected' : last && healthIn(last).cause
        return refusal ?? offline(named.service, last, why ?? 'no instance runs')
      }
    }
    return call.signal.reason
  }

  async #send(call: ToolCall, { entity, tool }: Provider): Promise<Result<JsonObject>> {
    if (call.onlyReads === true && !isReadOnly(tool)) return MAY_WRITE
    const request = {
      instance: entity.id,
      caller: call.caller.subject,
      teams: teamsOf(this.#host.registry, call.caller),
      tool: tool.name,
      definition: meaningOfTool(tool),
      arguments: call.arguments,
    }
    const answer = await this.#relay.send(tunnelOf(entity), request, call.signal)
    const result = answer.ok ? await readCallAnswer(this.#textOf(answer.value), call.onProgress) : answer
    if (result.ok || !['validation_failed', 'agent_error'].includes(result.code)) return result
    return fail(result.code, result.message, { input_schema: tool.inputSchema ?? {} })
  }

  async *#textOf(body: Readable): AsyncGenerator<string> {
    let chars = 0
    try {
      for await (const piece of body.setEncoding('utf8')) {
        chars += piece.length
        this.#heldChars += piece.length
        // Small results still pass, so that large ones break only each other.
        if (this.#heldChars > HELD_CHARS_MAX && chars > piece.length) return
        yield piece
      }
    } finally {
      this.#heldChars -= chars
    }
  }
}
