/** The transport of revision 2024-11-05: one stream has all that the server says, and names the URL for what it is told. */
import { EndpointFault } from '@rollcall/client'
import { MESSAGE_BYTES_MAX } from '../message-size.ts'
import { NotSent } from './channel.ts'
import { eventsIn, fieldOf } from './events.ts'
import { type HttpEndpoint, sendOnce } from './http-channel.ts'
import type { Pipe, PipeListener } from './pipe-channel.ts'
import { ShortLines } from './short-lines.ts'

export const ssePipe = (fetcher: HttpEndpoint, listener: PipeListener): Pipe => {
  const ending = new AbortController()
  const { signal } = ending
  const follow = async (onEndpoint: (url: string) => void): Promise<never> => {
    const response = await sendOnce(fetcher, fetcher.url, { headers: { accept: 'text/event-stream' }, signal })
    const max = fetcher.messageBytesMax ?? MESSAGE_BYTES_MAX
    for await (const part of eventsIn(response.text(), max, new ShortLines(max))) {
      if (part.message !== undefined) listener.onMessage(part.message)
      else if (fieldOf(part, 'event') === 'endpoint') onEndpoint(ownUrl(fieldOf(part, 'data') ?? '', fetcher.url))
    }
    throw new EndpointFault(response.ok ? 'closed its stream' : `answered ${response.status}`)
  }
  const endpoint = new Promise<string | undefined>((resolve) => {
    follow(resolve).catch((error: Error) => {
      listener.onEnd(error)
      resolve(undefined)
    })
  })
  return {
    write: async (body, callerHeaders) => {
      const url = await endpoint
      if (url === undefined) throw new NotSent('has opened no stream')
      const headers = { 'content-type': 'application/json' }
      const response = await sendOnce(fetcher, url, { method: 'POST', headers, body, signal }, { callerHeaders })
      const { ok, status } = response
      response.discard()
      if (!ok) throw new (status < 500 ? NotSent : EndpointFault)(`answered ${status}`)
    },
    close: async () => ending.abort(),
  }
}

/** The arguments of callers go only to the server that the owner has named. */
const ownUrl = (named: string, base: string): string => {
  const url = new URL(named, base)
  if (url.origin !== new URL(base).origin) throw new EndpointFault(`wants its messages at ${url.origin}`)
  return url.href
}
