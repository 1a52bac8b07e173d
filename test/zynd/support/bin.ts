/** The command as it is built. */
export const ROLLCALL_BIN = new URL('../../../packages/command/cli/bin/rollcall.js', import.meta.url)
