import { type Failure, fail, type JsonObject, parseJsonObject, type Result } from '@rollcall/protocol'
import type { TSchema } from '@sinclair/typebox'
import type { FastifyRequest } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { bodyText } from '../http/body.ts'
import { type Fields, parseFields, schemaOfFields, type Values } from './fields.ts'

export interface Input<T> {
  /** Returns the schema for OpenAPI. Some take time to build, and most nodes never serve that document. */
  schema(): TSchema
  read(request: FastifyRequest, context: GatewayContext): Result<T>
}

export const inPath = <F extends Fields>(fields: F): Input<Values<F>> => ({
  schema: () => schemaOfFields(fields),
  read: (request) => parseFields(fields, request.params as JsonObject),
})

export const queryOf = (request: FastifyRequest): JsonObject => request.query as JsonObject

export const inQuery = <F extends Fields>(fields: F): Input<Values<F>> => ({
  schema: () => schemaOfFields(fields),
  read: (request) => parseFields(fields, queryOf(request)),
})

/** Fails on unknown names, because a program that misspells a filter would otherwise use all entities. */
export const filtersInQuery = <F extends Fields>(fields: F): Input<Values<F>> => ({
  schema: () => schemaOfFields(fields),
  read: (request) => {
    const unknown = Object.keys(queryOf(request)).find((name) => !Object.hasOwn(fields, name))
    if (unknown === undefined) return parseFields(fields, queryOf(request))
    const expected = Object.keys(fields).join(', ')
    return fail('validation_failed', `unknown filter ${unknown.slice(0, 80)}: expected one of ${expected}`)
  },
})

export const NO_JSON_OBJECT: Failure = fail('malformed', 'invalid body: expected a JSON object')

/** Reads a JSON object. Other bodies fail, or count as empty if `other` is `empty`. */
export const inBody = <F extends Fields>(fields: F, other: 'fails' | 'empty' = 'fails'): Input<Values<F>> => ({
  schema: () => schemaOfFields(fields),
  read: (request) => {
    const body = parseJsonObject(bodyText(request))
    return body === undefined && other === 'fails' ? NO_JSON_OBJECT : parseFields(fields, body ?? {})
  },
})

/** Checks or converts the value of another input. */
export const converted = <A, B>(base: Input<A>, next: (value: A, context: GatewayContext) => Result<B>): Input<B> => ({
  schema: base.schema,
  read: (request, context) => {
    const read = base.read(request, context)
    return read.ok ? next(read.value, context) : read
  },
})
