import { fileURLToPath } from 'node:url'
import { meaningOfTool } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { SessionPool } from '../src/calls/session-pool.ts'
import { StdioServer } from '../src/probes/stdio.ts'

export const SMALL_SERVER = [process.execPath, fileURLToPath(new URL('./small-server.mjs', import.meta.url))]

/** The processes of the callers of one server, on a manual clock. */
export const smallPool = async () => {
  const [clock, checked] = [new ManualClock(), new StdioServer(SMALL_SERVER, {})]
  const [tool] = (await checked.read()).tools
  const pool = new SessionPool({ fields: {}, headers: {} }, { clock, defaults: {} }, checked)
  /** Returns the id of the process, or the code of the failure. */
  const callAs = async (caller) => {
    const request = { caller, tool: tool.name, definition: meaningOfTool(tool), arguments: {} }
    const result = await pool.call({ request, signal: new AbortController().signal })
    return result.ok ? result.value.structuredContent.pid : result.code
  }
  return { clock, callAs, close: () => Promise.all([pool.close(), checked.close()]) }
}
