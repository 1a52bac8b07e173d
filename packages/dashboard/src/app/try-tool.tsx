/** Calls a tool of a callable service, or gives its agent a task. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import type { ServiceDetail } from './api.ts'
import { isAdmin, LoginForm } from './login.tsx'
import { Section } from './parts.tsx'
import { useUrl } from './router.tsx'
import { currentSession } from './session.ts'
import { draftArguments, type Tool } from './tool-arguments.ts'
import { call, type Members, Part, partsOf } from './tool-call.tsx'
import { TaskForm } from './try-agent.tsx'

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
          {offers.some(({ agent }) => agent) ? (
            <TaskForm key={id} id={id} tool={tool} />
          ) : (
            <CallForm key={id} id={id} tool={tool} />
          )}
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
