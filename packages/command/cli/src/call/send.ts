/**
 * Sends one request to an agent, once. `fetch` does not fit: it repeats a request after status 421, and ends a response
 * that is silent for five minutes.
 */

import type { Readable } from 'node:stream'
import { errorOfAnswer, proxyFor, reasonOf } from '@rollcall/client'
import { proxyAgent } from '@rollcall/client/node'
import type { Connection } from '@rollcall/connection'
import { withoutTeamKey } from '@rollcall/protocol'
import { CommandError, EXIT, type Terminal, VERSION } from '@rollcall/terminal'
import type { Dispatcher } from 'undici'
import { offline, type Target } from './target.ts'

export interface Call {
  readonly terminal: Terminal
  readonly connection: Connection
  readonly target: Target
  /** Those of `--header`, for the agent. */
  readonly headers: Readonly<Record<string, string>>
  readonly signal: AbortSignal
}

export interface Sent {
  readonly url: string
  readonly method: string
  readonly headers?: Readonly<Record<string, string>> | undefined
  readonly body?: string | Buffer | Readable | undefined
  readonly signal?: AbortSignal | null | undefined
}

/** HTTP/1.1, because callers may pass headers such as `Connection`, which HTTP/2 forbids. */
const PATIENT = { allowH2: false, headersTimeout: 0, bodyTimeout: 0 }
const ERROR_CHARS_MAX = 64 * 1024

/** Returns the answer of the agent. @throws the error of the relay, or one that says whether the request may have run. */
export const send = async (call: Call, { url, method, body, ...own }: Sent): Promise<Dispatcher.ResponseData> => {
  const { connection, target } = call
  const token = target.isRelayed ? await connection.currentToken(url) : undefined
  const headers = {
    'user-agent': `rollcall/${VERSION}`,
    ...own.headers,
    ...call.headers,
    ...(token && { 'rollcall-authorization': `Bearer ${withoutTeamKey(token)}` }),
  }
  const { Agent, request } = await import('undici')
  const proxy = proxyFor(url)
  const dispatcher: Dispatcher = proxy
    ? ((await proxyAgent(proxy, { proxyTunnel: false, ...PATIENT })) as Dispatcher)
    : new Agent(PATIENT)
  let mayHaveArrived = proxy !== undefined
  dispatcher.on('connect', () => {
    mayHaveArrived = true
  })
  const signal = own.signal ?? call.signal
  const response = await request(url, { dispatcher, method, headers, body: body ?? null, signal, reset: true }).catch(
    (error: unknown) => {
      if (signal.aborted) throw signal.reason
      if (mayHaveArrived) throw interrupted(target, reasonOf(error))
      const message = `${target.name} is unreachable at ${new URL(url).origin}: ${reasonOf(error)}. The call was not sent`
      throw new CommandError({ code: 'unreachable', exit: EXIT.unreachable, message, cause: error })
    },
  )
  if (response.headers['rollcall-error'] === undefined) return response
  throw await relayError(call, response)
}

export const interrupted = ({ name }: Target, reason: string): CommandError =>
  new CommandError({
    code: 'call_interrupted',
    exit: EXIT.unreachable,
    message: `the connection to ${name} broke: ${reason}. The call may have run, and was not repeated`,
  })

const relayError = async ({ target }: Call, { statusCode, body }: Dispatcher.ResponseData): Promise<Error> => {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of body) {
    text += decoder.decode(chunk, { stream: true })
    if (text.length > ERROR_CHARS_MAX) break
  }
  const error = errorOfAnswer({
    status: statusCode,
    body: text,
    registry: new URL(target.url).origin,
    retryAfter: null,
  })
  if (error.code === 'agent_offline')
    return offline(target.name, error.details?.last_heartbeat, `The relay says: ${error.message}`)
  // The message names the rule. The usual remedy, another token, does not help against most of them.
  if (error.code === 'forbidden')
    return new CommandError({
      code: error.code,
      exit: EXIT.rejected,
      message: error.message,
      requestId: error.requestId,
    })
  // The usual remedy of a timeout is to repeat the request.
  return error.code === 'timeout' ? interrupted(target, error.message) : error
}

/** Returns the error for an answer of the agent whose status is not a success. */
export const refused = ({ name }: Target, status: number, more = ''): CommandError => {
  const isRejected = status >= 400 && status < 500
  const hint = status === 401 || status === 403 ? "; pass its own login with --header 'Authorization: …'" : more
  return new CommandError({
    code: 'agent_error',
    exit: status === 404 || status === 410 ? EXIT.notFound : isRejected ? EXIT.rejected : EXIT.failed,
    message: `${name} answered with status ${status}${hint}`,
    details: { status },
  })
}
