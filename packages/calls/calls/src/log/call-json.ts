/** A line of the log, as the API and the output of a node show it. */
import type { LoggedCallJson } from '@rollcall/answers'
import type { Registry } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { type Line, startOf, titleIn } from './line.ts'

export const callJson = (registry: Registry, line: Omit<Line, 'number'>): Omit<LoggedCallJson, 'node'> => {
  const { id = '', subject, note, address, tool, outcome = 'unfinished', durationMs, traceparent, guard } = line
  return {
    id,
    at: isoTime(startOf(line)),
    actor: { subject, note, address },
    service: titleIn(registry, line),
    tool,
    outcome,
    ...(line.task && { task: line.task }),
    ...(line.end?.isJoined === false && { from_watcher: true }),
    ...(line.refusal && { refusal: line.refusal }),
    ...(line.instance && { instance: line.instance }),
    ...(guard && {
      guard: { verdict: guard.verdict, duration_ms: guard.durationMs, ...(guard.name && { name: guard.name }) },
    }),
    ...(line.requestId && { request_id: line.requestId }),
    ...(durationMs !== undefined && { duration_ms: durationMs }),
    ...(traceparent !== undefined && { traceparent }),
  }
}
