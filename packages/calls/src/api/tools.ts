/** The routes that find and describe single tools. */

import { AnyObject } from '@rollcall/answers'
import { type Field, field, inQuery } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { LIMITS } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { ID_CHARS_MAX } from '../tool-id.ts'
import { FOUND_TOOLS_DEFAULT, FOUND_TOOLS_MAX, type Tools } from '../tools.ts'

export const TOOL_ID: Field<string> = field.text(ID_CHARS_MAX, {
  description: 'Such as payments/ledger:list_invoices.',
})

const FoundSchema = Type.Object({
  tools: Type.Array(
    Type.Object({
      id: Type.String(),
      signature: Type.String({ description: 'Such as list_invoices(customer: string, limit?: integer).' }),
      summary: Type.String(),
      callable: Type.Boolean({ description: 'This caller may call it.' }),
      read_only: Type.Optional(Type.Boolean()),
    }),
    { description: 'Best first.' },
  ),
  weak: Type.Optional(Type.Boolean({ description: 'True if no tool fits well.' })),
  note: Type.Optional(Type.String()),
  complete: Type.Optional(Type.Boolean({ description: 'False while the node is indexing tools.' })),
})

const DescriptionSchema = Type.Object({
  id: Type.String(),
  service: Type.String(),
  service_state: Type.Optional(Type.String()),
  callable: Type.Boolean({ description: 'This caller may call it.' }),
  read_only: Type.Boolean(),
  tool: AnyObject,
  instructions: Type.Optional(Type.String({ description: 'Those of its server.' })),
  reason: Type.Optional(Type.String({ description: 'Why it is not callable.' })),
  url: Type.Optional(Type.String({ description: 'Address of a server that is not callable.' })),
  transport: Type.Optional(Type.String()),
})

const RULES = { access: 'everyone', cost: 'read', served: 'forwarded', needsReady: true } as const

export const toolRoutes = (tools: Tools): readonly Route[] => [
  route({
    ...RULES,
    id: 'findTools',
    endpoint: 'GET /v1/tools',
    query: inQuery({
      q: field.text(LIMITS.queryCharsMax, { description: 'The task, in plain words. Empty lists the tools.' }),
      limit: field.limit(FOUND_TOOLS_DEFAULT, FOUND_TOOLS_MAX),
      service: field.text(ID_CHARS_MAX, { description: 'Only tools of the service with this id, NAME or TEAM/NAME.' }),
    }),
    docs: { summary: 'Search the tools of the services that run now', tag: 'search', responses: { 200: FoundSchema } },
    handler: ({ request, query: { q, limit, service } }) => tools.find({ query: q, limit, service }, request.principal),
  }),
  route({
    ...RULES,
    id: 'describeTool',
    endpoint: 'GET /v1/tools/definition',
    query: inQuery({ id: TOOL_ID }),
    docs: { summary: 'Get the whole definition of a tool', tag: 'search', responses: { 200: DescriptionSchema } },
    handler: ({ request, query }) => tools.describe(query.id, request.principal),
  }),
]
