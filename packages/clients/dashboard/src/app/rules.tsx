/** The rules of a service. Its team and admins disable and enable here. */

import type { Received, RuleListSchema } from '@rollcall/answers'
import type { ComponentChildren, JSX } from 'preact'
import { useAction } from './action.tsx'
import { type Loaded, type ServiceDetail, type Teams, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { CanForm } from './can-form.tsx'
import { allowCommand } from './commands.ts'
import { DisableForm, WHOLE } from './disable-form.tsx'
import { reload } from './live.ts'
import { isAdmin } from './login.tsx'
import { Problem, Section, Snippets, WithCode } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { outcomeText, send, useMayChange } from './rule-changes.ts'
import { coverOf, isOfWholeTeam, type Rule, ruleText, type ServiceRules } from './rule-words.ts'
import type { Tool } from './tool-arguments.ts'
import { clockTime } from './words.ts'

/** Only the services of managed teams have rules, and the node rejects the question for others. */
export const useRules = (service: ServiceDetail | undefined, version: unknown): Loaded<ServiceRules> => {
  const isOffered = service?.calls !== undefined
  const teams = useApi<Teams>(service === undefined || isOffered ? undefined : '/v1/teams').value?.teams
  const isManaged = isOffered || teams?.some(({ developer_id }) => developer_id === service?.developer_id)
  const path = service && isManaged ? `/v1/rules?service=${encodeURIComponent(service.service_id)}` : undefined
  const { value, ...rest } = useApi<Received<typeof RuleListSchema>>(path, version)
  const [rules] = value?.services ?? []
  return { ...rest, ...(rules && { value: rules }) }
}

interface Props {
  readonly service: ServiceDetail
  readonly loaded: Loaded<ServiceRules>
  readonly tools: readonly Tool[]
  readonly nowMs: number
}

export const Rules = ({ service, loaded: { value, error }, tools, nowMs }: Props): JSX.Element | null => {
  const { isRunning, run, result } = useAction()
  const mayChange = useMayChange(service.developer_id)
  if (value === undefined) return error === undefined ? null : <Problem error={error} />
  const { rules, only_allowed: onlyAllowed, only_watchers: onlyWatchers } = value
  // Rules concern only calls through a node.
  if (service.calls === undefined && rules.length === 0 && !onlyAllowed && !onlyWatchers) return null
  const change = (body: object, done: string, ifUnmatched = done): void =>
    run(async () => {
      const outcome = await send('POST', '/v1/rules', body).finally(reload)
      return outcomeText(outcome.unmatched ? ifUnmatched : done, outcome)
    })
  const targetOf = (pattern = WHOLE): string => `${service.service_id}:${pattern}`
  const disable = (pattern: string, reason: string): void =>
    change(
      { action: 'disable', target: targetOf(pattern), reason },
      `Disabled ${pattern === WHOLE ? 'the whole service' : pattern}.`,
      'Nothing is disabled yet.',
    )
  const enable = (rule: Rule): void =>
    change(
      { action: 'enable', target: isOfWholeTeam(rule) ? rule.service : targetOf(rule.tools) },
      `Enabled ${coverOf(rule)}.`,
    )
  // An enable takes back the rules of the team and of an admin together, or neither.
  const mayEnable = (rule: Rule): boolean =>
    isAdmin() ||
    !ofKind('disable').some((one) => one.by === 'admin' && one.service === rule.service && one.tools === rule.tools)
  const ofKind = (kind: Rule['kind']): readonly Rule[] => rules.filter((rule) => rule.kind === kind)
  const line = (rule: Rule): JSX.Element => (
    <Line key={`${rule.service} ${rule.by} ${ruleText(rule)}`} rule={rule} nowMs={nowMs}>
      {rule.kind === 'disable' && mayChange && mayEnable(rule) ? (
        <button type="button" aria-label={`Enable ${coverOf(rule)}`} disabled={isRunning} onClick={() => enable(rule)}>
          Enable
        </button>
      ) : null}
    </Line>
  )
  // A rule holds for a whole agent, because A2A cannot restrict a message to one skill.
  const names = service.instances.some(({ callable }) => callable?.agent) ? [] : tools.map(({ name }) => name)
  return (
    <Section title="Rules">
      {service.calls?.warning === undefined ? null : (
        <p class="problem">
          Warning: <WithCode text={service.calls.warning} />.
        </p>
      )}
      <dl class="rules">
        <Kind name="Allowed" lines={ofKind('allow').map(line)}>
          {onlyAllowed ? 'Nobody, until a rule allows a team.' : 'No rule, so each instance decides who may call it.'}
        </Kind>
        {onlyWatchers ? (
          <Kind name="Only at" lines={ofKind('watcher').map(line)}>
            No watcher, until a rule names one.
          </Kind>
        ) : null}
        <Kind name="Disabled" lines={ofKind('disable').map(line)}>
          Nothing.
        </Kind>
        {ofKind('guard').length > 0 ? <Kind name="Guard" lines={ofKind('guard').map(line)} /> : null}
      </dl>
      <CanForm serviceId={service.service_id} tools={tools.map(({ name }) => name)} version={value} />
      {mayChange ? <DisableForm tools={names} isRunning={isRunning} onDisable={disable} /> : null}
      {result}
      <Snippets snippets={[allowCommand(value.service, service.service_id, NODE_URL)]} />
    </Section>
  )
}

/** `children` stand in for missing lines. */
const Kind = ({ name, lines, children }: { name: string; lines: JSX.Element[]; children?: string }): JSX.Element => (
  <div>
    <dt>{name}</dt>
    {lines.length > 0 ? lines : <dd class="quiet">{children}</dd>}
  </div>
)

const Line = ({ rule, nowMs, children }: { rule: Rule; nowMs: number; children: ComponentChildren }): JSX.Element => (
  <dd>
    <span>
      <Revealed text={ruleText(rule)} /> {rule.unmatched ? <strong>(matches nothing) </strong> : null}
      <small class="num">
        set by {rule.by === 'admin' ? 'an admin' : 'the team'}, {clockTime(rule.at, nowMs)}
      </small>
    </span>
    {children}
  </dd>
)
