/** Takes the arguments of a tool, and calls it. */
import type { JSX } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { ArgumentList } from './argument-list.tsx'
import { useQuestion } from './question.tsx'
import { Revealed } from './revealed.tsx'
import type { Members } from './schema.ts'
import { argumentsOf, type Tool } from './tool-arguments.ts'
import { call, Part, partsOf } from './tool-call.tsx'
import { draftArguments } from './tool-draft.ts'
import { riskOf } from './tool-risk.ts'

const WARNINGS = {
  destructive: 'Its server marks this tool as destructive. A call can delete or overwrite data.',
  unstated: 'Its server does not say what this tool changes, so it may be destructive.',
} as const

/** Asks before each call of a destructive tool, and before the first one of a tool that may be. */
export const CallForm = ({ id, tool }: { id: string; tool: Tool }): JSX.Element => {
  const { isRunning, run, result: status } = useAction()
  const { ask, dialog } = useQuestion()
  const [text, setText] = useState(() => JSON.stringify(draftArguments(tool.inputSchema), undefined, 2))
  const fields = useMemo(() => argumentsOf(tool), [tool.inputSchema])
  const [parts, setParts] = useState<readonly Members[]>([])
  const running = useRef<AbortController>(undefined)
  const cancel = (): void => running.current?.abort()
  useEffect(() => cancel, [])
  const risk = riskOf(tool)
  const send = (): void => {
    setParts([])
    run(async () => {
      running.current = new AbortController()
      const answer = await call(id, text, running.current.signal)
      setParts(partsOf(answer))
      const session = answer.notes.new_session === true ? ' This was your first call in a new session.' : ''
      return (answer.isError ? 'The tool reports an error.' : 'The tool has answered.') + session
    })
  }
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    const title = (
      <>
        Call <Revealed text={tool.name} />?
      </>
    )
    const wasCalled = running.current !== undefined
    if (risk === 'harmless' || (risk === 'unstated' && wasCalled)) send()
    else ask({ title, text: WARNINGS[risk], yes: 'Call it', onYes: send })
  }
  return (
    <form onSubmit={onSubmit}>
      {risk === 'harmless' ? null : <p class={`risk ${risk}`}>{WARNINGS[risk]}</p>}
      {fields.length === 0 ? null : (
        <details class="fields" open>
          <summary>Fields</summary>
          <ArgumentList all={fields} />
        </details>
      )}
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
      {parts.map((part, at) => (
        <Part key={at} part={part} />
      ))}
      {dialog}
    </form>
  )
}
