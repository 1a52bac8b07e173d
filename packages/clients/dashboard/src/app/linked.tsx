/** Linked registries: the switch and the report of a search, and the page of a foreign agent. */
import { type Entity, type SearchAnswer, useApi } from './api.ts'
import { type Card, cardStatus } from './card.ts'
import { LongText } from './long-text.tsx'
import { FactList, Problem, Section, Snippets, useNow, useTitle } from './parts.tsx'
import { Link } from './router.tsx'
import { stateVerb, toneOf } from './service-words.ts'
import { Tools } from './tools.tsx'
import { agentName, ago, clockTime, plural } from './words.ts'

/** Links send no events. Loading again after each event of this registry would flood them. */
export const linkVersion = (nowMs: number): number => Math.floor(nowMs / 10_000)

interface SwitchProps {
  readonly isOn: boolean
  readonly pathOf: (isOn: boolean) => string
  readonly report: SearchAnswer['links']
}

export const LinksSwitch = ({ isOn, pathOf, report }: SwitchProps) => {
  const { value } = useApi<{ readonly links: readonly unknown[] }>('/v1/links')
  if (!isOn && (value?.links.length ?? 0) === 0) return null
  return (
    <Section title="Registries">
      <div class="chips">
        {[false, true].map((on) => (
          <Link key={on} class="chip" href={pathOf(on)} aria-current={on === isOn ? 'true' : undefined}>
            {on ? 'Also linked' : 'Only this'}
          </Link>
        ))}
      </div>
      {report === undefined ? null : (
        <p class="quiet">
          Asked {report.asked.join(', ') || 'no link'}.{' '}
          {report.skipped.length === 0 ? null : `Skipped ${plural(report.skipped.length, 'link')} without a match.`}
        </p>
      )}
    </Section>
  )
}

export const Incomplete = ({ report }: { report: SearchAnswer['links'] }) => {
  const causes = [
    ...(report?.late ?? []).map((name) => `${name} did not answer in time.`),
    ...(report?.failed ?? []).map(({ name, reason }) => `${name} failed: ${reason}.`),
  ]
  return causes.length === 0 ? null : (
    <p class="problem" role="status">
      Results may be missing. {causes.join(' ')}
    </p>
  )
}

export const LinkedAgent = ({ id, registry }: { id: string; registry: string }) => {
  const nowMs = useNow()
  const [path, query] = [`/v1/entities/${encodeURIComponent(id)}`, `?registry=${encodeURIComponent(registry)}`]
  const { value: entity, error } = useApi<Entity>(path + query, linkVersion(nowMs))
  const card = cardStatus(useApi<Card>(entity && `${path}/card/check${query}`, entity?.updated_at).value)
  useTitle(entity && agentName(entity))
  if (entity === undefined) return error === undefined ? <h1>Loading…</h1> : <Problem error={error} />
  const word = (member: string, text: string | undefined) =>
    text !== undefined && entity.registry?.unverified.includes(member) ? (
      <>
        {text}
        <small>says {registry}</small>
      </>
    ) : (
      text
    )
  return (
    <>
      <h1>
        <bdi>{agentName(entity)}</bdi> <span class={toneOf(entity.state)}>{stateVerb(entity.state)},</span> says{' '}
        {registry}.
      </h1>
      <div>
        {error === undefined ? null : <Problem error={error} />}
        <p class="lead">
          <LongText text={entity.summary} chars={400} />
        </p>
        {entity.tools_hash === undefined ? null : (
          <Tools id={id} query={query} version={entity.tools_hash} nowMs={nowMs} />
        )}
        <Section title="Linked registry">
          <p>
            This agent is registered at {registry}. This node has verified the signatures of its record. It cannot check
            its status and the name of its team.
          </p>
        </Section>
        <Section title="Use it">
          <Snippets snippets={[{ label: 'Address', text: entity.entity_url }]} />
        </Section>
      </div>
      <aside>
        <Section title="Agent">
          <FactList
            facts={[
              ['Registry', entity.registry?.url],
              [
                'Last heartbeat',
                word('last_heartbeat', entity.last_heartbeat === null ? 'never' : ago(entity.last_heartbeat, nowMs)),
              ],
              ['Card', card?.signature],
              ['Registered', word('registered_at', clockTime(entity.registered_at, nowMs))],
              ['Category', entity.category],
              [
                'Tags',
                entity.tags.length === 0 ? undefined : (
                  <LongText key="tags" text={entity.tags.join(', ')} chars={160} />
                ),
              ],
              ['Team', word('developer_handle', entity.developer_handle)],
              ['Key', word('developer_id', entity.developer_id)],
              ['Id', entity.entity_id],
            ]}
          />
        </Section>
      </aside>
    </>
  )
}
