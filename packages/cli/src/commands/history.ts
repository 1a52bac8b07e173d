import { isJsonObject, type Json } from '@rollcall/protocol'
import type { Command } from 'commander'
import { clockTime, type Transition, timelineLine, timelineOf } from '../output/timeline.ts'
import type { Context } from '../program/context.ts'
import { ENTITY_OR_OWN, findEntity } from '../remote/find-entity.ts'

/** Maximum that a node returns. */
const LIMIT = 1_000

/** `rollcall history`: prints when an entity was down during the last 24 hours, and why. */
export const history = (command: Command) => {
  command
    .description('show when an entity was down during the last 24 hours, and why')
    .argument('[entity]', ENTITY_OR_OWN)
  return async (context: Context, text: string | undefined): Promise<undefined> => {
    const id = await findEntity(context, text)
    const read = context.client().read(`/v1/history?entity_id=${id}&limit=${LIMIT}`)
    const { transitions, complete_since: since } = await context.progress('fetching the history', read)
    const newestFirst: readonly Json[] = Array.isArray(transitions) ? transitions : []
    const timeline = timelineOf(newestFirst.filter(isTransition).reverse())
    const nowMs = context.nowMs()
    const lines = timeline.map((entry) => timelineLine(entry, nowMs))
    context.result({
      json: { entity_id: id, complete_since: since, timeline, transitions: newestFirst },
      quiet: lines,
      human: lines.length === 0 ? ['no changes'] : lines,
    })
    if (typeof since === 'string') context.note(`changes before ${clockTime(since, nowMs)} may be missing`)
  }
}

const isTransition = (value: Json): value is Json & Transition =>
  isJsonObject(value) &&
  typeof value.at === 'string' &&
  typeof value.type === 'string' &&
  typeof value.reason === 'string'
