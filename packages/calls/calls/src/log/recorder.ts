/** Writes each call into the log on the disk, into the metrics, and if the operator wants that to the output of the node. */

import { randomUUID } from 'node:crypto'
import type { RefusalReason } from '@rollcall/access'
import type { CatalogService } from '@rollcall/core'
import { ANONYMOUS, addressOf, type EntityView, isPrivate } from '@rollcall/core'
import { cutText, type Failure, MAY_WRITE } from '@rollcall/protocol'
import { kindOfOutcome } from '@rollcall/utils'
import type { CallsHost } from '../host.ts'
import { watcherNameOf } from '../logins/links.ts'
import type { Caller, GuardVerdict } from '../requests/request.ts'
import { callJson } from './call-json.ts'
import type { CallLog } from './call-log.ts'
import type { Line } from './line.ts'
import { NAME_CHARS_MAX, titleIn } from './line.ts'

const SERVICES_MAX = 1_000
/** Of one caller. A login can have many, and each line would repeat them. */
const TEAMS_MAX = 8

/** What a call has met on its way. */
export interface Met {
  /** The instance that took the call. */
  readonly served?: EntityView | undefined
  readonly guard?: GuardVerdict
}

export interface Recording {
  readonly id: string
  /** Tells which task the call has begun, so that its end finds the line. */
  noteTask(key: string): void
  /** @param outcome `unfinished` if that task goes on. */
  end(outcome: string, failure?: Failure, met?: Met): void
}

type Asker = Pick<Caller, 'caller' | 'address' | 'trace' | 'requestId'>
/** The name of a relayed request is `relay/` and its HTTP method. */
type Called = { readonly service: Pick<CatalogService, 'name' | 'developerId'>; readonly name: string }

export class CallRecorder {
  readonly #host: CallsHost
  readonly #log: CallLog
  readonly #counted = new Set<string>()

  constructor(host: CallsHost, log: CallLog) {
    this.#host = host
    this.#log = log
  }

  /** Logs and counts the call of a tool. @param called undefined if the caller has named no service. */
  begin(asker: Asker, called: Called | undefined): Recording {
    const { clock } = this.#host
    const startedMs = clock.monotonicMs()
    const logged = called && asker.caller.id !== ANONYMOUS.id ? this.log(asker, called) : undefined
    const end: Recording['end'] = (outcome, failure, met) => {
      logged?.end(outcome, failure, met)
      const service = logged && called && { team: called.service.developerId ?? '', service: called.service.name }
      if (outcome !== 'unfinished') this.count(outcome, clock.monotonicMs() - startedMs, service)
    }
    return { id: logged?.id ?? randomUUID(), noteTask: (key) => logged?.noteTask(key), end }
  }

  /** A task counts when it has ended. */
  count(outcome: string, durationMs: number, called: Pick<Line, 'team' | 'service'> | undefined): void {
    const { metrics, registry } = this.#host
    metrics.count('tool_calls_total', { outcome })
    metrics.count('tool_call_seconds_total', { outcome }, durationMs / 1_000)
    if (called === undefined) return
    const service = this.#labelOf(titleIn(registry, called))
    metrics.count('service_calls_total', { service, outcome: kindOfOutcome(outcome) })
  }

  /** Writes the second line of a task to the output of the node. */
  printEnd(line: Line): void {
    const { registry, record } = this.#host
    if (registry.cluster.policy.current.log.calls) record('call', { call: callJson(registry, line) })
  }

  /** Strangers could push all other lines off the disk, so theirs go only to the output of the node. */
  log({ caller, address, trace, requestId }: Asker, called: Called): Recording {
    const { clock, registry, record, log } = this.#host
    const id = randomUUID()
    const startedMs = clock.monotonicMs()
    const line = {
      id,
      requestId,
      subject: caller.subject,
      note: cutText(caller.note ?? '', NAME_CHARS_MAX),
      address,
      teams: caller.teams.slice(0, TEAMS_MAX),
      team: called.service.developerId ?? '',
      service: called.service.name,
      tool: cutText(called.name, NAME_CHARS_MAX),
      ...(trace?.traceparent !== undefined && { traceparent: trace.traceparent }),
    }
    const isStranger = caller.id === ANONYMOUS.id
    const stored = isStranger ? undefined : this.#log.begin(line)
    const end: Recording['end'] = (outcome, failure, { served, guard } = {}) => {
      const durationMs = Math.round(clock.monotonicMs() - startedMs)
      const ending = {
        ...(outcome === 'unfinished' ? { task: 'open' } : { outcome, durationMs }),
        ...(guard && { guard }),
        ...(outcome === 'forbidden' && { refusal: refusalIn(failure, served !== undefined) }),
        ...(served && { instance: { id: served.id, name: instanceNameOf(served) } }),
      }
      stored?.end(ending)
      if (!isStranger && !registry.cluster.policy.current.log.calls) return
      const call = callJson(registry, { ...line, ...ending, atMs: Math.floor(clock.wallMs() - durationMs) })
      // Strangers can cause refusals at will, so the output may omit some.
      if (isStranger && failure !== undefined) log.info('call', { call })
      else record('call', { call })
    }
    return { id, noteTask: (key) => stored?.noteTask(key), end }
  }

  #labelOf(service: string): string {
    const { config, registry } = this.#host
    if (isPrivate(registry.cluster.policy.current) && !config.metrics.serviceNames) return ''
    if (this.#counted.size < SERVICES_MAX) this.#counted.add(service)
    return this.#counted.has(service) ? service : 'other'
  }
}

/** docs/refusals.md has a row for each. */
export type LoggedRefusal = RefusalReason | 'guard' | 'not_read_only' | 'by_instance'

/** A refusal by this node that names neither a rule nor a scope comes from the owner's offer. */
const refusalIn = (failure: Failure | undefined, hasReachedInstance: boolean): LoggedRefusal => {
  if (hasReachedInstance) return 'by_instance'
  if (failure === MAY_WRITE) return 'not_read_only'
  const { rule = 'not_offered', scope } = failure?.details ?? {}
  return scope === undefined ? (String(rule) as LoggedRefusal) : 'missing_scope'
}

/** Finding the address parses a URL, which is too slow for each call. */
const addresses = new WeakMap<EntityView['record'], string>()

/** Replicas on different machines can have the same local address, or none. */
export const instanceNameOf = (entity: EntityView): string => {
  const address = addresses.get(entity.record) ?? cutText(addressOf(entity.record), NAME_CHARS_MAX)
  addresses.set(entity.record, address)
  return `${address || 'a process'} at ${watcherNameOf(entity)}`
}
