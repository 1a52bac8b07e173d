/** Lets a test process import TypeScript: `node --import ./scripts/source-loader.mjs`. */

import { register } from 'node:module'

process.setSourceMapsEnabled(true)
register('./source-hooks.mjs', import.meta.url)
