/** The routes that find and describe single tools. */

import type { Viewer } from '@rollcall/access'
import { AnyObject, FoundToolsSchema, IsCallable } from '@rollcall/answers'
import { type Field, field, inQuery, readDenial } from '@rollcall/http'
import type { Call } from '@rollcall/module'
import { type Route, route } from '@rollcall/module'
import { LIMITS } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { ID_CHARS_MAX } from '../services/tool-id.ts'
import { FOUND_TOOLS_DEFAULT, FOUND_TOOLS_MAX, type Tools } from '../tools/tools.ts'

export const TOOL_ID: Field<string> = field.text(ID_CHARS_MAX, {
  description: 'Such as payments/ledger:list_invoices.',
})

const DescriptionSchema = Type.Object({
  id: Type.String(),
  service: Type.String(),
  service_state: Type.Optional(Type.String()),
  callable: IsCallable,
  read_only: Type.Boolean(),
  tool: AnyObject,
  instructions: Type.Optional(Type.String({ description: 'Those of its server.' })),
  reason: Type.Optional(Type.String({ description: 'Why it is not callable.' })),
  remedy: Type.Optional(Type.String({ description: 'What its team can do, if no call passes now.' })),
  url: Type.Optional(Type.String({ description: 'Address of a server that this caller may not call.' })),
  transport: Type.Optional(Type.String()),
})

/** A token that may not read finds only the tools that it can call. */
export const readerOf = ({ context, request }: Pick<Call, 'context' | 'request'>): Viewer => ({
  caller: request.principal,
  sees: readDenial(context, request) === undefined ? 'all' : 'usable',
})

const RULES = { access: 'everyone', admitsCallers: true, cost: 'read', served: 'forwarded', needsReady: true } as const

export const toolRoutes = (tools: Tools): readonly Route[] => [
  route({
    ...RULES,
    id: 'findTools',
    endpoint: 'GET /v1/tools',
    query: inQuery({
      q: field.text(LIMITS.queryCharsMax, { description: 'The task, in plain words. Empty lists the tools.' }),
      limit: field.limit(FOUND_TOOLS_DEFAULT, FOUND_TOOLS_MAX),
      offset: field.count(),
      callable: field.flag({ description: 'Only tools that this caller can call now.' }),
      service: field.text(ID_CHARS_MAX, { description: 'Only tools of the service with this id, NAME or TEAM/NAME.' }),
    }),
    docs: {
      summary: 'Search the tools of the services that run now',
      tag: 'search',
      responses: { 200: FoundToolsSchema },
    },
    handler: (call) => {
      const { q, limit, offset, callable, service } = call.query
      // Where everybody may read, a mistyped token would otherwise look as if there were no tools.
      const { rejection } = call.request.principal
      if (callable && rejection !== undefined) return rejection
      return tools.find({ query: q, limit, offset, onlyCallable: callable, service }, readerOf(call))
    },
  }),
  route({
    ...RULES,
    id: 'describeTool',
    endpoint: 'GET /v1/tools/definition',
    query: inQuery({ id: TOOL_ID }),
    docs: { summary: 'Get the whole definition of a tool', tag: 'search', responses: { 200: DescriptionSchema } },
    handler: (call) => tools.describe(call.query.id, readerOf(call)),
  }),
]
