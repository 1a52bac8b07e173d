import { subscribe } from 'node:diagnostics_channel'
import { setFlagsFromString } from 'node:v8'

/**
 * Keeps V8 from optimizing the HTTP parser of `fetch`, which is WebAssembly. It would begin after a few requests and take a sixth of
 * the CPU time of a short command, which ends before it gains anything.
 */
export const leaveParserUnoptimized = (): void =>
  // Set no earlier, because V8 rejects all cached code once an option has changed.
  subscribe('undici:client:beforeConnect', () => setFlagsFromString('--wasm-tiering-budget=2000000000'))
