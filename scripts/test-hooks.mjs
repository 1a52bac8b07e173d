/**
 * Module hook of test-worker.mjs. Gives each test file its own instances of the helpers in `test` folders, so that their counters
 * and fixtures do not depend on the files that ran before. All other modules are loaded once.
 */

import { withResult } from './module-hooks.mjs'

const ROOT = new URL('..', import.meta.url).href

export function resolve(specifier, context, nextResolve) {
  return withResult(nextResolve(specifier, context), (resolved) => ownInstance(resolved, specifier, context))
}

function ownInstance(resolved, specifier, context) {
  const instance = /\?file=\d+$/.exec(context.parentURL ?? '')?.[0]
  if (instance === undefined || !specifier.startsWith('.') || resolved.url.includes('?')) return resolved
  return /(?:^|\/)test\//.test(resolved.url.replace(ROOT, ''))
    ? { ...resolved, url: resolved.url + instance }
    : resolved
}
