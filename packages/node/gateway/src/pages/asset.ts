/** Serves the files of the folder `assets`. The pages load no resources from other hosts. */

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { extname } from 'node:path'
import { ok, type Result } from '@rollcall/protocol'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { ASSETS_URL } from '../assets-url.ts'
import type { Route } from '../route.ts'

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
}

/**
 * Allows scripts and styles from this node only, and requests also to `otherSource`. Forbids frames, forms and
 * string-to-script conversions.
 */
export const contentPolicy = (inlineScripts: readonly string[] = [], otherSource?: string): string =>
  [
    "default-src 'none'",
    ["script-src 'self'", ...inlineScripts.map(hashOf)].join(' '),
    "style-src 'self'",
    "img-src 'self' data:",
    otherSource === undefined ? "connect-src 'self'" : `connect-src 'self' ${otherSource}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ')

const hashOf = (script: string): string => `'sha256-${createHash('sha256').update(script).digest('base64')}'`

const POLICY = contentPolicy()

/**
 * Makes the paths in a page relative to the requested one. A proxy can serve the node under a prefix, of which the node
 * does not learn.
 */
export const withRelativePaths = (html: string, { declared, url }: FastifyRequest): string => {
  const segments = declared?.endpoint.match(/\/[^/]/g)?.length ?? 0
  const levels = url.split('?')[0]?.endsWith('/') ? segments : segments - 1
  return html.replace(/(?<=")\/(?=[a-z])/g, levels > 0 ? '../'.repeat(levels) : './')
}

export const typeOf = (name: string): string => TYPES[extname(name)] ?? 'text/plain; charset=utf-8'

/** Returns a function that sets the headers of an asset and returns its text. Throws if the file is missing. */
export const loadAsset = (name: string): ((reply: FastifyReply) => Result<string>) => {
  const text = readFileSync(new URL(name, ASSETS_URL), 'utf8')
  const type = typeOf(name)
  return (reply) => {
    reply.header('content-security-policy', POLICY).type(type)
    return ok(name.endsWith('.html') ? withRelativePaths(text, reply.request) : text)
  }
}

/**
 * Declares a page or one of its files. Edge nodes serve pages themselves: operators enter their token there, which the script
 * of a malicious full node could steal.
 */
export const pageRoute = (path: string, handler: Route['handler']): Route => ({
  id: `page ${path}`,
  endpoint: `GET /${path.slice(1)}`,
  access: 'public',
  cost: 'page',
  served: 'local',
  docs: 'unlisted',
  handler,
})

export const assetRoute = (path: string, name: string): Route => {
  const asset = loadAsset(name)
  return pageRoute(path, ({ reply }) => asset(reply))
}
