/** Lets a test process import TypeScript: `node --import ./scripts/source-loader.mjs`. */

import module from 'node:module'
import { registerHooksOf } from './module-hooks.mjs'

// Node 20 has no such cache.
module.enableCompileCache?.(`${import.meta.dirname}/../node_modules/.cache/rollcall-compiled`)
process.setSourceMapsEnabled(!module.stripTypeScriptTypes)
await registerHooksOf('./source-hooks.mjs')
