/**
 * Registers the module hooks of tests. Node 24 can run them in the thread that imports, which saves each test process a thread
 * and two messages for every file. Earlier versions run them in a thread of their own, where the next hook returns a promise.
 */

import module from 'node:module'

/** @param {string} path of a file in this folder that exports `resolve`, and perhaps `load`. */
export async function registerHooksOf(path) {
  if (Number.parseInt(process.versions.node, 10) < 24) module.register(path, import.meta.url)
  else module.registerHooks(await import(path))
}

/**
 * Lets one hook work in both ways.
 * @template T, U
 * @param {T | Promise<T>} result of the next hook.
 * @param {(result: T) => U} use
 */
export const withResult = (result, use) => (result instanceof Promise ? result.then(use) : use(result))
