/**
 * Runs the test files that the parent process names, until it names none. Each file becomes a suite, so that its top-level
 * hooks apply to its own tests only.
 */

import asyncHooks from 'node:async_hooks'
import { pathToFileURL } from 'node:url'
import { registerHooksOf } from './module-hooks.mjs'

await registerHooksOf('./test-hooks.mjs')

/**
 * `node:test` follows every promise, to know which test throws an uncaught error. That takes a third of the time of a
 * simulated cluster, and has no option. Without it, such an error fails the process in place of the test.
 */
let tracking
const { createHook } = asyncHooks
asyncHooks.createHook = (callbacks) => {
  const hook = createHook(callbacks)
  tracking ??= hook
  return hook
}
const { describe } = await import('node:test')
asyncHooks.createHook = createHook

let files = 0
const exit = () => process.exit(1)

async function load(path, isUntracked) {
  await import(`${pathToFileURL(path)}?file=${++files}`)
  // Until here, the tracking assigns the tests of the file to its suite.
  if (isUntracked) tracking?.disable()
}

function runFile({ path, isUntracked }) {
  tracking?.enable()
  // Without listeners the process ends by itself, unless a test left something open.
  if (path === undefined) process.off('message', runFile).off('disconnect', exit)
  else describe(path, () => load(path, isUntracked))
}

process.on('message', runFile).on('disconnect', exit)
