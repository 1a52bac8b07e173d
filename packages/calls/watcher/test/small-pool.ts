import { fileURLToPath } from 'node:url'
import { CallHealth } from '@rollcall/client/node'
import { mcpMessage, meaningOfTool, toolRequest } from '@rollcall/protocol'
import { ServedInstance, ServerLogins } from '@rollcall/serving'
import { ManualClock } from '@rollcall/testkit'
import { Description } from '../src/probes/description.ts'
import { StdioServer } from '../src/probes/stdio.ts'

export const SMALL_SERVER = [process.execPath, fileURLToPath(new URL('./small-server.mjs', import.meta.url))]

/** The processes of the callers of one server, on a manual clock. */
export const smallPool = async (command = SMALL_SERVER, options = {}, members = {}) => {
  const [clock, localServer] = [new ManualClock(), new StdioServer(command, { callers: 'each', ...options })]
  const [tool] = (await localServer.read()).tools ?? []
  const target = { fields: {}, headers: {}, callable: { allow: ['callers'] }, ...members }
  const calls = new ServedInstance(
    { clock, defaults: { drainMs: 0 } },
    {
      id: `zns:${'a'.repeat(32)}`,
      target: () => target,
      description: () => new Description(),
      observer: () => ({ localServer, forgetServer: () => undefined, onGreeting: () => undefined }),
      logins: new ServerLogins({ target: () => target }),
      callHealth: new CallHealth(clock),
      isOffered: () => true,
      onCall: () => undefined,
      trouble: () => undefined,
      hasPrivateTools: () => false,
      readsSecrets: () => false,
    },
  )
  /** Returns the failure, or the first frame. */
  const serve = async (caller, session, message, signal = new AbortController().signal) => {
    const frames = []
    const envelope = { caller, teams: [], verb: message ? 'POST' : 'GET', headers: {}, session, message }
    return (await calls.serve({ envelope, signal, write: (frame) => void frames.push(frame) })) ?? frames[0]
  }
  /** Returns the id of the process, or the code of the failure. */
  const callAs = async (caller, { window: name = '', isModel } = {}) => {
    const session = { kind: 'window', name, isModel, definition: meaningOfTool(tool) }
    const { code, body } = await serve(caller, session, toolRequest(tool.name, { text: '{}', value: {} }))
    if (code !== undefined) return code
    const { structuredContent, content } = JSON.parse(body)
    return structuredContent?.pid ?? Number(content[0].text)
  }
  /** Sends a request to the own address, or listens there until `signal` aborts. */
  const carry = async (caller, { session: id, method, signal }) => {
    const message =
      method && mcpMessage(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params: { name: tool?.name } }))
    const answer = await serve(caller, { kind: 'client', id }, message, signal)
    return { ...answer, session: answer?.head?.session }
  }
  /** Begins a session at the own address, calls in it, and never ends it. Returns the id of the process. */
  const visitAs = async (caller) => {
    const { session } = await carry(caller, { method: 'initialize' })
    return JSON.parse((await carry(caller, { session, method: 'tools/call' })).body).result.structuredContent.pid
  }
  return { clock, carry, callAs, visitAs, close: () => Promise.all([calls.stop(), localServer.close()]) }
}
