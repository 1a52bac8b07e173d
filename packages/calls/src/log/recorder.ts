/** Writes each call into the log on the disk, into the metrics, and if the operator wants that to the output of the node. */

import { randomUUID } from 'node:crypto'
import type { NamedTool } from '@rollcall/access'
import { ANONYMOUS, addressOf, type EntityView, isPrivate } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { cutText, type Failure, MAY_WRITE } from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'
import { watcherNameOf } from '../logins/links.ts'
import type { Caller } from '../tools.ts'
import type { CallLog } from './call-log.ts'
import { NAME_CHARS_MAX, titleIn } from './line.ts'

const SERVICES_MAX = 1_000

export interface Recording {
  readonly id: string
  /** @param served the instance that took the call. */
  end(outcome: string, failure?: Failure, served?: EntityView): void
}

export class CallRecorder {
  readonly #host: CallsHost
  readonly #log: CallLog
  readonly #counted = new Set<string>()

  constructor(host: CallsHost, log: CallLog) {
    this.#host = host
    this.#log = log
  }

  /** @param named undefined if the caller has named no service. */
  begin({ caller, address, trace, requestId }: Caller, named: NamedTool | undefined): Recording {
    const { clock, metrics, registry, record } = this.#host
    const [id, startedMs] = [randomUUID(), clock.monotonicMs()]
    // Strangers could otherwise push all other lines out of the log.
    const line =
      named === undefined || caller.id === ANONYMOUS.id
        ? undefined
        : {
            id,
            requestId,
            subject: caller.subject,
            note: cutText(caller.note ?? '', NAME_CHARS_MAX),
            address,
            team: named.service.developerId ?? '',
            service: named.service.name,
            tool: cutText(named.name, NAME_CHARS_MAX),
            ...(trace?.traceparent !== undefined && { traceparent: trace.traceparent }),
          }
    const complete = line && this.#log.begin(line)
    const end: Recording['end'] = (outcome, failure, served) => {
      const ms = clock.monotonicMs() - startedMs
      const ending = {
        outcome,
        ...(outcome === 'forbidden' && { refusal: served ? 'by_instance' : refusalIn(failure) }),
        ...(served && { instance: { id: served.id, name: instanceNameOf(served) } }),
      }
      complete?.({ ...ending, durationMs: Math.round(ms) })
      metrics.count('tool_calls_total', { outcome })
      metrics.count('tool_call_seconds_total', { outcome }, ms / 1_000)
      if (line === undefined) return
      const { subject, note, tool, traceparent } = line
      const service = titleIn(registry, line)
      const kind = outcome === 'forbidden' ? 'refused' : outcome === 'ok' || outcome === 'resumable' ? 'ok' : 'failed'
      metrics.count('service_calls_total', { service: this.#labelOf(service), outcome: kind })
      if (!registry.cluster.policy.current.log.calls) return
      const [at, actor] = [isoTime(Math.floor(clock.wallMs() - ms)), { subject, note, address }]
      record('call', {
        call: {
          id,
          at,
          actor,
          service,
          tool,
          ...ending,
          duration_ms: Math.round(ms),
          request_id: requestId,
          traceparent,
        },
      })
    }
    return { id, end }
  }

  #labelOf(service: string): string {
    const { config, registry } = this.#host
    if (isPrivate(registry.cluster.policy.current) && !config.metrics.serviceNames) return ''
    if (this.#counted.size < SERVICES_MAX) this.#counted.add(service)
    return this.#counted.has(service) ? service : 'other'
  }
}

/** Takes a refusal by this node. Those that name neither a rule nor a scope come from the owner's offer. */
const refusalIn = (failure: Failure | undefined): string => {
  if (failure === MAY_WRITE) return 'not_read_only'
  const { rule = 'not_offered', scope } = failure?.details ?? {}
  return scope === undefined ? String(rule) : 'missing_scope'
}

/** Finding the address parses a URL, which is too slow for each call. */
const addresses = new WeakMap<EntityView['record'], string>()

/** Replicas on different machines can have the same local address, or none. */
const instanceNameOf = (entity: EntityView): string => {
  const address = addresses.get(entity.record) ?? cutText(addressOf(entity.record), NAME_CHARS_MAX)
  addresses.set(entity.record, address)
  return `${address || 'a process'} at ${watcherNameOf(entity)}`
}
