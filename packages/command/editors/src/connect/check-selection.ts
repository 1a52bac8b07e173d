/** Asks a node for the tools of a selection as the editor will, because most editors hide why a list has failed. */

import type { Connection } from '@rollcall/connection'
import { mcpUrlOf } from '@rollcall/known-editors'
import {
  ERRORS,
  type ErrorCode,
  errorIn,
  type Failure,
  fail,
  HANDSHAKE_VERSION,
  type JsonObject,
  mcpMessageOf,
  objectAt,
  ok,
  type Result,
} from '@rollcall/protocol'
import { CommandError, type Terminal } from '@rollcall/terminal'
import { credentialOf } from '../bridge/credential.ts'
import { Nodes } from '../bridge/nodes.ts'
import { Session } from '../bridge/session.ts'

const ANSWER_MS = 30_000
const GREETING = {
  protocolVersion: HANDSHAKE_VERSION,
  capabilities: {},
  clientInfo: { name: 'rollcall connect', version: '1' },
}

/**
 * Returns the names of the tools, or undefined after a warning that it could not ask.
 * @throws CommandError if the editor would get no list.
 */
export const checkSelection = async (
  terminal: Terminal,
  connection: Connection,
  selection: string,
): Promise<readonly string[] | undefined> => {
  const { registries } = connection
  const credential = { ...credentialOf(connection, registries), explain: (refusal: Failure) => refusal }
  const urls = registries.urls.map((node) => mcpUrlOf(node, selection))
  const unchecked = (cause: string): undefined => void terminal.warn(`the selection is not checked, because ${cause}`)
  // The editor may have a login or a token of its own.
  if (!connection.hasTokenOrLogin && !urls.some((url) => connection.nodeToken(url)))
    return unchecked('this command has no token')
  const session = new Session(new Nodes(urls, credential), async () => undefined, false)
  const greeting = await ask(session, 'initialize', GREETING)
  const list = greeting.ok ? await ask(session, 'tools/list', {}) : greeting
  if (!list.ok && list.code === 'node_not_ready') return unchecked(list.message)
  if (!list.ok) throw refusal(list)
  const names = [list.value.tools].flat().map((tool) => String(objectAt(tool).name))
  // The instructions of a selection only name the items that match nothing.
  const unmatched = greeting.ok && greeting.value.instructions
  if (typeof unmatched === 'string') terminal.warn(unmatched.replace(/^These/, 'these'))
  return names
}

const refusal = ({ code, message }: Failure): CommandError =>
  new CommandError({ code, message, exit: ERRORS[code].exit })

const ask = async (session: Session, method: string, params: JsonObject): Promise<Result<JsonObject>> => {
  const request = { jsonrpc: '2.0', id: 1, method, params }
  const response = await session.ask(mcpMessageOf(request, JSON.stringify(request)), {}, AbortSignal.timeout(ANSWER_MS))
  if (!response.ok) return response
  const error = errorIn(response.value)
  if (error === undefined) return ok(objectAt(response.value.value, 'result'))
  const [, code = '', message = error.message] = /^(\w+): (.*)$/s.exec(error.message) ?? []
  return fail(Object.hasOwn(ERRORS, code) ? (code as ErrorCode) : 'validation_failed', message)
}
