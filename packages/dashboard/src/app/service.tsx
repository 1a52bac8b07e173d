/** One service: its instances with their health data, and its last 30 days. */
import { type Cluster, type Entity, type ServiceDetail, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { useLive } from './live.ts'
import { LongText } from './long-text.tsx'
import { FactList, HealthData, Problem, Section, Snippets, useNow, useTitle } from './parts.tsx'
import { agentPath, Link, servicePath, useUrl } from './router.tsx'
import { Flapping } from './service-table.tsx'
import { causeText, conditionOf, conditionText, countText, serviceName, serviceTone, toneOf } from './service-words.ts'
import { Pages } from './services.tsx'
import { Tools } from './tools.tsx'
import { Uptime } from './uptime.tsx'
import { ago, clockTime, duration, nodeOf } from './words.ts'

const PAGE = 25
/** Health data changes without an event. Only the node of an instance has it, so it costs a request per instance elsewhere. */
const REFRESH_MS = { service: 5_000, remote: 10_000 } as const

export const ServicePage = ({ id }: { id: string }) => {
  const live = useLive()
  const nowMs = useNow()
  const page = Math.max(1, Number.parseInt(useUrl().searchParams.get('page') ?? '', 10) || 1)
  const path = `/v1/services/${id.split('/').map(encodeURIComponent).join('/')}?order=worst&limit=${PAGE}`
  const version = `${live.version} ${Math.floor(nowMs / REFRESH_MS.service)}`
  const { value: service, error } = useApi<ServiceDetail>(`${path}&offset=${PAGE * (page - 1)}`, version)
  useTitle(service && serviceName(service))
  if (service === undefined || error?.code === 'service_not_found') {
    const problem = error?.code === 'service_not_found' ? 'There is no such service.' : 'No answer yet.'
    return (
      <main>
        <h1>{error === undefined ? 'Loading…' : problem}</h1>
        <div>{error === undefined ? null : <Problem error={error} />}</div>
      </main>
    )
  }
  const { status, down, instances } = service
  const pages = Math.ceil(service.instances_total / PAGE)
  const toolsVersion = live.events.find((event) => event.service_id === service.service_id)?.cursor
  const name = service.developer_handle === undefined ? service.service_id : serviceName(service)
  return (
    <main class="tight">
      <h1 aria-live="polite">
        {serviceName(service)} <span class={serviceTone(service)}>is {status}:</span>{' '}
        {status === 'down' ? causeText(service) : countText(service)}
        {down === undefined ? '' : `, for ${duration(nowMs - Date.parse(down.since))}`}. <Flapping service={service} />
      </h1>
      <div class="across">
        {service.summary === '' ? null : (
          <p class="lead">
            <LongText text={service.summary} chars={400} />
          </p>
        )}
        {error === undefined ? null : <Problem error={error} />}
        <Section title="Instances">
          {instances.length === 0 ? (
            <p class="quiet">
              No instance is registered. Instances disappear {duration(1_000 * service.expire_seconds)} after their end.
            </p>
          ) : (
            <Instances instances={instances} cluster={live.cluster} nowMs={nowMs} />
          )}
          <Pages page={page} pages={pages} pathOf={(to) => `${servicePath(service.service_id)}?page=${to}`} />
        </Section>
      </div>
      <div>
        <Tools id={service.service_id} version={toolsVersion} nowMs={nowMs} />
        <Uptime id={service.service_id} isService={true} version={`${live.version} ${status}`} />
        <Section title="Use it">
          <Snippets
            snippets={[
              { label: 'Get the address of a healthy instance', text: `curl ${NODE_URL}/v1/resolve/${name}` },
              { label: 'History', text: `rollcall history ${name} --since 30d --registry ${NODE_URL}` },
            ]}
          />
        </Section>
      </div>
      <aside>
        <Facts service={service} nowMs={nowMs} />
      </aside>
    </main>
  )
}

interface Around {
  readonly cluster: Cluster | undefined
  readonly nowMs: number
}

const Instances = ({ instances, ...around }: Around & { instances: readonly Entity[] }) => (
  <div class="rows">
    <table class="dense instances">
      <thead>
        <tr>
          {['Address', 'Status', 'Version', 'Node', 'Heartbeat', 'Health data and labels'].map((title) => (
            <th key={title} scope="col">
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {instances.map((instance) => (
          <Instance key={instance.entity_id} instance={instance} {...around} />
        ))}
      </tbody>
    </table>
  </div>
)

const Instance = ({ instance, cluster, nowMs }: Around & { instance: Entity }) => {
  const { entity_id: id, home_node: home } = instance
  const condition = conditionOf(instance)
  const isRemote = condition.state === 'healthy' && cluster !== undefined && home !== cluster.node_id
  const path = isRemote ? `/v1/entities/${id}?consistency=fresh` : undefined
  const { value: fresh } = useApi<Entity>(path, Math.floor(nowMs / REFRESH_MS.remote))
  const { health, last_heartbeat: beat } = (isRemote ? fresh : undefined) ?? instance
  return (
    <tr class={toneOf(condition)}>
      <th scope="row">
        <Link class="name" href={agentPath(id)} title={instance.entity_url}>
          <span class="dot" />
          <b>{instance.entity_url === '' ? `…${id.slice(-6)}` : instance.entity_url}</b>
        </Link>
      </th>
      <td class="worst">
        <b class="state">{conditionText(condition)}</b>
      </td>
      <td class="num">
        <bdi>{instance.version}</bdi>
      </td>
      <td>{home === null ? '' : nodeOf(home, cluster)}</td>
      <td class="num">{beat === null ? 'never' : ago(beat, nowMs)}</td>
      <td class="data">
        <HealthData health={health} />
        {instance.observed_by === undefined ? null : <bdi class="tag">observed by {instance.observed_by}</bdi>}
        {Object.entries(instance.labels ?? {}).map(([key, value]) => (
          <bdi key={key} class="tag">
            {key}:{value}
          </bdi>
        ))}
      </td>
    </tr>
  )
}

const Facts = ({ service, nowMs }: { service: ServiceDetail; nowMs: number }) => {
  const { name, name_rival: rival } = service
  const holder = rival?.developer_handle ?? rival?.id ?? 'another owner'
  const overlap = service.keys.flatMap(({ until }) => (until !== undefined && Date.parse(until) > nowMs ? [until] : []))
  return (
    <Section title="Service">
      <FactList
        facts={[
          ['Owner', service.developer_handle ?? service.developer_id],
          ['Full name', service.fqan],
          ['Short name', service.holds_name ? name : `${name} belongs to ${holder}`],
          ['Versions', service.versions.join(', ')],
          ['Protocol', service.protocols.join(', ')],
          ['Earlier secrets end', overlap.map((until) => clockTime(until, nowMs)).join(', ')],
          ['Ended instances stay', duration(1_000 * service.expire_seconds)],
          ['Id', service.service_id],
        ]}
      />
    </Section>
  )
}
