/** Calls a tool, and shows its result. A stranger wrote that, so it is only ever text or an image. */
import type { JSX } from 'preact'
import { ApiError, request } from './api.ts'
import { membersOf } from './tool-arguments.ts'

export type Members = Readonly<Record<string, unknown>>

const SHOWN_CHARS_MAX = 200_000
const PARTS_MAX = 200

interface Answer {
  readonly result: Members
  readonly new_session?: boolean
}

/** Keeps the digits of a number that JavaScript would round. */
const parseExactly = (text: string): unknown =>
  JSON.parse(text, (_, value, { source }) => (typeof value === 'number' && source ? JSON.rawJSON(source) : value))

export const call = async (id: string, text: string, signal: AbortSignal): Promise<Answer> => {
  const values = text.trim() || '{}'
  // The text itself is sent, so this only reports a mistake in it.
  JSON.parse(values)
  const body = `{"id":${JSON.stringify(id)},"arguments":${values}}`
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body, signal }
  try {
    return await request<Answer>('/v1/calls', init, parseExactly)
  } catch (error) {
    if (!(error instanceof ApiError) || (error.code !== 'unreachable' && error.code !== 'failed')) throw error
    throw new ApiError(error.code, `${signal.aborted ? 'Canceled.' : error.message} The call may have run.`)
  }
}

export const partsOf = ({ content, structuredContent }: Members): readonly Members[] => {
  const parts = Array.isArray(content) ? content.map(membersOf) : []
  const more = parts.length > PARTS_MAX ? [{ text: `… and ${parts.length - PARTS_MAX} more parts` }] : []
  // Servers repeat structured content as a text.
  const isTold = structuredContent === undefined || parts.some(({ type }) => type === 'text')
  return [
    ...parts.slice(0, PARTS_MAX),
    ...more,
    ...(isTold ? [] : [{ text: JSON.stringify(structuredContent, undefined, 2) }]),
  ]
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
