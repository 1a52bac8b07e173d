/** The first view: the services that need a look, who is alive, who fell silent and why, and whether the nodes agree. */

import { type History, type SearchAnswer, type ServiceList, type Transition, useApi } from './api.ts'
import { NODE_URL, PREFIX } from './base.ts'
import { type Live, useLive } from './live.ts'
import {
  AgentRow,
  Copy,
  EventItem,
  Phrases,
  Problem,
  Section,
  Unreachable,
  useHistories,
  useNow,
  useSteady,
} from './parts.tsx'
import { agentPath, Link } from './router.tsx'
import { ServiceTable } from './service-table.tsx'
import { servicesHeadline } from './service-words.ts'
import { sortedPath } from './services.tsx'
import {
  agentName,
  ago,
  explain,
  headline,
  healthText,
  isJoining,
  isUnresponsive,
  lossText,
  nodeName,
  nodeState,
  nodeTone,
  plural,
} from './words.ts'

const HOUR_MS = 3_600_000
const ROWS = 20
const WORST_SERVICES = '/v1/services?sort=worst&overview=true&limit=10'

export const Now = () => {
  const live = useLive()
  const nowMs = useNow()
  // A stable URL per minute: the list loads again when something changes, not every second.
  const since = new Date(Math.floor((nowMs - HOUR_MS) / 60_000) * 60_000).toISOString()
  const recent = useApi<History>(`/v1/history?type=inactive&limit=1000&since=${since}`, live.version)
  // Until the first report of the nodes, this node may be joining. It would reject a search.
  const isWaiting = live.cluster === undefined || isJoining(live.cluster)
  const alive = useApi<SearchAnswer>(
    isWaiting ? undefined : `/v1/search?status=active&standalone=true&limit=${ROWS}`,
    live.version,
  )
  const { value: list, error } = useApi<ServiceList>(isWaiting ? undefined : WORST_SERVICES, live.version)
  const services = list?.total === 0 ? undefined : list?.overview
  const others = services && (alive.value?.total_found ?? 0)
  // The headline must not count the instances as agents first.
  const isLoading = !isWaiting && list === undefined && error === undefined
  const silent = stillSilent(recent.value?.transitions ?? [])
  if (live.cluster === undefined || isLoading)
    return <main>{live.isConnected ? <h1>Loading…</h1> : <Unreachable />}</main>
  return (
    <main class={services === undefined ? '' : 'tight'}>
      <h1 aria-live="polite">
        {services === undefined ? null : <Phrases phrases={servicesHeadline(services)} />}
        <span class={services === undefined ? undefined : 'rest'}>
          <Phrases phrases={headline(live.cluster, silent.length, others)} />
        </span>
      </h1>
      {list === undefined || services === undefined ? null : <WorstServices list={list} nowMs={nowMs} />}
      <div>
        {isWaiting ? <Joining reasons={live.cluster.reasons} /> : null}
        {alive.error === undefined || isWaiting ? null : <Problem error={alive.error} />}
        <LostNodes live={live} nowMs={nowMs} />
        <Silent transitions={silent} live={live} nowMs={nowMs} />
        <Alive
          answer={alive.value}
          title={services === undefined ? 'Alive' : 'Alive, without a service'}
          live={live}
          nowMs={nowMs}
        />
      </div>
      <aside>
        <Nodes live={live} nowMs={nowMs} />
        <Recent live={live} nowMs={nowMs} />
      </aside>
    </main>
  )
}

const WorstServices = ({ list: { services, total }, nowMs }: { list: ServiceList; nowMs: number }) => (
  <div class="across">
    <Section title="Services" note="worst first">
      <ServiceTable
        services={services}
        question="worst"
        sort="worst"
        isReversed={false}
        sortedPath={(sort) => sortedPath(new URLSearchParams(), sort)}
        nowMs={nowMs}
      />
      {total > services.length ? (
        <p class="more">
          <Link href="/services">All {plural(total, 'service')}</Link>
        </p>
      ) : null}
    </Section>
  </div>
)

const Joining = ({ reasons }: { reasons: readonly string[] }) => (
  <Section title="What it waits for">
    <p>Agents appear here as soon as this node has received them from another one. This takes a few seconds.</p>
    <ul class="reasons">
      {reasons.map((reason) => (
        <li key={reason}>{reason}</li>
      ))}
    </ul>
    <p>If it takes longer, check that the other nodes run and that the addresses after “--join” are right.</p>
  </Section>
)

const LostNodes = ({ live: { cluster }, nowMs }: { live: Live; nowMs: number }) => {
  const lost = cluster?.nodes.filter(isUnresponsive) ?? []
  if (lost.length === 0) return null
  return (
    <Section title="Not answering">
      <div class="rows">
        {lost.map((node) => (
          <Link key={node.node_id} class="row short gone full" href="/nodes">
            <div>
              <div class="name">
                <span class="dot" />
                <b>{nodeName(node)}</b>
              </div>
              <p>{lossText(node)}</p>
            </div>
            <div class="when num">
              <b>{ago(node.last_seen, nowMs)}</b>
            </div>
          </Link>
        ))}
      </div>
    </Section>
  )
}

/** The newest silence of each entity without a service that has not come back. */
const stillSilent = (transitions: readonly Transition[]): readonly Transition[] => {
  const seen = new Set<string>()
  return transitions.filter(({ entity_id, service_id, status }) => {
    const isNewest = !seen.has(entity_id)
    seen.add(entity_id)
    return isNewest && status === 'inactive' && service_id === undefined
  })
}

const isSignOff = ({ reason, goodbye_reason: stated = 'stopped' }: Transition): boolean =>
  reason === 'goodbye' && stated === 'stopped'

const Silent = ({ transitions, live, nowMs }: { transitions: readonly Transition[]; live: Live; nowMs: number }) => {
  const [shown, steady] = useSteady(transitions)
  if (shown.length === 0) return null
  return (
    <Section title="Fell silent" note="last hour">
      <div class="rows" {...steady}>
        {shown.slice(0, ROWS).map((transition) => (
          <Link
            key={transition.entity_id}
            class={`row short ${isSignOff(transition) ? 'stopped' : 'silent'}`}
            href={agentPath(transition.entity_id)}
          >
            <div>
              <div class="name">
                <span class="dot" />
                <b>{agentName(transition)}</b>
              </div>
              <p>{explain(transition, live.cluster, nowMs)}</p>
            </div>
            <div class="when num">
              <b>{ago(transition.at, nowMs)}</b>
            </div>
          </Link>
        ))}
      </div>
      {shown.length > ROWS ? (
        <p class="more">
          <Link href="/agents?status=inactive">{plural(shown.length - ROWS, 'more silent agent')}</Link>
        </p>
      ) : null}
    </Section>
  )
}

const Alive = ({
  answer,
  title,
  live,
  nowMs,
}: {
  answer: SearchAnswer | undefined
  title: string
  live: Live
  nowMs: number
}) => {
  const [shown, steady] = useSteady(answer)
  const histories = useHistories(shown?.results ?? [], live.version)
  if (shown === undefined) return null
  if (shown.total_found === 0) return <Empty />
  return (
    <Section title={title} note={plural(shown.total_found, 'agent')}>
      <div class="rows" {...steady}>
        {shown.results.map((entity) => (
          <AgentRow key={entity.entity_id} entity={entity} histories={histories} nowMs={nowMs} />
        ))}
      </div>
      {shown.total_found > shown.results.length ? (
        <p class="more">
          <Link href="/agents">All agents</Link>
        </p>
      ) : null}
    </Section>
  )
}

const Empty = () => (
  <Section title="Connect an agent">
    <p>Register an agent and keep it alive. It appears here within a second.</p>
    <Copy
      label="command"
      text={`rollcall run --registry ${NODE_URL} --name my-agent --url http://localhost:5000 -- node agent.js`}
    />
    <p>
      Or use a client library and the{' '}
      <a class="inline" href={`${PREFIX}/docs`}>
        API of this node
      </a>
      .
    </p>
  </Section>
)

const Nodes = ({ live: { cluster }, nowMs }: { live: Live; nowMs: number }) => {
  if (cluster === undefined) return null
  return (
    <Section title="Nodes">
      {cluster.nodes.length > 1 || !cluster.healthy ? (
        <Link href="/nodes" class={cluster.healthy ? 'agree' : 'agree not'}>
          {healthText(cluster)}
        </Link>
      ) : null}
      {cluster.warnings.map(({ text }) => (
        <Link key={text} href="/nodes" class="agree not">
          {text}
        </Link>
      ))}
      {cluster.nodes.map((node) => (
        <div key={node.node_id} class={`node ${nodeTone(node)}`}>
          <span class="dot" />
          <strong>{nodeName(node)}</strong>
          <span>{nodeState(node, cluster)}</span>
          <span class="sub num">
            {node.self ? 'this node' : `heard ${ago(node.last_seen, nowMs)}`}
            {node.round_trip_ms === null ? '' : ` · ${Math.ceil(node.round_trip_ms)} ms`}
            {node.attached_entities === null ? '' : ` · ${node.attached_entities.toLocaleString('en-US')} connected`}
          </span>
        </div>
      ))}
    </Section>
  )
}

const Recent = ({ live: { events }, nowMs }: { live: Live; nowMs: number }) => (
  <Section title="Just now">
    {events.length === 0 ? <p class="quiet">Nothing has changed since this page was opened.</p> : null}
    <ul class="feed">
      {events.slice(0, 12).map((event) => (
        <EventItem key={`${event.at} ${event.entity_id} ${event.type}`} event={event} nowMs={nowMs} />
      ))}
    </ul>
  </Section>
)
