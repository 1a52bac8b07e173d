/** Calls a tool of a callable service, and shows its result. A stranger wrote that, so it is only ever text or an image. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { ApiError, request, type ServiceDetail } from './api.ts'
import { isAdmin, LoginForm } from './login.tsx'
import { Section } from './parts.tsx'
import { useUrl } from './router.tsx'
import { currentSession } from './session.ts'
import { draftArguments, membersOf, type Tool } from './tool-arguments.ts'

type Members = Readonly<Record<string, unknown>>

const SHOWN_CHARS_MAX = 200_000
const PARTS_MAX = 200

export const TryTool = ({ service, tools }: { service: ServiceDetail; tools: readonly Tool[] }): JSX.Element | null => {
  const [name, choose] = useState(useUrl().searchParams.get('tool'))
  const offers = service.instances.flatMap(({ callable }) => callable ?? [])
  const offered = tools.filter((tool) => offers.some((offer) => offer.tools?.includes(tool.name) !== false))
  const tool = offered.find((one) => one.name === name) ?? offered[0]
  if (tool === undefined) return null
  const id = `${service.service_id}:${tool.name}`
  return (
    <Section title="Try a tool">
      {isAdmin() || currentSession().caller?.scopes.includes('call') ? (
        <div class="try">
          <select aria-label="Tool" value={tool.name} onChange={({ currentTarget }) => choose(currentTarget.value)}>
            {offered.map((one) => (
              <option key={one.name} value={one.name}>
                {one.name}
              </option>
            ))}
          </select>
          <CallForm key={id} id={id} tool={tool} />
        </div>
      ) : (
        <LoginForm label="Token with the scope call" />
      )}
    </Section>
  )
}

const CallForm = ({ id, tool }: { id: string; tool: Tool }): JSX.Element => {
  const { isRunning, run, result: status } = useAction()
  const [text, setText] = useState(() => JSON.stringify(draftArguments(tool.inputSchema), undefined, 2))
  const [result, setResult] = useState<Members>()
  const running = useRef<AbortController>(undefined)
  const cancel = (): void => running.current?.abort()
  useEffect(() => cancel, [])
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    setResult(undefined)
    run(async () => {
      running.current = new AbortController()
      const answer = await call(id, text, running.current.signal)
      setResult(answer.result)
      const session = answer.new_session === true ? ' This was your first call in a new session.' : ''
      return (answer.result.isError === true ? 'The tool reports an error.' : 'The tool has answered.') + session
    })
  }
  return (
    <form onSubmit={onSubmit}>
      <textarea
        class="mono"
        aria-label="Arguments in JSON"
        spellcheck={false}
        rows={Math.min(16, text.split('\n').length + 1)}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <button type="submit" disabled={isRunning}>
        Call
      </button>{' '}
      {isRunning ? (
        <button type="button" onClick={cancel}>
          Cancel
        </button>
      ) : null}
      {status}
      {result && partsOf(result).map((part, at) => <Part key={at} part={part} />)}
    </form>
  )
}

interface Answer {
  readonly result: Members
  readonly new_session?: boolean
}

/** Keeps the digits of a number that JavaScript would round, in browsers that tell a reviver the source. */
const parseExactly = (text: string): unknown =>
  JSON.parse(text, (_, value, context?: { readonly source?: string }) => {
    const { rawJSON } = JSON as { rawJSON?: (source: string) => unknown }
    return typeof value === 'number' && context?.source && rawJSON ? rawJSON(context.source) : value
  })

const call = async (id: string, text: string, signal: AbortSignal): Promise<Answer> => {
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

const partsOf = ({ content, structuredContent }: Members): readonly Members[] => {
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

const Part = ({ part }: { part: Members }): JSX.Element => {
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
