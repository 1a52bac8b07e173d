/** Lets a caller choose a tool of a callable service, and shows its form or why it cannot be called. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { type ServiceDetail, useApi } from './api.ts'
import { CallForm } from './call-form.tsx'
import { LoginForm, mayCall } from './login.tsx'
import { openTaskAt } from './open-tasks.ts'
import { Problem, Section } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { useUrl } from './router.tsx'
import type { Tool } from './tool-arguments.ts'
import { firstOf, riskOf } from './tool-risk.ts'
import { TaskForm } from './try-agent.tsx'

/** The answer of `GET /v1/tools/definition`. */
interface Definition {
  readonly tool: Tool
  readonly callable: boolean
  readonly reason?: string
}

interface Props {
  readonly service: ServiceDetail
  readonly tools: readonly Tool[]
  /** Changes when a tool, or the right to call it, may have changed. */
  readonly version: unknown
}

export const TryTool = ({ service, tools, version }: Props): JSX.Element | null => {
  const linked = useUrl().searchParams.get('tool')
  const idOf = ({ name }: Tool): string => `${service.service_id}:${name}`
  const [chosen, choose] = useState<string>()
  const offers = service.instances.flatMap(({ callable }) => callable ?? [])
  const offered = tools.filter((tool) => offers.some((offer) => offer.tools?.includes(tool.name) !== false))
  if (offered.length === 0) return null
  // Skills have no annotations, and an agent does nothing until it gets a message.
  const isAgent = offers.some(({ agent }) => agent)
  const first = offered.find(({ name }) => name === linked) ?? (isAgent ? offered[0] : firstOf(offered, 'harmless'))
  const preselected = first !== undefined && riskOf(first) !== 'destructive' ? first : undefined
  const withTask = chosen === undefined ? offered.find((one) => openTaskAt(idOf(one))) : undefined
  // It stays chosen after its task has ended.
  if (withTask !== undefined) choose(withTask.name)
  const tool = chosen === undefined ? (withTask ?? preselected) : offered.find(({ name }) => name === chosen)
  const id = tool && idOf(tool)
  return (
    <Section title="Try a tool">
      {mayCall() ? (
        <div class="try">
          <select aria-label="Tool" value={tool?.name ?? ''} onChange={(event) => choose(event.currentTarget.value)}>
            {tool === undefined ? <option value="">Choose a tool</option> : null}
            {offered.map((one) => (
              <option key={one.name} value={one.name}>
                {riskOf(one) === 'destructive' ? `${one.name} (destructive)` : one.name}
              </option>
            ))}
          </select>
          {id === undefined ? null : <Attempt key={id} id={id} isAgent={isAgent} version={version} />}
        </div>
      ) : (
        <>
          <p class="quiet">Calls need a token or a login with the scope call.</p>
          <LoginForm label="Token with the scope call" />
        </>
      )}
    </Section>
  )
}

/** The start of a refusal, which repeats the name of the tool. */
const REFUSAL = /^.*? cannot be called through a node: /s

const Attempt = ({ id, isAgent, version }: { id: string; isAgent: boolean; version: unknown }): JSX.Element | null => {
  const { value, error } = useApi<Definition>(`/v1/tools/definition?${new URLSearchParams({ id })}`, version)
  if (value === undefined) return error === undefined ? null : <Problem error={error} />
  const { tool, callable, reason = 'the node gives no reason' } = value
  // The style hides the inputs of a refused form. Removing it would cancel a call that runs, and lose what was typed.
  return (
    <div class={callable ? undefined : 'refused'}>
      {callable ? null : (
        <p class="problem">
          You cannot call this tool now: <Revealed text={reason.replace(REFUSAL, '')} />.
        </p>
      )}
      {isAgent ? <TaskForm id={id} tool={tool} /> : <CallForm id={id} tool={tool} />}
    </div>
  )
}
