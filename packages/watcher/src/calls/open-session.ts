/** Opens the session of one caller, with the address or the command of the owner. A caller chooses neither. */
import { asksForLogin, EndpointFault, openMcp } from '@rollcall/client'
import { CALL_LIMITS } from '@rollcall/protocol'
import { Connection } from '../probes/mcp-http.ts'
import { ANSWERS, probe, TIMEOUT_MS } from '../probes/requests.ts'
import type { StdioServer } from '../probes/stdio.ts'
import type { Target } from '../target.ts'
import { type Channel, Session } from './session.ts'

/** Results that may arrive at once in one session, each of the largest size. */
const LARGE_RESULTS_MAX = 8

/** @throws Error with the cause. */
export const openSession = async (
  target: Target,
  checked: StdioServer | undefined,
  signal: AbortSignal,
): Promise<Session> => {
  const channel = await (checked === undefined ? overHttp(target, signal) : overStdio(target, checked, signal))
  return new Session(channel, target.timeoutMs ?? TIMEOUT_MS, target.secrets)
}

const overStdio = async ({ isShared }: Target, checked: StdioServer, signal: AbortSignal): Promise<Channel> => {
  const own = isShared === true ? undefined : checked.twin()
  const started = await own?.read(signal)
  const { client, ended } = (own ?? checked).running ?? {}
  const close = async (): Promise<void> => own?.close()
  if (client && ended && (started?.outcome ?? 'answers') === 'answers') return { client, ended, close }
  await close()
  throw new Error(started?.cause ?? 'it has exited')
}

const overHttp = async (target: Target, signal: AbortSignal): Promise<Channel> => {
  const { address = '', headers, internalHost, timeoutMs } = target
  let opened: Connection | undefined
  const { outcome, cause } = await probe(address, { headers, internalHost, timeoutMs, signal }, async (request) => {
    const opening = await openMcp(request)
    const { dialect, status } = opening
    if (dialect === undefined)
      throw new EndpointFault(
        `${asksForLogin(status) ? 'needs a login' : 'does not answer as an MCP server'} (HTTP ${status})`,
      )
    opened = new Connection(request, opening)
    await opened.open()
    return ANSWERS
  })
  const connection = opened
  if (outcome !== 'answers' || connection === undefined) {
    await connection?.close()
    throw new Error(cause)
  }
  connection.failLostRequests()
  return {
    client: connection.client,
    ended: connection.signal,
    close: () => connection.close(),
    expect: (requests) => {
      connection.bytes = 0
      connection.bytesMax = Math.min(requests, LARGE_RESULTS_MAX) * CALL_LIMITS.resultBytesMax
    },
  }
}
