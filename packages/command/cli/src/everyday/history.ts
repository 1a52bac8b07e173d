import { RollcallError } from '@rollcall/client'
import type { Connection, Invocation } from '@rollcall/connection'
import { type EntityId, isJsonObject, type Json, type JsonObject, parseDuration } from '@rollcall/protocol'
import {
  clockTime,
  findNamed,
  percentText,
  SERVICE_OR_OWN,
  statusInWords,
  type Transition,
  timelineLine,
  timelineOf,
  type UptimeReport,
  uptimeLines,
} from '@rollcall/services'
import { type Terminal, UsageError, type Views } from '@rollcall/terminal'
import type { Command } from 'commander'

/** Maximum that a node returns. */
const LIMIT = 1_000
const KEPT_MS = 30 * 86_400_000

/** `rollcall history`: prints when a service or an entity was down, and why. */
export const history = (command: Command) => {
  command
    .description('show the uptime of a service, and when and why it was down')
    .argument('[service]', SERVICE_OR_OWN)
    .option(
      '--since <duration>',
      'how far back to show the history, up to 30d (default: 24h; for an instance, only its outages)',
    )
  return async (
    { terminal, connection }: Invocation,
    text: string | undefined,
    options: { readonly since?: string },
  ): Promise<undefined> => {
    const sinceMs = durationOf(terminal, options.since ?? '24h')
    const named = await findNamed(terminal, connection, text)
    // Programs that name the only entity of an implied service expect the answer about an entity.
    const id = named.service === undefined || named.service.implied ? named.id : undefined
    const subject = named.service?.service_id ?? id
    const path = `/v1/history/${subject}?since=${sinceMs}ms`
    if (id !== undefined && options.since === undefined) {
      terminal.result(await outages(terminal, connection, id, path))
      return
    }
    const json = await terminal.progress('fetching the history', connection.client().read(path))
    const report = reportIn(json)
    const isService = id === undefined
    terminal.result({
      json: isService ? { service_id: subject, ...json } : { entity_id: id, ...json, id },
      quiet: [String(report.uptime_percent ?? 'unknown')],
      human: uptimeLines(report, { isService, style: terminal.style, nowMs: Date.now() }),
    })
  }
}

const reportIn = (json: JsonObject): UptimeReport => json as JsonObject & UptimeReport

const durationOf = (terminal: Terminal, text: string): number => {
  const parsed = parseDuration(text)
  if (!parsed.ok) throw new UsageError(`invalid --since: ${parsed.message}`)
  if (parsed.value === 0) throw new UsageError('invalid --since: expected more than 0, such as 2h or 30d')
  if (parsed.value > KEPT_MS) terminal.warn('nodes keep the history for 30 days; showing those.')
  return Math.min(parsed.value, KEPT_MS)
}

const unlessNotFound = (error: unknown): undefined => {
  if (error instanceof RollcallError && error.http === 404) return undefined
  throw error
}

/** Shows the transitions of the last day. */
const outages = async (
  terminal: Terminal,
  connection: Connection,
  id: EntityId,
  uptimePath: string,
): Promise<Views> => {
  const client = connection.client()
  const reads = Promise.all([
    client.read(`/v1/history?entity_id=${id}&limit=${LIMIT}`),
    client.read(uptimePath).catch(unlessNotFound),
  ])
  const [{ transitions, complete_since: since }, uptime] = await terminal.progress('fetching the history', reads)
  const newestFirst: readonly Json[] = Array.isArray(transitions) ? transitions : []
  const timeline = timelineOf(newestFirst.filter(isTransition).reverse())
  const nowMs = Date.now()
  const lines = timeline.map((entry) =>
    timelineLine('type' in entry && !terminal.quiet ? { ...entry, type: statusInWords(entry.type) } : entry, nowMs),
  )
  // Heartbeats make an instance active, which says nothing about a server that has no check, or whose calls fail.
  const periods = uptime === undefined ? [] : reportIn(uptime).periods
  const isUnchecked = periods.at(-1)?.reason === 'not_checked'
  const failing = periods
    .filter(({ reason }) => reason === 'calls_failed')
    .map(({ from, to }) => `calls failed from ${clockTime(from, nowMs)} to ${clockTime(to, nowMs)}`)
  const more = 'add --since 30d for every period and its cause'
  return {
    json: {
      entity_id: id,
      complete_since: since,
      timeline,
      transitions: newestFirst,
      ...(uptime && { ...uptime, id }),
    },
    quiet: lines,
    human: [...(lines.length === 0 ? ['no changes'] : lines), ...failing, ...(isUnchecked ? ['not checked'] : [])],
    notes: [
      ...(typeof since === 'string' ? [`changes before ${clockTime(since, nowMs)} may be missing`] : []),
      ...(uptime === undefined ? [] : [`uptime in the last 24 hours: ${percentText(reportIn(uptime))}; ${more}`]),
    ],
  }
}

const isTransition = (value: Json): value is Json & Transition =>
  isJsonObject(value) &&
  typeof value.at === 'string' &&
  typeof value.type === 'string' &&
  typeof value.reason === 'string'
