import type { TransitionEvent } from '@rollcall/client'
import type { Connection, Invocation } from '@rollcall/connection'
import { foldText } from '@rollcall/protocol'
import {
  entityIdsOf,
  findNamed,
  findService,
  healthIn,
  healthInWords,
  statusInWords,
  teamAndNameIn,
} from '@rollcall/services'
import { EXIT, onStopSignal, type Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'

interface Options {
  readonly entity?: string
  readonly since?: string
}

/** `rollcall watch`: prints one line per transition until stopped. */
export const watch = (command: Command) => {
  command
    .description('print status changes as they happen')
    .option('--entity <service>', 'only events of this service or instance: NAME, TEAM/NAME or an id')
    .option('--since <cursor>', 'start after the event with this cursor (see --json)')
  return async ({ terminal, connection }: Invocation, { entity, ...options }: Options): Promise<number> => {
    const isWanted = entity === undefined ? undefined : await eventFilter(terminal, connection, entity)
    const stop = new AbortController()
    const release = onStopSignal(() => stop.abort())
    const events = connection.client().watch({
      ...options,
      signal: AbortSignal.any([stop.signal, terminal.outputFailure]),
      onLoss: ({ error, retryInMs }) =>
        terminal.note(`event feed disconnected: ${error.message}; retrying in ${(retryInMs / 1000).toFixed(1)} s`),
    })
    terminal.note('waiting for changes; press Ctrl-C to stop')
    try {
      for await (const event of events) {
        if (event.type !== 'gap' && (await isWanted?.(event)) === false) continue
        if (terminal.json) terminal.jsonLine(event)
        else terminal.line(eventLine(terminal, event))
      }
    } finally {
      release()
    }
    return EXIT.ok
  }
}

/** A service is followed with all its instances, also those that register later. */
const eventFilter = async (
  terminal: Terminal,
  connection: Connection,
  text: string,
): Promise<(event: TransitionEvent) => Promise<boolean>> => {
  const { id, service } = await findNamed(terminal, connection, text)
  if (id !== undefined) return async (event) => event.entity_id === id
  let ids = new Set(entityIdsOf(service))
  return async ({ type, name, entity_id: entityId, service_id: serviceId }) => {
    // Events name only a declared service, so the node is asked whether a namesake has joined an implied one.
    if (service.implied && type === 'registered' && foldText(String(name)) === foldText(service.name)) {
      const now = await findService(terminal, connection, service.service_id).catch((error: Error) =>
        terminal.warn(`the events of a new instance may be missing: ${error.message}`),
      )
      ids = new Set([...ids, ...(now === undefined ? [] : entityIdsOf(now))])
    }
    return serviceId === service.service_id || ids.has(String(entityId))
  }
}

const typeInWords = (type: string): string =>
  statusInWords(type)
    .replace(/^developer_/, 'team_')
    .replace(/^handle_/, 'team_name_')
    .replaceAll('_', ' ')

const eventLine = (terminal: Terminal, event: TransitionEvent): string => {
  const { style } = terminal
  const text = (name: string): string => (typeof event[name] === 'string' ? event[name] : '')
  if (event.type === 'gap') return style.yellow('events are missing here: the node no longer has them')
  const { green, yellow, red, bold } = style
  const color =
    { active: green, recovered: green, suspect: yellow, inactive: yellow, deregistered: red }[event.type] ?? bold
  // An update does not change the status.
  const change = text('from') === text('to') ? '' : `${text('from') || '-'} → ${text('to') || '-'}`
  // Scripts read the words of the API. For people, the type already says how the status has changed.
  const { quiet } = terminal
  const parts = [
    style.dim(text('at')),
    color(quiet ? event.type : typeInWords(event.type)),
    (quiet ? text('fqan') : teamAndNameIn(text('fqan'))) || text('handle') || text('name'),
    text('entity_id') || text('developer_id'),
    quiet ? change : '',
    text('reason'),
    text('goodbye_reason') && healthInWords(healthIn({ inactive_reason: text('goodbye_reason') })),
  ]
  return parts.filter((part) => part !== '').join('  ')
}
