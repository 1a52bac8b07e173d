import type { TransitionEvent } from '@rollcall/client'
import type { Command } from 'commander'
import { healthIn, healthInWords } from '../output/health.ts'
import type { Context } from '../program/context.ts'
import { EXIT } from '../program/failure.ts'
import { onStopSignal } from '../program/signals.ts'
import { ENTITY, findEntity } from '../remote/find-entity.ts'

interface Options {
  readonly entity?: string
  readonly since?: string
}

/** `rollcall watch`: prints one line per transition until stopped. */
export const watch = (command: Command) => {
  command
    .description('print status changes as they happen')
    .option('--entity <entity>', `only events of this instance: ${ENTITY}`)
    .option('--since <cursor>', 'start after the event with this cursor (see --json)')
  return async (context: Context, { entity, ...options }: Options): Promise<number> => {
    const id = entity === undefined ? undefined : await findEntity(context, entity)
    const stop = new AbortController()
    const release = onStopSignal(() => stop.abort())
    const events = context.client().watch({
      ...options,
      ...(id === undefined ? {} : { entity: id }),
      signal: stop.signal,
      onLoss: ({ error, retryInMs }) =>
        context.note(`event feed disconnected: ${error.message}; retrying in ${(retryInMs / 1000).toFixed(1)} s`),
    })
    context.note('waiting for changes; press Ctrl-C to stop')
    try {
      for await (const event of events) {
        if (context.json) context.jsonLine(event)
        else context.line(eventLine(context, event))
      }
    } finally {
      release()
    }
    return EXIT.ok
  }
}

const eventLine = (context: Context, event: TransitionEvent): string => {
  const { style } = context
  const text = (name: string): string => (typeof event[name] === 'string' ? event[name] : '')
  if (event.type === 'gap') return style.yellow('events are missing here: the node no longer has them')
  const { green, yellow, red, bold } = style
  const color =
    { active: green, recovered: green, suspect: yellow, inactive: yellow, deregistered: red }[event.type] ?? bold
  // An update does not change the status.
  const change = text('from') === text('to') ? '' : `${text('from') || '-'} → ${text('to') || '-'}`
  const parts = [
    style.dim(text('at')),
    color(event.type),
    text('fqan') || text('handle') || text('name'),
    text('entity_id') || text('developer_id'),
    change,
    text('reason'),
    text('goodbye_reason') && healthInWords(healthIn({ inactive_reason: text('goodbye_reason') })),
  ]
  return parts.filter((part) => part !== '').join('  ')
}
