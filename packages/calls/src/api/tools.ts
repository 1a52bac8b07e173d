/** The routes that find and describe single tools. */
import { AnyObject, type Route, route } from '@rollcall/gateway'
import { type Field, field, inQuery } from '@rollcall/http'
import type { Tools } from '@rollcall/module'
import { Type } from '@sinclair/typebox'
import { ID_CHARS_MAX } from '../tool-id.ts'

export const TOOL_ID: Field<string> = field.text(ID_CHARS_MAX, {
  description: 'Such as payments/ledger:list_invoices.',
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
    id: 'describeTool',
    endpoint: 'GET /v1/tools/definition',
    query: inQuery({ id: TOOL_ID }),
    docs: { summary: 'Get the whole definition of a tool', tag: 'search', responses: { 200: DescriptionSchema } },
    handler: ({ request, query }) => tools.describe(query.id, request.principal),
  }),
]
