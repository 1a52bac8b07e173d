import {
  CALL_LIMITS,
  cutText,
  type Failure,
  fail,
  isJsonObject,
  type JsonObject,
  jsonObjectProblem,
  LIMITS,
  parseJsonWithin,
  type Result,
} from '@rollcall/protocol'
import type { TSchema } from '@sinclair/typebox'
import type { FastifyRequest } from 'fastify'
import { type Fields, namesOfFields, parseFields, schemaOfFields, type Values } from './fields.ts'
import { unknownNames } from './warnings.ts'

export interface Input<T, Context = unknown> {
  /** Returns the schema for OpenAPI. Some take time to build, and most nodes never serve that document. */
  schema(): TSchema
  read(request: FastifyRequest, context: Context): Result<T>
  /** Returns warnings about the parts that have no effect. */
  warnings?(request: FastifyRequest): readonly string[]
}

/** Returns the body as received, without a byte order mark, or an empty string. */
export const bodyText = (request: FastifyRequest): string => (typeof request.body === 'string' ? request.body : '')

export const inPath = <F extends Fields>(fields: F): Input<Values<F>> => ({
  schema: () => schemaOfFields(fields),
  read: (request) => parseFields(fields, request.params as JsonObject),
})

export const queryOf = (request: FastifyRequest): JsonObject => request.query as JsonObject

export const inQuery = <F extends Fields>(fields: F): Input<Values<F>> => ({
  schema: () => schemaOfFields(fields),
  read: (request) => parseFields(fields, queryOf(request)),
})

/** For routes in the format of another tool, whose clients add parameters such as `_` against caches. */
export const inOpenQuery = <F extends Fields>(fields: F): Input<Values<F>> => ({
  ...inQuery(fields),
  warnings: (request) => unknownNames('parameter', queryOf(request), namesOfFields(fields)),
})

/** Fails on unknown names, because a program that misspells a filter would otherwise use all entities. */
export const filtersInQuery = <F extends Fields>(fields: F): Input<Values<F>> => ({
  schema: () => schemaOfFields(fields),
  read: (request) => {
    const known = namesOfFields(fields)
    const unknown = Object.keys(queryOf(request)).find((name) => !known.includes(name))
    if (unknown === undefined) return parseFields(fields, queryOf(request))
    return fail('validation_failed', `unknown filter ${cutText(unknown, 80)}: expected one of ${known.join(', ')}`)
  },
})

/** Returns the failure for a body that is no JSON object, with the position of the error. */
export const noJsonObject = (text: string, depthMax?: number): Failure =>
  fail('malformed', `invalid body: ${jsonObjectProblem(text, depthMax)}`)

/** The arguments of a call may be as deep as at `/mcp`. */
const depthMaxOf = ({ declared }: FastifyRequest): number =>
  declared?.isCall === undefined ? LIMITS.jsonDepthMax : CALL_LIMITS.depthMax

const objectIn = (request: FastifyRequest): JsonObject | undefined => {
  const value = parseJsonWithin(bodyText(request), depthMaxOf(request))
  return isJsonObject(value) ? value : undefined
}

/** Reads a JSON object. Other bodies fail, or count as empty, with a warning, if `other` is `empty`. */
export const inBody = <F extends Fields>(fields: F, other: 'fails' | 'empty' = 'fails'): Input<Values<F>> => ({
  schema: () => schemaOfFields(fields),
  read: (request) => {
    const body = objectIn(request)
    if (body !== undefined || other === 'empty') return parseFields(fields, body ?? {})
    return noJsonObject(bodyText(request), depthMaxOf(request))
  },
  warnings: (request) => {
    const text = bodyText(request)
    const body = objectIn(request)
    if (body !== undefined) return unknownNames('field', body, namesOfFields(fields))
    return other === 'empty' && text.trim() !== '' ? [`the body was ignored: ${jsonObjectProblem(text)}`] : []
  },
})

/** Checks or converts the value of another input. */
export const converted = <A, B, Context>(
  base: Input<A, Context>,
  next: (value: A, context: Context) => Result<B>,
): Input<B, Context> => ({
  ...base,
  read: (request, context) => {
    const read = base.read(request, context)
    return read.ok ? next(read.value, context) : read
  },
})
