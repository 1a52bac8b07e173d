#!/usr/bin/env node
/** The command in the folder of test-program.ts. Starts a node from compiled code, and everything else as installed. */

const FILL_TICKS = 6
const TICK_MS = 500

const { existsSync, readFileSync, renameSync, writeFileSync } = process.getBuiltinModule('node:fs')
const cache = `${import.meta.dirname}/../dist/script.cache`
const args = process.argv.slice(2)
// Options of V8 make the cache invalid, and preloaded modules expect the usual loader.
const isPlain = process.execArgv.length === 0 && !process.env.NODE_OPTIONS
if (isPlain && args[0] === 'node' && args[1] === 'start') await startNode()
else {
  // Node 20 has no such cache.
  process.getBuiltinModule('node:module').enableCompileCache?.(`${import.meta.dirname}/../compiled`)
  await import('./installed.js')
}

async function startNode() {
  process.on('SIGUSR1', () => undefined)
  await import('./optimize-late.mjs')
  const url = new URL('../dist/script.js', import.meta.url)
  const { Script } = process.getBuiltinModule('node:vm')
  const cachedData = existsSync(cache) ? readFileSync(cache) : undefined
  const script = new Script(readFileSync(url, 'latin1'), { filename: url.href, cachedData })
  // Nothing else would show it, except that the tests take minutes longer.
  if (script.cachedDataRejected) throw new Error(`V8 refuses the compiled code in ${cache}`)
  if (cachedData === undefined) fillLater(script)
  const host = {
    require: process.getBuiltinModule('node:module').createRequire(url),
    meta: { url: url.href, dirname: `${import.meta.dirname}/../dist` },
  }
  script.runInThisContext()(host)
  process.exitCode = await host.main(args)
}

/** The first node that has run for some seconds fills the cache, which then has the functions that nodes need. */
function fillLater(script) {
  // A node tunes its garbage collector, and V8 accepts a cache only under the flags with which it was written. So the
  // nodes that start before there is one run with V8's default pace.
  process.getBuiltinModule('node:v8').setFlagsFromString = () => undefined
  let ticks = 0
  const fill = () => {
    if (existsSync(cache)) return
    if (++ticks < FILL_TICKS) return void setTimeout(fill, TICK_MS).unref()
    try {
      writeFileSync(`${cache}.${process.pid}`, script.createCachedData())
      renameSync(`${cache}.${process.pid}`, cache)
    } catch (error) {
      // A test may limit what its node can write. A later node then fills the cache.
      if (error.syscall === undefined) throw error
    }
  }
  fill()
}
