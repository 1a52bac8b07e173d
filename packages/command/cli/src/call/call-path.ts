/** Sends a plain request to an agent, and prints the answer as it arrives. */
import { reasonOf } from '@rollcall/client'
import { terminalText } from '@rollcall/terminal'
import type { Data } from './data.ts'
import { type Call, interrupted, refused, send } from './send.ts'

export const callPath = async (call: Call, url: string, method: string, data: Data | undefined): Promise<void> => {
  const { terminal, target, signal } = call
  const { statusCode, headers, body } = await send(call, { url, method, ...data })
  // A program gets the bytes as they are. On a terminal, they must not be able to control it.
  const decoder = terminal.isTerminal ? new TextDecoder() : undefined
  let isLineOpen = false
  try {
    for await (const chunk of body) {
      const text = decoder?.decode(chunk, { stream: true })
      isLineOpen = text?.endsWith('\n') === false
      await terminal.write(text === undefined ? chunk : forTerminal(text))
      if (terminal.outputFailure.aborted) break
    }
  } catch (error) {
    throw signal.aborted ? signal.reason : interrupted(target, `the answer is incomplete (${reasonOf(error)})`)
  } finally {
    if (isLineOpen) terminal.line('')
  }
  if (statusCode < 300) return
  const isRedirect = statusCode < 400 && headers.location !== undefined
  throw refused(target, statusCode, isRedirect ? `, a redirect to ${headers.location} that was not followed` : '')
}

export const forTerminal = (text: string): string =>
  text
    .replace(/\r(?=\n|$)/g, '')
    .split('\t')
    .map(terminalText)
    .join('\t')
