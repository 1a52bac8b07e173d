/** Responds to unmatched requests: 405 with `Allow` if the path supports other methods, else 404. */
import { cutText, fail, withoutTokens } from '@rollcall/protocol'
import type { FastifyInstance, RouteOptions } from 'fastify'
import { sendFailure } from '../answers/errors.ts'

export const handleUnknownRoutes = (app: FastifyInstance): void => {
  /** The methods of each path, by its pattern. */
  const served = new Map<string, { readonly pattern: RegExp; readonly methods: Set<string> }>()
  app.addHook('onRoute', (route: RouteOptions) => {
    const source = `^${route.url.replace(/:[^/]+/g, '[^/]+')}$`
    const known = served.get(source) ?? { pattern: new RegExp(source), methods: new Set() }
    for (const method of [route.method].flat()) known.methods.add(method)
    served.set(source, known)
  })
  app.setNotFoundHandler((request, reply) => {
    const path = (request.url.split('?')[0] ?? '').replace(/\/{2,}/g, '/').replace(/(?<=.)\/$/, '')
    const methods = [...served.values()].find((entry) => entry.pattern.test(path))?.methods
    if (methods === undefined)
      return sendFailure(reply, fail('not_found', `no such path: ${cutText(withoutTokens(path), 200)}`))
    const allow = [...methods].join(', ')
    reply.header('allow', allow)
    return sendFailure(reply, fail('method_not_allowed', `method ${request.method} not allowed; allowed: ${allow}`))
  })
}
