/**
 * Runs the test files that the parent process names, until it names none. Each file becomes a suite, so that its top-level
 * hooks apply to its own tests only.
 */

import { register } from 'node:module'
import { describe } from 'node:test'
import { pathToFileURL } from 'node:url'

register('./test-hooks.mjs', import.meta.url)

let files = 0
const exit = () => process.exit(1)

function runFile({ path }) {
  // Without listeners the process ends by itself, unless a test left something open.
  if (path === undefined) process.off('message', runFile).off('disconnect', exit)
  else describe(path, () => import(`${pathToFileURL(path)}?file=${++files}`))
}

process.on('message', runFile).on('disconnect', exit)
