/** Gives an agent a task, waits for it, and passes the user's answers on. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { membersOf, type Tool } from './tool-arguments.ts'
import { call, type Members, Part, partsOf } from './tool-call.tsx'

const OUTCOMES: Readonly<Record<string, string>> = {
  completed: 'The task is completed.',
  input_required: 'The agent waits for your answer.',
  auth_required: 'The agent waits for an authorization.',
  failed: 'The task has failed.',
  rejected: 'The agent has rejected the task.',
  canceled: 'The task was canceled.',
}

const taskIn = (result: Members): Members => membersOf(membersOf(result._meta)['rollcall/task'])

export const TaskForm = ({ id, tool }: { id: string; tool: Tool }): JSX.Element => {
  const { isRunning, run, result: status } = useAction()
  const [message, setMessage] = useState('')
  const [parts, setParts] = useState<readonly Members[]>([])
  /** The handle of the task, while that is open. */
  const [open, setOpen] = useState<unknown>()
  const running = useRef<AbortController>(undefined)
  useEffect(() => () => running.current?.abort(), [])
  const follow = (first: Members): void =>
    run(async () => {
      running.current = new AbortController()
      const { signal } = running.current
      for (let values = first; ;) {
        const { result } = await call(id, JSON.stringify(values), signal).catch((error: unknown) => {
          if (Object(error).code === 'task_lost') setOpen(undefined)
          throw error
        })
        const { task, state } = taskIn(result)
        setOpen(state === 'working' || String(state).endsWith('_required') ? task : undefined)
        if (values.message !== undefined) setMessage('')
        // The last part tells a model what to do next.
        setParts(partsOf({ content: [result.content].flat().slice(0, -1) }))
        if (state !== 'working') return OUTCOMES[String(state)] ?? 'The agent has answered.'
        values = { task }
      }
    })
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    if (open === undefined) setParts([])
    follow({ message, task: open })
  }
  const cancel = (): void => {
    const canceling = { task: open, cancel: true }
    // Leaving the first call cancels its task. A later wait learns of the cancellation by itself.
    if (open === undefined) running.current?.abort()
    else if (!isRunning) follow(canceling)
    else void call(id, JSON.stringify(canceling), new AbortController().signal).catch(() => running.current?.abort())
  }
  const [example] = [membersOf(tool).examples].flat()
  return (
    <form onSubmit={onSubmit}>
      {parts.map((part, at) => (
        <Part key={at} part={part} />
      ))}
      <textarea
        aria-label={open === undefined ? 'Message for the agent' : 'Your answer'}
        placeholder={open === undefined && typeof example === 'string' ? example : undefined}
        required={open === undefined}
        rows={3}
        value={message}
        onInput={({ currentTarget }) => setMessage(currentTarget.value)}
      />
      <button type="submit" disabled={isRunning}>
        {open === undefined ? 'Send' : 'Answer'}
      </button>{' '}
      {isRunning || open !== undefined ? (
        <button type="button" onClick={cancel}>
          Cancel
        </button>
      ) : null}
      {status}
    </form>
  )
}
