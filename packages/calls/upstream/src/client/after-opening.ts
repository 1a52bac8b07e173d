/** Goes on where `openMcp` has found out what a URL speaks, so that greeting and work take one session. */
import type { EndpointRequest, McpOpening } from '@rollcall/client'
import { mcpMessageOf } from '@rollcall/protocol'
import { HttpChannel, type HttpEndpoint } from '../channels/http-channel.ts'
import { PipeChannel } from '../channels/pipe-channel.ts'
import { ssePipe } from '../channels/sse-pipe.ts'
import { greetingIn } from './greeting.ts'
import { McpClient } from './mcp-client.ts'

export interface OpenedEndpoint extends EndpointRequest {
  readonly messageBytesMax?: number
  /** Gets the size of each piece of an answer, and may throw to end that. */
  readonly onChars?: (count: number) => void
}

/** The signal of the endpoint ends only the greeting. @throws Error */
export const clientAfter = (opening: McpOpening, opened: OpenedEndpoint): Promise<McpClient> => {
  const { dialect, session, result, stream } = opening
  const { url, fetch: send, signal, messageBytesMax, onChars } = opened
  const sendPlain: HttpEndpoint['sendPlain'] = async (to, init, { onConnect }) => {
    onConnect?.()
    const { status, ok, headers, body } = (!init.body && stream) || (await send(to, init as RequestInit))
    async function* text(): AsyncGenerator<string> {
      for await (const piece of body?.pipeThrough(new TextDecoderStream(), { signal: init.signal ?? signal }) ?? []) {
        onChars?.(piece.length)
        yield piece
      }
    }
    const discard = (): void => void Promise.allSettled([body?.cancel()])
    return { status, ok, fields: Object.fromEntries(headers), text, discard }
  }
  const endpoint = { url, send, sendPlain, messageBytesMax }
  const channel = stream ? new PipeChannel((to) => ssePipe(endpoint, to)) : new HttpChannel(endpoint, session)
  const first = dialect === 'stateless' ? 'discover' : 'initialize'
  return McpClient.open(channel, { first, greeting: greetingIn(mcpMessageOf({ result })), signal })
}
