/** The watchers, those that are gone first. */
import { type Cluster, type Loaded, useApi, type Watcher } from './api.ts'
import { useLive } from './live.ts'
import { Problem, Section } from './parts.tsx'
import { agentPath, Link } from './router.tsx'
import { ago, duration, nodeOf, plural } from './words.ts'

export const useWatchers = (): Loaded<{ readonly watchers: readonly Watcher[]; readonly total: number }> =>
  useApi('/v1/watchers', useLive().version)

export const Watchers = ({ cluster, nowMs }: { cluster: Cluster; nowMs: number }) => {
  const { value, error } = useWatchers()
  if (value === undefined) return error === undefined ? null : <Problem error={error} />
  if (value.total === 0) return null
  return (
    <Section title="Watchers" note={String(value.total)}>
      <div class="rows">
        <table class="dense watchers">
          <thead>
            <tr>
              {['Watcher', 'State', 'Watches', 'Reads', 'Last heartbeat', 'Version'].map((title) => (
                <th key={title} scope="col">
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {value.watchers.map((watcher) => (
              <Row key={watcher.entity_id} watcher={watcher} cluster={cluster} nowMs={nowMs} />
            ))}
          </tbody>
        </table>
      </div>
    </Section>
  )
}

const Row = ({ watcher, cluster, nowMs }: { watcher: Watcher; cluster: Cluster; nowMs: number }) => {
  const { present, since, unobserved, last_heartbeat: beat, home_node: home, developer_handle: team } = watcher
  const absent = watcher.revoked ? { tone: 'stopped', word: 'stopped' } : { tone: 'silent', word: 'gone' }
  return (
    <tr class={present ? 'alive' : absent.tone}>
      <th scope="row">
        <Link class="name" href={agentPath(watcher.entity_id)} title={watcher.mark}>
          <span class="dot" />
          <b>{team === undefined ? watcher.name : `${team}/${watcher.name}`}</b>
        </Link>
      </th>
      <td class="worst num">
        <b class="state">{present ? 'present' : absent.word}</b>
        {since === undefined ? '' : ` for ${duration(nowMs - Date.parse(since))}`}
      </td>
      <td class="num">
        {plural(watcher.services, 'service')}
        {unobserved === 0 ? '' : `, ${unobserved.toLocaleString('en-US')} unobserved`}
      </td>
      <td title={watcher.sources}>
        <bdi>{watcher.sources}</bdi>
      </td>
      <td class="num">
        {beat === undefined ? 'never' : ago(beat, nowMs)}
        {home === undefined ? '' : ` at ${nodeOf(home, cluster)}`}
      </td>
      <td class="num">
        <bdi>{watcher.version}</bdi>
      </td>
    </tr>
  )
}
