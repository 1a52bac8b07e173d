/** The declaration of a route. Access checks, validation, rate limits, forwarding and OpenAPI all follow from it. */

import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Principal } from '@rollcall/core'
import { type Failure, ok, type Result, type Scope, type View } from '@rollcall/protocol'
import type { TSchema } from '@sinclair/typebox'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Caller } from '../callers/caller.ts'
import type { HttpContext } from '../context.ts'
import type { Access } from './access.ts'
import type { Input } from './input.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** Network address of the caller. */
    callerAddress: string
    /** Monotonic time of arrival, milliseconds. */
    arrivedMs: number
    principal: Principal
    /** The caller as an edge node has described it. */
    forwarded: Caller | undefined
    /** Undefined if no route matches. Saves reading `routeOptions`, which builds an object each time. */
    declared: RouteRules | undefined
  }
  interface FastifyContextConfig {
    declared?: DeclaredRoute<HttpContext>
  }
}

export interface RouteRules {
  /** Operation id in OpenAPI. Generators derive the names of functions from it, so a published one must not change. */
  readonly id: string
  readonly endpoint: `${'GET' | 'POST' | 'PUT' | 'DELETE'} /${string}`
  readonly access: Access
  /** Name under which `access.open_views` opens the route. Default: `api`. */
  readonly view?: View
  /** Also admits a token that may call but not read. The handler then shows it only what it may use. */
  readonly admitsCallers?: true
  /** Also admits a token with this scope, which is meant for one job. */
  readonly admitsScope?: Scope
  /** Also admits a request that the cluster key has signed, in place of an admin. */
  readonly admitsClusterKey?: true
  /** The clients of Zynd use it, so it also exists below `/t/TOKEN`. */
  readonly isOfZynd?: true
  /** Answers a caller that may not read as if nothing had this id. Zynd's SDKs then register, but stop at a 401. */
  readonly absentCode?: 'entity_not_found' | 'developer_not_found' | 'service_not_found'
  /**
   * Rate limit that counts the request. A `probe` has none and never waits. A `page` counts as a read, and an overloaded
   * node still serves it. An edge node may send a `read` to two full nodes, and never does so with a `write`.
   */
  readonly cost: 'probe' | 'page' | 'read' | 'write'
  /** An edge node answers `local` routes itself and passes the others to a full node (F3). */
  readonly served: 'local' | 'forwarded'
  /** Description in OpenAPI, which does not list `unlisted` routes. */
  readonly docs: RouteDocs | 'unlisted'
  /** Reason why this node does not offer the route. It then answers 404. */
  readonly disabled?: string | undefined
  /** Answers 503 until the node is ready for reads. Synchronous calls of the registry cannot report that themselves. */
  readonly needsReady?: true
  /** Marks a response that can take minutes: always, or if the query has this parameter. Metrics omit its duration. */
  readonly endless?: true | { readonly with: string }
  /** Accepts a larger body with the media type of contents. */
  readonly takesContents?: true
  /**
   * Returns true for a body that calls a tool. Such a request can take minutes, and an edge node sends it only once. Callers
   * with the scope `call` may send the route bodies as large as those with contents.
   */
  readonly isCall?: (body: string) => boolean
  /** Has the format of another tool, so its inputs decide about warnings of unknown parameters. */
  readonly isForeign?: true
  /**
   * Takes over the upgrade to a WebSocket, unless it returns a failure. The path must have no parameter. The module closes the
   * socket itself, also at a stop and when a token ends.
   */
  readonly upgrade?: (request: IncomingMessage, socket: Duplex, head: Buffer, address: string) => Failure | undefined
  readonly hasHead?: false
  /** Hides the response from web pages of other origins. */
  readonly hasCors?: false
  /** Answers 403 to web pages whose origin `security.cors_origins` does not list, as MCP requires. */
  readonly checksOrigin?: true
  readonly headers?: Readonly<Record<string, string>>
  /** Sends the failures of the inputs and of the handler in another format. */
  readonly sendFailure?: (reply: FastifyReply, failure: Failure) => FastifyReply
}

export interface RouteDocs {
  readonly summary: string
  readonly description?: string
  readonly tag: 'entities' | 'search' | 'developers' | 'heartbeat' | 'events' | 'node'
  /** Schemas by status. The lowest status is that of a success. */
  readonly responses: Readonly<Record<number, TSchema>>
  /** Format in which `sendFailure` of the route sends errors. */
  readonly error?: TSchema
  /** Media type, if it is not JSON. */
  readonly produces?: string
}

export interface RouteCall<Context, Params = unknown, Query = unknown, Body = unknown> {
  readonly context: Context
  readonly request: FastifyRequest
  readonly reply: FastifyReply
  readonly params: Params
  readonly query: Query
  readonly body: Body
}

type Outcome = Result<unknown> | Promise<Result<unknown>>

/** `Context` is what its handler needs beside the request. */
export interface DeclaredRoute<Context, Params = unknown, Query = unknown, Body = unknown> extends RouteRules {
  readonly params?: Input<Params, Context>
  readonly query?: Input<Query, Context>
  readonly body?: Input<Body, Context>
  /** Lets the holder of a key use the route without a token, for what that key owns. */
  isOwner?(call: RouteCall<Context, Params, Query, Body>, publicKey: Uint8Array): boolean | Promise<boolean>
  /** Decides on access where that depends on the input. */
  policy?(call: RouteCall<Context, Params, Query, Body>): Outcome
  /** Returns the body of the response, or a failure. */
  handler(call: RouteCall<Context, Params, Query, Body>): Outcome
}

export const inView = <Route extends RouteRules>(view: View, routes: readonly Route[]): readonly Route[] =>
  routes.map((one) => ({ ...one, view }))

/** Converts the value of a result. */
export const mapResult = <A, B>(result: Result<A>, convert: (value: A) => B): Result<B> =>
  result.ok ? ok(convert(result.value)) : result

export const pathOfRoute = ({ endpoint }: RouteRules): string => endpoint.slice(endpoint.indexOf(' ') + 1)

/** Answers that the client has the current version. */
export const notModified = (reply: FastifyReply): Result<undefined> => {
  reply.code(304)
  return ok(undefined)
}

/** Answers with JSON that is text already. */
export const jsonAnswer = <T>(reply: FastifyReply, text: T, type = 'application/json; charset=utf-8'): Result<T> => {
  reply.type(type)
  return ok(text)
}
