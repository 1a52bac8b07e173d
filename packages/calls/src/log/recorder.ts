/** Writes each call into the log on the disk, into the metrics, and if the operator wants that to the output of the node. */
import { randomUUID } from 'node:crypto'
import { ANONYMOUS } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { cutText } from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'
import type { NamedTool } from '../tool-id.ts'
import type { Caller } from '../tools.ts'
import type { CallLog } from './call-log.ts'
import { NAME_CHARS_MAX, titleIn } from './line.ts'

const SERVICES_MAX = 1_000

export interface Recording {
  readonly id: string
  end(outcome: string): void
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
  begin({ caller, address, trace }: Caller, named: NamedTool | undefined): Recording {
    const { clock, metrics, config, registry, record } = this.#host
    const [id, startedMs] = [randomUUID(), clock.monotonicMs()]
    // Strangers could otherwise push all other lines out of the log.
    const line =
      named === undefined || caller.id === ANONYMOUS.id
        ? undefined
        : {
            id,
            subject: caller.subject,
            note: cutText(caller.note ?? '', NAME_CHARS_MAX),
            address,
            team: named.service.developerId ?? '',
            service: named.service.name,
            tool: cutText(named.name, NAME_CHARS_MAX),
            ...(trace?.traceparent !== undefined && { traceparent: trace.traceparent }),
          }
    const complete = line && this.#log.begin(line)
    const end = (outcome: string): void => {
      const ms = clock.monotonicMs() - startedMs
      complete?.({ outcome, durationMs: Math.round(ms) })
      metrics.count('tool_calls_total', { outcome })
      metrics.count('tool_call_seconds_total', { outcome }, ms / 1_000)
      if (line === undefined) return
      const { subject, note, tool, traceparent } = line
      const service = titleIn(registry, line)
      const kind = outcome === 'forbidden' ? 'refused' : outcome === 'ok' || outcome === 'resumable' ? 'ok' : 'failed'
      metrics.count('service_calls_total', { service: this.#labelOf(service), outcome: kind })
      if (!config.log.calls) return
      const [at, actor] = [isoTime(clock.wallMs() - ms), { subject, note, address }]
      record('call', { call: { id, at, actor, service, tool, outcome, duration_ms: Math.round(ms), traceparent } })
    }
    return { id, end }
  }

  #labelOf(service: string): string {
    const { access, metrics } = this.#host.config
    if (access.read === 'token' && !metrics.serviceNames) return ''
    if (this.#counted.size < SERVICES_MAX) this.#counted.add(service)
    return this.#counted.has(service) ? service : 'other'
  }
}
