/** Serves the dashboard at `/`. Every view has its own path and returns the same page. */

import { createHash } from 'node:crypto'
import { loadDashboard } from '@rollcall/dashboard'
import { type Login, notModified } from '@rollcall/http'
import { cutText, fail, ok } from '@rollcall/protocol'
import type { Route } from '../route.ts'
import { contentPolicy, pageRoute, typeOf, withRelativePaths } from './asset.ts'

export const VIEWS: readonly string[] = [
  '/',
  '/services',
  '/services/:id',
  '/services/:handle/:name',
  '/agents',
  '/agents/:id',
  '/tools',
  '/approvals',
  '/calls',
  '/teams',
  '/nodes',
  '/feed',
  '/alerts',
  '/login',
  '/connections',
  '/connections/callback',
]

/** Proxies pass on both `/prefix` and `/prefix/` as `/`. Relative paths need the slash. */
const ADD_SLASH =
  "if(!location.pathname.endsWith('/'))history.replaceState(null,'',location.pathname+'/'+location.search+location.hash);"
/** Browsers resolve the path of the icon again whenever the view changes. */
const PIN_ICON = "{const icon=document.querySelector('link[rel=icon]');icon.setAttribute('href',icon.href)}"
const ICON = /<link rel="icon"[^>]*>/

export const dashboardRoutes = (login: Login | undefined): readonly Route[] => {
  const { page, importMap, files } = loadDashboard()
  const views = VIEWS.map((path) =>
    pageRoute(path, ({ request, reply }) => {
      const script = path === '/' ? ADD_SLASH + PIN_ICON : PIN_ICON
      const scripts = [script, withRelativePaths(importMap, request)]
      reply.header('content-security-policy', contentPolicy(scripts, login?.tokenEndpointSource()))
      reply.type(typeOf('index.html'))
      return ok(withRelativePaths(page, request).replace(ICON, `$&<script>${script}</script>`))
    }),
  )
  // One route serves them all, because each route adds to the time of a start.
  const byPath = new Map(files.map((file) => [file.path, file]))
  const etags = new Map<string, string>()
  const assets = pageRoute('/dashboard/:file', ({ request, reply }) => {
    const path = `/dashboard/${(request.params as { readonly file: string }).file}`
    const text = byPath.get(path)?.text
    if (text === undefined) return fail('not_found', `no such path: ${cutText(path, 200)}`)
    const etag = etags.get(path) ?? `"${createHash('sha256').update(text).digest('base64url')}"`
    etags.set(path, etag)
    reply.header('etag', etag).header('cache-control', 'no-cache')
    if (request.headers['if-none-match'] === etag) return notModified(reply)
    reply.type(typeOf(path))
    return ok(text)
  })
  return [...views, assets]
}
