/** Gives an agent a task, waits for it, and passes the user's answers on. */

import type { CallClient, Task } from '@rollcall/client/calls'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { openTaskAt, setOpenTask } from './open-tasks.ts'
import { type Members, membersOf } from './schema.ts'
import type { Tool } from './tool-arguments.ts'
import { Part, partsOf, withClient } from './tool-call.tsx'

const OUTCOMES: Readonly<Record<string, string>> = {
  completed: 'The task is completed.',
  input_required: 'The agent waits for your answer.',
  auth_required: 'The agent waits for an authorization.',
  failed: 'The task has failed.',
  rejected: 'The agent has rejected the task.',
  canceled: 'The task was canceled.',
}

export const TaskForm = ({ id, tool }: { id: string; tool: Tool }): JSX.Element => {
  const { isRunning, run, result: status } = useAction()
  const [message, setMessage] = useState('')
  const [parts, setParts] = useState<readonly Members[]>([])
  /** The task, until it has ended. */
  const [open, setOpen] = useState<Task>()
  const hold = (task: Task | undefined): void => {
    setOpen(task)
    setOpenTask(id, task?.id)
  }
  const running = useRef<AbortController>(undefined)
  const follow = (step: (client: CallClient, signal: AbortSignal) => Promise<Task>): void => {
    running.current = new AbortController()
    const { signal } = running.current
    const work = async (client: CallClient): Promise<string> => {
      const task = await step(client, signal)
      hold(task)
      let made = ''
      for await (const event of task.events({ signal })) {
        if (event.type === 'chunk' || event.type === 'reset') {
          made = event.type === 'chunk' ? made + event.text : ''
          setParts([{ text: made }])
        } else if (event.type !== 'status') setParts(partsOf(event.result))
        hold(event.type === 'end' ? undefined : task)
      }
      return OUTCOMES[task.state] ?? 'The agent has answered.'
    }
    run(() =>
      withClient(work, signal).catch((error: unknown) => {
        if (Object(error).code === 'task_lost') hold(undefined)
        throw error
      }),
    )
  }
  useEffect(() => {
    const earlier = openTaskAt(id)
    if (earlier !== undefined) follow(async (client) => client.task(id, earlier))
    return () => running.current?.abort()
  }, [])
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    if (open === undefined) setParts([])
    follow(async (client, signal) => {
      // Without a message, it looks whether the agent has got its authorization.
      if (open !== undefined && message !== '') await open.answer(message, { signal })
      const task = open ?? (await client.startTask(id, message, { signal }))
      setMessage('')
      return task
    })
  }
  const cancel = (): void => {
    // Even if the agent can no longer be reached, a reload then gives an empty form.
    setOpenTask(id, undefined)
    // Leaving before the task has an id cancels it. A running loop learns of the cancellation by itself.
    if (open === undefined) running.current?.abort()
    else if (!isRunning) follow((_, signal) => open.cancel({ signal }).then(() => open))
    else void open.cancel().catch(() => running.current?.abort())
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
