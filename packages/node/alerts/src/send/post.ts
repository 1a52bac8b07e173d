import { OutboundError, readUpTo, send } from '@rollcall/outbound'
import { cutText, maskControls } from '@rollcall/protocol'
import type { Post } from '../init.ts'

/** A longer answer is a page, and no reason. */
const REASON_BYTES_MAX = 1_024
const REASON_CHARS_MAX = 80

/** A user and password in the URL become basic authentication. */
export const post: Post = async ({ url, headers, body, signal }) => {
  try {
    const answer = await send({
      url,
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/json' },
      body,
      signal,
    })
    const { status, via } = answer
    const isTold = status >= 400 && !answer.headers['content-type']?.includes('html')
    // The status counts even if the body breaks off.
    const told = isTold ? await readUpTo(answer.body, REASON_BYTES_MAX).catch(() => '') : ''
    answer.body.destroy()
    return { status, retryAfter: answer.headers['retry-after'], detail: reasonIn(String(told ?? ''), url) + via }
  } catch (error) {
    if (!(error instanceof OutboundError)) throw error
    // The message of an error can contain parts of the URL.
    return { error: `the request failed: ${error.code}${error.via}` }
  }
}

/** Readers of the registry see the reason, and a receiver may repeat the secret parts of its URL. */
const reasonIn = (text: string, url: string): string => {
  const { username, password, pathname, search } = new URL(url)
  const secrets = [username, password, pathname, search].join(' ').match(/[\w-]{4,}/g) ?? []
  const line = maskControls(text.replace(/\s+/g, ' ').trim())
  return line === '' || secrets.some((secret) => line.includes(secret)) ? '' : `: ${cutText(line, REASON_CHARS_MAX)}`
}
