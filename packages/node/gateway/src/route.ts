/** Routes whose handlers get the context of the API. */
import type { DeclaredRoute, Input as HttpInput, RouteCall } from '@rollcall/http'
import type { GatewayContext } from './context.ts'

export type Route = DeclaredRoute<GatewayContext>
export type Call<Params = unknown, Query = unknown, Body = unknown> = RouteCall<GatewayContext, Params, Query, Body>
export type Input<T> = HttpInput<T, GatewayContext>

/** Declares a route. The types of the handler's arguments derive from the inputs. */
export const route = <Params = undefined, Query = undefined, Body = undefined>(
  declared: DeclaredRoute<GatewayContext, Params, Query, Body>,
): Route => declared
