/** Calls a tool, and shows its result. A stranger wrote that, so it is only ever text or an image. */
import type { CallClient, ToolError, ToolResult } from '@rollcall/client/calls'
import type { JSX } from 'preact'
import { ApiError } from './api.ts'
import { PREFIX } from './base.ts'
import { type Members, membersOf } from './schema.ts'
import { fetchAsUser } from './session.ts'

const SHOWN_CHARS_MAX = 200_000
const PARTS_MAX = 200

/** Keeps the digits of a number that JavaScript would round. */
const parseExactly = (text: string): unknown =>
  JSON.parse(text, (_, value, { source }) => (typeof value === 'number' && source ? JSON.rawJSON(source) : value))

/** Runs `work` with the client that programs use. @throws ApiError */
export const withClient = async <T,>(work: (client: CallClient) => Promise<T>, signal?: AbortSignal): Promise<T> => {
  const { CallClient, RollcallError } = await import('@rollcall/client/calls')
  try {
    return await work(new CallClient({ registries: [location.origin + PREFIX], fetch: fetchAsUser }))
  } catch (error) {
    if (signal?.aborted) throw new ApiError('canceled', 'Canceled. The call may have run.')
    throw error instanceof RollcallError ? new ApiError(error.code, error.message) : error
  }
}

/** Also returns a result that reports an error. */
export const call = (id: string, text: string, signal: AbortSignal): Promise<ToolResult> => {
  const values = text.trim() || '{}'
  // The text itself is sent, so this only reports where its mistake is.
  JSON.parse(values)
  return withClient(
    (client) => client.call(id, values, { signal }).catch((error: ToolError) => error.result ?? Promise.reject(error)),
    signal,
  )
}

export const partsOf = ({ content, json }: ToolResult): readonly Members[] => {
  const { structuredContent } = membersOf(parseExactly(json))
  const more = content.length > PARTS_MAX ? [{ text: `… and ${content.length - PARTS_MAX} more parts` }] : []
  const structured = { text: `Structured content:\n${JSON.stringify(structuredContent, undefined, 2)}` }
  return [...content.slice(0, PARTS_MAX), ...more, ...(structuredContent === undefined ? [] : [structured])]
}

export const Part = ({ part }: { part: Members }): JSX.Element => {
  const { text, uri, mimeType, data, blob } = { ...part, ...membersOf(part.resource) }
  const bytes = data ?? blob
  // An SVG would be a page once it is opened in a tab.
  if (typeof bytes === 'string' && typeof mimeType === 'string' && /^image\/(?:png|jpeg|gif|webp|avif)$/.test(mimeType))
    return <img src={`data:${mimeType};base64,${bytes}`} alt="Result of the tool" />
  const shown =
    [text, uri].find((one) => typeof one === 'string') ??
    `Not shown: a part of the type ${JSON.stringify(mimeType ?? part.type)}`
  return <pre class="mono">{shown.length > SHOWN_CHARS_MAX ? `${shown.slice(0, SHOWN_CHARS_MAX)}…` : shown}</pre>
}
