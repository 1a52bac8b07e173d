/** The first view: the services that need a look, what has just changed, and whether the nodes agree. */

import type { ServiceList } from './api.ts'
import { FirstService, Headline, serviceCount, useServices } from './catalog.tsx'
import { type Live, useLive } from './live.ts'
import { EventItem, Problem, Section, useNow, WithCode } from './parts.tsx'
import { Joining, Pending } from './pending.tsx'
import { Link } from './router.tsx'
import { ServiceTable } from './service-table.tsx'
import {
  ago,
  healthText,
  isJoining,
  isUnresponsive,
  JOINING,
  lossText,
  nodeName,
  nodeState,
  nodeTone,
  plural,
  problemsOf,
} from './words.ts'

export const Now = () => {
  const live = useLive()
  const { cluster } = live
  const nowMs = useNow()
  // Until the first report of the nodes, this node may be joining. It would reject the request.
  const isWaiting = cluster === undefined || isJoining(cluster)
  const { value: list, error } = useServices(isWaiting ? undefined : 'sort=worst&idle=false&limit=12', nowMs)
  if (cluster === undefined || (!isWaiting && list === undefined && error === undefined)) return <Pending live={live} />
  return (
    <main class="tight">
      {isWaiting ? <h1>{JOINING}</h1> : <Headline list={list} cluster={cluster} />}
      <div class="across">
        {isWaiting ? <Joining reasons={cluster.reasons} /> : null}
        {error === undefined || isWaiting ? null : <Problem error={error} />}
        <LostNodes live={live} nowMs={nowMs} />
        {list?.not_callable === undefined ? null : <NotCallable nowMs={nowMs} />}
        {list === undefined ? null : <WorstServices list={list} nowMs={nowMs} />}
      </div>
      <div>
        <Recent live={live} nowMs={nowMs} />
      </div>
      <aside>
        <Nodes live={live} nowMs={nowMs} />
      </aside>
    </main>
  )
}

const WorstServices = ({ list, nowMs }: { list: ServiceList; nowMs: number }) => {
  const [{ services }, count] = [list, serviceCount(list)]
  if (count === 0) return <FirstService />
  return (
    <Section title="Services" note="worst first">
      {services.length === 0 ? null : (
        <ServiceTable services={services} question="worst" query={new URLSearchParams()} nowMs={nowMs} />
      )}
      {count > services.length ? (
        <p class="more">
          <Link href="/services">All {plural(count, 'service')}</Link>
        </p>
      ) : null}
    </Section>
  )
}

/** They are healthy, so the list of the worst ones need not have them. */
const NotCallable = ({ nowMs }: { nowMs: number }) => {
  const { services = [] } = useServices('callable=false&limit=12', nowMs).value ?? {}
  return services.length === 0 ? null : (
    <Section title="Not callable">
      <ServiceTable
        services={services}
        question="not callable"
        query={new URLSearchParams({ callable: 'false' })}
        nowMs={nowMs}
      />
    </Section>
  )
}

const LostNodes = ({ live: { cluster }, nowMs }: { live: Live; nowMs: number }) => {
  const lost = cluster?.nodes.filter(isUnresponsive) ?? []
  if (lost.length === 0) return null
  return (
    <Section title="Not answering">
      <div class="rows">
        {lost.map((node) => (
          <Link key={node.node_id} class="row gone full" href="/nodes">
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

const Nodes = ({ live: { cluster }, nowMs }: { live: Live; nowMs: number }) => {
  if (cluster === undefined) return null
  return (
    <Section title="Nodes">
      {cluster.nodes.length > 1 || !cluster.healthy ? (
        <Link href="/nodes" class={cluster.healthy ? 'agree' : 'agree not'}>
          {healthText(cluster)}
        </Link>
      ) : null}
      {problemsOf(cluster).map(({ key, text }) => (
        <Link key={key} href="/nodes" class="agree not sentence">
          <WithCode text={text} />
        </Link>
      ))}
      {cluster.nodes.map((node) => (
        <div key={node.node_id} class={`node ${nodeTone(node, cluster)}`}>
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
