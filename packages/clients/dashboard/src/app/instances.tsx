/** The instances of a service, one row each. */
import { type Cluster, type Entity, type Instance, useApi } from './api.ts'
import { HealthData, State } from './parts.tsx'
import { agentPath, Link } from './router.tsx'
import { ownersLabels, stateText, toneOf } from './service-words.ts'
import { ago, nodeOf } from './words.ts'

/** Only the node of an instance has its health data and its latest heartbeat, so each one elsewhere costs a request. */
const REMOTE_REFRESH_MS = 10_000

interface Around {
  readonly cluster: Cluster | undefined
  readonly nowMs: number
}

export const Instances = ({ instances, ...around }: Around & { instances: readonly Instance[] }) => (
  <div class="rows">
    <table class="dense instances">
      <thead>
        <tr>
          {['Address', 'State', 'Version', 'Observers', 'Last confirmed'].map((title) => (
            <th key={title} scope="col">
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {instances.map((instance) => (
          <Row key={instance.entity_id} instance={instance} {...around} />
        ))}
      </tbody>
    </table>
  </div>
)

const Row = ({ instance, cluster, nowMs }: Around & { instance: Instance }) => {
  const { entity_id: id, home_node: home, state, observers = [] } = instance
  const isRemote = state === 'healthy' && cluster !== undefined && home !== cluster.node_id
  const path = isRemote ? `/v1/entities/${id}?consistency=fresh` : undefined
  const { value } = useApi<Entity>(path, Math.floor(nowMs / REMOTE_REFRESH_MS))
  const fresh = isRemote ? value : undefined
  const checked = fresh?.last_heartbeat ?? instance.checked_at
  const address = instance.service_endpoint || instance.entity_url || `…${id.slice(-6)}`
  return (
    <tr class={toneOf(state)}>
      <th scope="row">
        <Link class="name" href={agentPath(id)} title={address}>
          <span class="dot" />
          <b>{address}</b>
        </Link>
        <div class="data">
          {instance.container === undefined ? null : <bdi class="pair">{instance.container}</bdi>}
          <HealthData health={(fresh ?? instance).health} />
          {ownersLabels(instance).map(([key, text]) => (
            <bdi key={key} class="tag">
              {key}:{text}
            </bdi>
          ))}
        </div>
      </th>
      <td class="worst num">
        <State of={instance} nowMs={nowMs} />
      </td>
      <td class="num" data-label="version">
        <bdi>{instance.version}</bdi>
      </td>
      <td data-label="observed by">
        {observers.length > 0 ? null : `itself${home === null ? '' : `, at ${nodeOf(home, cluster)}`}`}
        {observers.map((observer, at) => (
          <span key={observer.entity_id}>
            {at === 0 ? '' : ', '}
            <Link href={agentPath(observer.entity_id)}>
              <bdi>{observer.name}</bdi>
            </Link>
            {observer.state === state ? '' : ` (${stateText(observer.state)})`}
          </span>
        ))}
      </td>
      <td class="num" data-label="last confirmed">
        {checked === undefined ? 'never' : ago(checked, nowMs)}
      </td>
    </tr>
  )
}
