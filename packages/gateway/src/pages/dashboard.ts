/** Serves the dashboard at `/`. Every view has its own path and returns the same page. */

import { createHash } from 'node:crypto'
import { loadDashboard } from '@rollcall/dashboard'
import { ok } from '@rollcall/protocol'
import { notModified, type Route } from '../routing/route.ts'
import { contentPolicy, pageRoute, typeOf } from './asset.ts'

const VIEWS = ['/', '/agents', '/agents/:id', '/nodes', '/feed']

export const dashboardRoutes = (): readonly Route[] => {
  const { page, importMap, files } = loadDashboard()
  const policy = contentPolicy(`'sha256-${createHash('sha256').update(importMap).digest('base64')}'`)
  const views = VIEWS.map((path) =>
    pageRoute(path, ({ reply }) => {
      reply.header('content-security-policy', policy).type(typeOf('index.html'))
      return ok(page)
    }),
  )
  const assets = files.map(({ path, text }) => {
    const etag = `"${createHash('sha256').update(text).digest('base64url')}"`
    return pageRoute(path, ({ request, reply }) => {
      reply.header('etag', etag).header('cache-control', 'no-cache')
      if (request.headers['if-none-match'] === etag) return notModified(reply)
      reply.type(typeOf(path))
      return ok(text)
    })
  })
  return [...views, ...assets]
}
