/** The tools of an entity or a service, and their changes. */
import { type Static, Type } from '@sinclair/typebox'
import { AnyObject, OneOf } from './parts.ts'

const CHANGE = Type.Union([Type.Literal('added'), Type.Literal('removed'), Type.Literal('changed')])
export const TextPartSchema = Type.Object({
  text: Type.String(),
  change: Type.Optional(OneOf(['added', 'removed'], { description: 'Absent for text that stays.' })),
})
const FieldSchema = Type.Object({
  field: Type.String({ description: 'Such as description or inputSchema.properties.city.type.' }),
  parts: Type.Array(TextPartSchema),
})
export const ToolChangeSchema = Type.Object({
  tool: Type.Union([Type.String(), Type.Null()], { description: 'Null for the instructions of the server.' }),
  change: CHANGE,
  fields: Type.Array(FieldSchema),
})

const VERSION = {
  hash: Type.String({ description: `The tools_hash, or none.` }),
  at: Type.String({ format: 'date-time' }),
  count: Type.Integer(),
}
export const ToolsSchema = Type.Object({
  id: Type.String(),
  name: Type.String(),
  hash: VERSION.hash,
  tools: Type.Array(AnyObject),
  signatures: Type.Optional(Type.Array(Type.String(), { description: 'Of the tools, in their order.' })),
  refused: Type.Optional(
    Type.Array(Type.Object({ name: Type.String(), reason: Type.String() }), {
      description: 'The current tools that this caller may not call. Present only if it may call the service.',
    }),
  ),
  instructions: Type.Optional(Type.String()),
  versions: Type.Array(Type.Object(VERSION), { description: 'Those that this node kept, newest first.' }),
  disagree: Type.Boolean({ description: 'The active instances of the service have different tools.' }),
  variants: Type.Array(
    Type.Object({ ...VERSION, instances_total: Type.Integer(), instances: Type.Array(Type.String()) }),
    { description: 'Tools of the active instances of a service, the most common first.' },
  ),
})
export const ToolsDiffSchema = Type.Object({
  from: Type.Union([Type.Object(VERSION), Type.Null()], { description: 'Null if no earlier version is known.' }),
  to: Type.Object(VERSION),
  changes: Type.Array(ToolChangeSchema),
})

export const IsCallable = Type.Boolean({ description: 'This caller may call it, and a call could pass now.' })

export const FoundToolsSchema = Type.Object({
  tools: Type.Array(
    Type.Object({
      id: Type.String(),
      signature: Type.String({ description: 'Such as list_invoices(customer: string, limit?: integer).' }),
      summary: Type.String(),
      callable: IsCallable,
      reason: Type.Optional(Type.String({ description: 'Why no call passes now, although this caller is allowed.' })),
      read_only: Type.Optional(Type.Boolean()),
    }),
    { description: 'Best first.' },
  ),
  instructions: Type.Optional(
    Type.Object(
      {},
      {
        additionalProperties: Type.String(),
        description:
          'Those of the servers of the callable tools, by service. A long text is replaced by a note that it exists.',
      },
    ),
  ),
  weak: Type.Optional(Type.Boolean({ description: 'True if no tool fits well.' })),
  down: Type.Optional(
    Type.Array(Type.Object({ service: Type.String(), cause: Type.String() }), {
      description: 'Services that may fit, but do not run or have not told their tools.',
    }),
  ),
  note: Type.Optional(Type.String()),
  next_offset: Type.Optional(Type.Integer({ description: 'Present if a list without words has more tools.' })),
  complete: Type.Optional(Type.Boolean({ description: 'False while the node is indexing tools.' })),
  model: Type.Optional(
    Type.String({
      description:
        'On a node with search.model: used, or partial if some tools have no vector. With loading, failed or overloaded, the search ran without the model.',
    }),
  ),
})

export const RestartSchema = Type.Object({
  service: Type.String(),
  instances: Type.Array(
    Type.Object({
      entity_id: Type.String(),
      watcher: Type.String(),
      state: Type.String({
        description: 'restarted, failed, or restarting while calls still run or the server starts.',
      }),
      cause: Type.Optional(Type.String({ description: 'Why it has failed.' })),
      sessions: Type.Integer({ description: 'Sessions that have ended, or will after their calls.' }),
      running_calls: Type.Integer({ description: 'Calls for which the restart still waits.' }),
    }),
  ),
})
export type RestartJson = Static<typeof RestartSchema>
