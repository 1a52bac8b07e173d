/** Serves the files of the folder `assets`. The pages load no resources from other hosts. */

import { readFileSync } from 'node:fs'
import { extname } from 'node:path'
import { ok, type Result } from '@rollcall/protocol'
import type { FastifyReply } from 'fastify'
import { ASSETS_URL } from '../assets-url.ts'
import type { Route } from '../routing/route.ts'

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
}

/** Allows scripts and styles from this node only. Forbids frames, forms and string-to-script conversions. */
export const contentPolicy = (inlineScript = ''): string =>
  [
    "default-src 'none'",
    `script-src 'self' ${inlineScript}`.trimEnd(),
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ')

const POLICY = contentPolicy()

export const typeOf = (name: string): string => TYPES[extname(name)] ?? 'text/plain; charset=utf-8'

/** Returns a function that sets the headers of an asset and returns its text. Throws if the file is missing. */
export const loadAsset = (name: string): ((reply: FastifyReply) => Result<string>) => {
  const text = readFileSync(new URL(name, ASSETS_URL), 'utf8')
  const type = typeOf(name)
  return (reply) => {
    reply.header('content-security-policy', POLICY).type(type)
    return ok(text)
  }
}

/**
 * Declares a page or one of its files. Edge nodes serve pages themselves: operators enter their token there, which the script
 * of a malicious full node could steal.
 */
export const pageRoute = (path: string, handler: Route['handler']): Route => ({
  id: `page ${path}`,
  endpoint: `GET /${path.slice(1)}`,
  access: 'everyone',
  cost: 'page',
  served: 'local',
  docs: 'unlisted',
  handler,
})

export const assetRoute = (path: string, name: string): Route => {
  const asset = loadAsset(name)
  return pageRoute(path, ({ reply }) => asset(reply))
}
