/**
 * Runs the test files that the parent process names, until it names none. Each file becomes a suite, so that its top-level
 * hooks apply to its own tests only.
 */

import { registerHooks } from 'node:module'
import { describe } from 'node:test'
import { pathToFileURL } from 'node:url'

const ROOT = new URL('..', import.meta.url).href
/** These replace the timers and the network of the whole process, which libraries go on using from one file to the next. */
const LOADED_ONCE = /\/memory\/support\/(?:time|network)\.ts$/

/**
 * Gives each test file its own instances of the helpers in `test` folders, so that their counters and fixtures do not depend on
 * the files that ran before. All other modules are loaded once.
 */
registerHooks({
  resolve(specifier, context, nextResolve) {
    const resolved = nextResolve(specifier, context)
    const instance = /\?file=\d+$/.exec(context.parentURL ?? '')?.[0]
    if (instance === undefined || !specifier.startsWith('.') || resolved.url.includes('?')) return resolved
    if (LOADED_ONCE.test(resolved.url)) return resolved
    return /(?:^|\/)test\//.test(resolved.url.replace(ROOT, ''))
      ? { ...resolved, url: resolved.url + instance }
      : resolved
  },
})

let files = 0
const exit = () => process.exit(1)

function runFile({ path }) {
  // Without listeners the process ends by itself, unless a test left something open.
  if (path === undefined) process.off('message', runFile).off('disconnect', exit)
  else describe(path, () => import(`${pathToFileURL(path)}?file=${++files}`))
}

process.on('message', runFile).on('disconnect', exit)
