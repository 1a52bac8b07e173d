/** Carries one request at the own address of a service to an instance, and its answer back (R12). */
import { type CatalogService, type EntityView, titleOf } from '@rollcall/core'
import {
  CALL_BROKE,
  CALL_LIMITS,
  CARRY_PATH,
  type CarriedOutcome,
  type CarriedPiece,
  calledTool,
  fail,
  formatCarriedRequest,
  isListening,
  Lines,
  objectAt,
  ok,
  Permit,
  parseCarriedLine,
  RESULT_TOO_LARGE,
  type Result,
} from '@rollcall/protocol'
import type { Dispatcher } from './dispatch.ts'
import type { CallsHost } from './host.ts'
import { withLoginLink } from './logins/links.ts'
import { standIn } from './logins/stand-in.ts'
import { holderOf, type Pin, pinOfTask, unlessGone } from './pinned.ts'
import { teamsOf } from './refusals.ts'
import { inOrderFor, instancesOf } from './route-call.ts'
import { isFree, permitAt } from './rules/verdict.ts'
import type { CarriedCall } from './tools.ts'

/** The digits of the instance's id and the watcher's part, so that any node finds the session and none keeps anything. */
const SESSION = /^([0-9a-f]{32})\.([\w-]{1,64})$/
/** A line holds a message as a JSON string, in which each character may be escaped. */
const LINE_CHARS_MAX = 2 * CALL_LIMITS.resultBytesMax + 64 * 1024

const GONE = fail('session_ended', 'the instance that held this session is gone; begin a new one')

const digitsOf = ({ id }: EntityView): string => id.slice(-32)

export class Carrier {
  readonly #host: CallsHost
  readonly #dispatcher: Dispatcher

  constructor(host: CallsHost, dispatcher: Dispatcher) {
    this.#host = host
    this.#dispatcher = dispatcher
  }

  /** The reason of `call.signal` must be a failure. */
  async carry(call: CarriedCall, service: CatalogService): Promise<Result<CarriedOutcome>> {
    const { registry } = this.#host
    const [, digits, session] = SESSION.exec(call.session ?? '') ?? []
    if (call.session !== undefined && session === undefined) return GONE
    const values = calledTool(call.message) === undefined ? undefined : objectAt(call.message?.params, 'arguments')
    const pin: Pin | undefined = digits === undefined ? pinOfTask(registry, service, values) : { digits, gone: GONE }
    const result = await this.#dispatcher.dispatch({
      service,
      signal: call.signal,
      tunnelWaitMs: pin?.tunnelWaitMs,
      choices: () => {
        if (pin === undefined) return this.#choices(call, service, instancesOf(registry, service))
        const holder = holderOf(registry, service, pin)
        return holder === undefined ? pin.gone : this.#choices(call, service, [holder])
      },
      send: ({ entity }, hasOthers) => this.#send(call, entity, session, hasOthers),
    })
    if (result.ok || result.code !== 'login_required')
      return unlessGone(registry, this.#dispatcher, { service, pin }, result)
    const { caller, message } = call
    const refusal = withLoginLink(this.#host, this.#dispatcher, { caller, service }, result)
    const answer = message && standIn(registry, { caller, service, message }, refusal)
    if (!answer) return refusal
    await call.onPiece(answer)
    return ok('ok')
  }

  #choices(
    call: CarriedCall,
    service: CatalogService,
    entities: readonly EntityView[],
  ): Result<readonly { entity: EntityView }[]> {
    const named = { service, name: calledTool(call.message) }
    const allowed = inOrderFor(
      this.#host.registry,
      call.caller,
      named,
      entities.map((entity) => ({ entity })),
    )
    if (!allowed.ok || allowed.value.length === 0) return allowed
    const able = allowed.value.filter(({ entity }) => entity.record.profile.callable?.address === true)
    if (able.length > 0) return ok(able)
    return fail(
      'feature_unavailable',
      `the watcher of ${titleOf(service)} is older than release 0.4; until its team upgrades it, use call_tool at /mcp`,
    )
  }

  async #send(
    call: CarriedCall,
    entity: EntityView,
    session: string | undefined,
    hasOthers: boolean,
  ): Promise<Result<CarriedOutcome>> {
    const { verb, headers, message, callId, signal } = call
    const caller = call.caller.subject
    const teams = teamsOf(this.#host.registry, call.caller)
    const permit = permitAt(this.#host.registry, call.caller, entity)
    if (!(permit instanceof Permit)) return permit
    const text = formatCarriedRequest({
      instance: entity.id,
      caller,
      callerName: call.caller.note,
      teams,
      hasOthers,
      verb,
      session,
      headers,
      callId,
      permit: isFree(permit) ? undefined : permit.json,
      message,
    })
    const answer = await this.#dispatcher.ask(entity, {
      path: CARRY_PATH,
      caller,
      text,
      signal,
      isEndless: isListening(call),
    })
    if (!answer.ok) return answer
    let hasBegun = false
    const result = await readPieces(answer.value, ({ head, ...rest }) => {
      hasBegun ||= head !== undefined
      return call.onPiece({
        ...rest,
        head: head && { ...head, session: head.session && `${digitsOf(entity)}.${head.session}` },
      })
    })
    // An answer that has begun cannot be replaced by that of another instance.
    return !result.ok && hasBegun && result.code === 'agent_offline' ? fail('call_interrupted', result.message) : result
  }
}

/** Reads an answer to its end. Never rejects. */
const readPieces = async (
  pieces: AsyncIterable<string>,
  onPiece: (piece: CarriedPiece) => Promise<void> | undefined,
): Promise<Result<CarriedOutcome>> => {
  const collected = new Lines(LINE_CHARS_MAX)
  let end: Result<CarriedOutcome> | undefined
  try {
    for await (const piece of pieces) {
      const lines = collected.push(piece)
      if (lines === undefined) return RESULT_TOO_LARGE
      for (const line of end === undefined ? lines.map(parseCarriedLine) : []) {
        if (!line.ok) end ??= line
        else if (end === undefined) {
          end = line.value.outcome && ok(line.value.outcome)
          await onPiece(line.value)
        }
      }
    }
  } catch {
    return end ?? CALL_BROKE
  }
  return end ?? CALL_BROKE
}
