/** One entity, which is an instance or what one watcher sees of it: why it is not healthy, its last 24 hours, and how to reach it. */

import { useState } from 'preact/hooks'
import { type Entity, type History, type ServiceList, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { type CardStatus, cardStatus, useCard } from './card.ts'
import { decisionsOn, doctorCommand, toolsOf, usesOf } from './commands.ts'
import { type Check, checksOf } from './diagnosis.ts'
import { LinkedAgent } from './linked.tsx'
import { type Live, useLive } from './live.ts'
import { LongText } from './long-text.tsx'
import { Copy, FactList, HealthData, Problem, Section, Snippets, useNow, useTitle } from './parts.tsx'
import { Link, servicePath, useUrl } from './router.tsx'
import { healthPairs, stateVerb, toneOf } from './service-words.ts'
import { Tools } from './tools.tsx'
import { Uptime } from './uptime.tsx'
import { agentName, ago, clockTime, eventText, explain, nodeName } from './words.ts'

export const Agent = ({ id }: { id: string }) => {
  const registry = useUrl().searchParams.get('registry')
  return (
    <main>
      {registry === null ? <Content key={id} id={id} /> : <LinkedAgent key={id} id={id} registry={registry} />}
    </main>
  )
}

const Content = ({ id }: { id: string }) => {
  const live = useLive()
  const nowMs = useNow()
  const [isSilent, setIsSilent] = useState(false)
  // No event reports a rejected heartbeat, so a silent agent is loaded again whenever the nodes report.
  const history = useApi<History>(
    `/v1/history?limit=50&entity_id=${encodeURIComponent(id)}`,
    isSilent ? live.cluster : live.version,
  )
  const transitions = history.value?.transitions ?? []
  const [newest] = transitions
  const isGone = newest?.type === 'deregistered'
  const isLoading = history.value === undefined && history.error === undefined
  // The history comes first, because browsers report the 404 of an agent that is gone to their console.
  const { value: entity, error } = useApi<Entity>(
    isLoading || isGone ? undefined : `/v1/entities/${encodeURIComponent(id)}`,
    history.error ?? history.value,
  )
  if (entity !== undefined && (entity.status === 'inactive') !== isSilent) setIsSilent(!isSilent)
  const card = useCard(isGone ? undefined : entity)
  useTitle(entity && agentName(entity))
  if (isGone) return <Gone transitions={transitions} live={live} nowMs={nowMs} />
  if (error?.code.startsWith('entity_')) {
    return (
      <>
        <h1>{error.code === 'entity_deregistered' ? 'This agent was deregistered.' : 'There is no such agent.'}</h1>
        <div>
          <Problem error={error} />
          <Link class="inline" href="/services">
            All services
          </Link>
        </div>
      </>
    )
  }
  if (entity === undefined) return error === undefined ? <h1>Loading…</h1> : <Problem error={error} />
  if (entity.registry !== undefined) return <LinkedAgent id={id} registry={entity.registry.name} />
  const latest = transitions.find(({ type }) => type !== 'updated')
  const checked = cardStatus(card)
  const { last_rejection: rejected } = entity
  return (
    <>
      <h1>
        <bdi>{agentName(entity)}</bdi> <span class={toneOf(entity.state)}>{stateVerb(entity.state)}</span>
        {entity.cause === undefined ? '' : ': '}
        <bdi>{entity.cause}</bdi>.
        {rejected?.signed === true ? (
          <span class="rest">A heartbeat was rejected {ago(rejected.at, nowMs)}.</span>
        ) : null}
      </h1>
      <div>
        {entity.summary === '' ? null : (
          <p class="lead">
            <LongText text={entity.summary} chars={400} />
          </p>
        )}
        {entity.state === 'suspect' ? (
          <p class="problem" role="status">
            Callers are sent to it only if nothing healthy matches.
          </p>
        ) : null}
        {entity.url_warning === undefined ? null : (
          <p class="problem" role="status">
            {entity.url_warning}.
          </p>
        )}
        {entity.duplicate_instance ? (
          <p class="problem" role="alert">
            Two processes send heartbeats with the key of this agent. Stop one, or give it a key of its own.
          </p>
        ) : null}
        {entity.status === 'active' || entity.observed_by !== undefined ? null : (
          <Diagnosis id={id} checks={checksOf({ entity, latest, card: checked, cluster: live.cluster, nowMs })} />
        )}
        {entity.tools_hash === undefined && entity.updated_at === entity.registered_at ? null : (
          <Tools id={id} version={entity.tools_hash} nowMs={nowMs} />
        )}
        <Section title="Last 24 hours">
          {history.value === undefined && history.error !== undefined ? <Problem error={history.error} /> : null}
          <Changes transitions={transitions} live={live} nowMs={nowMs} />
        </Section>
        {entity.last_heartbeat === null ? null : <Uptime id={id} state={entity.state} version={live.version} />}
        <Uses entity={entity} protocols={card?.protocols ?? []} />
      </div>
      <aside>
        <Facts entity={entity} card={checked} live={live} nowMs={nowMs} />
      </aside>
    </>
  )
}

const Gone = ({ transitions, live, nowMs }: ChangesProps) => {
  const [end] = transitions
  if (end === undefined) return null
  return (
    <>
      <h1>
        <bdi>{agentName(end)}</bdi> {eventText(end)} {ago(end.at, nowMs)}.
      </h1>
      <div>
        <Section title="Last 24 hours">
          <Changes transitions={transitions} live={live} nowMs={nowMs} />
        </Section>
      </div>
    </>
  )
}

const MARKS = { ok: 'fine', failed: 'problem', unknown: 'not known' } as const

const Diagnosis = ({ id, checks }: { id: string; checks: readonly Check[] }) => (
  <Section title="Why it is not alive">
    <ul class="checks">
      {checks.map(({ name, result, text, remedy }) => (
        <li key={name} class={`check ${result}`}>
          <span class="mark" role="img" aria-label={MARKS[result]} />
          <b class="check-name">{name}</b>
          <span>
            {text} {remedy === undefined ? null : <strong>{remedy}</strong>}
          </span>
        </li>
      ))}
    </ul>
    <p class="quiet">
      This command asks all nodes. On the machine of the agent, it also checks its key and connection.
    </p>
    <Copy label="diagnosis" text={doctorCommand(id, NODE_URL)} />
  </Section>
)

const Uses = ({ entity, protocols }: { entity: Entity; protocols: readonly string[] }) => {
  const { value: info } = useApi<{ readonly mcp: boolean }>('/v1/info')
  return (
    <Section title="Use it">
      <Snippets snippets={[{ label: 'Address', text: entity.entity_url }, ...usesOf(entity, NODE_URL, protocols)]} />
      <details>
        <summary>Find all agents from other tools</summary>
        <Snippets snippets={toolsOf(NODE_URL, info?.mcp === true)} />
      </details>
      <details>
        <summary>Remove or ban it</summary>
        <p class="quiet">
          The cluster key signs these decisions. Run the command where this key is, and add <code>--data</code> with the
          data directory of that node.
        </p>
        <Snippets snippets={decisionsOn(entity.entity_id, NODE_URL)} />
      </details>
    </Section>
  )
}

interface ChangesProps {
  readonly transitions: History['transitions']
  readonly live: Live
  readonly nowMs: number
}

const Changes = ({ transitions, live, nowMs }: ChangesProps) => (
  <ul class="feed wide">
    {transitions.map((transition) => (
      <li key={`${transition.at} ${transition.type}`}>
        <time class="num" dateTime={transition.at}>
          {clockTime(transition.at, nowMs)}
        </time>
        <span>{explain(transition, live.cluster, nowMs)}</span>
      </li>
    ))}
  </ul>
)

interface FactsProps {
  readonly entity: Entity
  readonly card: CardStatus | undefined
  readonly live: Live
  readonly nowMs: number
}

/** An entity names only a declared service. The list has the implied one under the same name and owner. */
const useServiceId = ({ service_id: declared, name, developer_id: owner = '' }: Entity): string | undefined => {
  const query = new URLSearchParams({ implied: 'true', name, developer: owner })
  const { value } = useApi<ServiceList>(declared === undefined ? `/v1/services?${query}` : undefined)
  return declared ?? value?.services.find(({ implied, developer_id }) => implied && developer_id === owner)?.service_id
}

const Facts = ({ entity, card, live, nowMs }: FactsProps) => {
  const home = live.cluster?.nodes.find((node) => node.node_id === entity.home_node)
  const { health } = entity
  const service = useServiceId(entity)
  const facts: Parameters<typeof FactList>[0]['facts'] = [
    [
      'Instance of',
      service && (
        <Link key="service" class="inline" href={servicePath(service)}>
          {entity.name}
        </Link>
      ),
    ],
    ['Observed by', entity.observed_by],
    ['Transport', entity.transport],
    ['Last heartbeat', entity.last_heartbeat === null ? 'never' : ago(entity.last_heartbeat, nowMs)],
    [
      entity.status === 'active' ? 'Connected to' : 'Last connected to',
      home === undefined ? undefined : nodeName(home),
    ],
    ['Health data', healthPairs(health).length === 0 ? undefined : <HealthData key="health" health={health} />],
    [
      'Card',
      card?.signature && (
        <>
          {card.signature}
          {entity.status === 'active' ? <small>{card.text}</small> : null}
        </>
      ),
    ],
    ['Registered', clockTime(entity.registered_at, nowMs)],
    ['Updated', entity.updated_at === entity.registered_at ? undefined : clockTime(entity.updated_at, nowMs)],
    ['Category', entity.category],
    ['Tags', entity.tags.length === 0 ? undefined : <LongText key="tags" text={entity.tags.join(', ')} chars={160} />],
    entity.developer_handle === undefined ? ['Key', entity.developer_id] : ['Team', entity.developer_handle],
    ['Full name', entity.fqan],
    ['Id', entity.entity_id],
  ]
  return (
    <Section title="Instance">
      <FactList facts={facts} />
    </Section>
  )
}
