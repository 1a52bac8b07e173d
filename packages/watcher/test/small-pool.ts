import { fileURLToPath } from 'node:url'
import { mcpMessage, meaningOfTool } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { EntryCalls } from '../src/calls/entry-calls.ts'
import { Description } from '../src/loop/description.ts'
import { StdioServer } from '../src/probes/stdio.ts'

export const SMALL_SERVER = [process.execPath, fileURLToPath(new URL('./small-server.mjs', import.meta.url))]

/** The processes of the callers of one server, on a manual clock. */
export const smallPool = async (command = SMALL_SERVER, options = {}, members = {}) => {
  const [clock, localServer] = [new ManualClock(), new StdioServer(command, { callers: 'each', ...options })]
  const [tool] = (await localServer.read()).tools ?? []
  const target = { fields: {}, headers: {}, callable: { allow: ['callers'] }, ...members }
  const calls = new EntryCalls(
    { clock, defaults: { drainMs: 0 } },
    {
      target: () => target,
      description: () => new Description(),
      observer: () => ({ localServer }),
      trouble: () => undefined,
      hasPrivateTools: () => false,
    },
  )
  /** Returns the id of the process, or the code of the failure. */
  const callAs = async (caller, more = {}) => {
    const request = { caller, teams: [], tool: tool.name, definition: meaningOfTool(tool), arguments: '{}', ...more }
    const result = await calls.call({ request, signal: new AbortController().signal })
    if (!result.ok) return result.code
    const { structuredContent, content } = result.value.value
    return structuredContent?.pid ?? Number(content[0].text)
  }
  /** Begins a session at the own address, calls in it, and never ends it. Returns the id of the process. */
  const visitAs = async (caller) => {
    const send = async (session, method) => {
      const pieces = []
      const message = mcpMessage(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params: { name: tool.name } }))
      const request = { caller, teams: [], verb: 'POST', headers: {}, session, message }
      await calls.carry({ request, signal: new AbortController().signal, write: (piece) => void pieces.push(piece) })
      return pieces[0]
    }
    const { head } = await send(undefined, 'initialize')
    return JSON.parse((await send(head.session, 'tools/call')).text).result.structuredContent.pid
  }
  return { clock, calls, callAs, visitAs, close: () => Promise.all([calls.stop(), localServer.close()]) }
}
