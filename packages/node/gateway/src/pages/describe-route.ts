/** Describes a declared route in the OpenAPI document. */

import { ErrorRef } from '@rollcall/answers'
import { ACCESS, type DeclaredRoute, type HttpContext } from '@rollcall/http'
import type { FastifySchema } from 'fastify'

export const describeRoute = (declared: DeclaredRoute<HttpContext> | undefined): FastifySchema => {
  if (declared === undefined || declared.docs === 'unlisted') return { hide: true }
  const { id, access, params, query, body } = declared
  const { summary, description, tag, responses, produces, error: own } = declared.docs
  // Rate limits and other checks before the route answer in the common format.
  const schema = own === undefined ? ErrorRef : { anyOf: [own, ErrorRef] }
  // Errors are JSON also where the other responses are not.
  const error = produces === undefined ? schema : { content: { 'application/json': { schema } } }
  return {
    operationId: id,
    summary,
    tags: [tag],
    security: ACCESS[access],
    response: { ...responses, '4xx': error, '5xx': error },
    ...(description === undefined ? {} : { description }),
    ...(produces === undefined ? {} : { produces: [produces] }),
    ...(params === undefined ? {} : { params: params.schema() }),
    ...(query === undefined ? {} : { querystring: query.schema() }),
    ...(body === undefined ? {} : { body: body.schema() }),
  }
}
