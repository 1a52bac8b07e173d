/** The routes of modules. */
import type { DeclaredRoute, HttpContext, RouteCall } from '@rollcall/http'
import type { Finder } from './finder.ts'
import type { Host } from './host.ts'

/** What the routes of a module see: its host, the limits and access rules of the frame, and the finder. */
export type RouteContext = Host<readonly []> & Omit<HttpContext, 'registry'> & { readonly finder: Finder }

export type Route = DeclaredRoute<RouteContext>
export type Call<Params = unknown, Query = unknown, Body = unknown> = RouteCall<RouteContext, Params, Query, Body>

/** Declares a route. The types of the handler's arguments derive from the inputs. */
export const route = <Params = undefined, Query = undefined, Body = undefined>(
  declared: DeclaredRoute<RouteContext, Params, Query, Body>,
): Route => declared
