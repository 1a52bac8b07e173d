/** Asks whether a team may call a tool of one service. The node explains it in the words of `rollcall can`. */
import type { CanSchema, Received } from '@rollcall/answers'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { type Teams, useApi } from './api.ts'
import { Problem, WithCode } from './parts.tsx'
import { Revealed } from './revealed.tsx'

interface Props {
  readonly serviceId: string
  readonly tools: readonly string[]
  /** Changes with the rules, so that the answer follows them. */
  readonly version: unknown
}

export const CanForm = ({ serviceId, tools, version }: Props): JSX.Element => {
  const [caller, setCaller] = useState('')
  const [tool, setTool] = useState('')
  const teams = useApi<Teams>('/v1/teams').value?.teams ?? []
  const query = new URLSearchParams({ caller, target: tool === '' ? serviceId : `${serviceId}:${tool}` })
  const { value, error } = useApi<Received<typeof CanSchema>>(caller === '' ? undefined : `/v1/can?${query}`, version)
  return (
    <div class="can">
      <div class="filters">
        <label>
          Can{' '}
          <select
            aria-label="Team that calls"
            value={caller}
            onChange={(event) => setCaller(event.currentTarget.value)}
          >
            <option value="">a team…</option>
            {teams.map(({ name }) => (
              <option key={name} value={name}>
                {name}
              </option>
            ))}
            <option value="callers">a token without a team</option>
          </select>
        </label>
        <label>
          call{' '}
          <select aria-label="Tool to call" value={tool} onChange={(event) => setTool(event.currentTarget.value)}>
            <option value="">this service at all</option>
            {tools.map((name) => (
              <option key={name} value={name}>
                {name}
              </option>
            ))}
          </select>
        </label>
      </div>
      <div aria-live="polite">
        {error === undefined ? null : <Problem error={error} />}
        {caller === '' || value === undefined ? null : <Answer answer={value} />}
      </div>
    </div>
  )
}

const Answer = ({ answer }: { readonly answer: Received<typeof CanSchema> }): JSX.Element => (
  <p>
    <strong>{answer.allowed ? 'Yes' : 'No'}</strong>, because <Revealed text={answer.reason} />.{' '}
    {answer.guards.map((guard) => (
      <Revealed key={guard} text={`The guard ${guard} still decides each call. `} />
    ))}
    {answer.obstacle === undefined ? null : <WithCode text={`A call would fail now: ${answer.obstacle}.`} />}
    {answer.remedy === undefined ? null : <WithCode text={answer.remedy} />}
  </p>
)
