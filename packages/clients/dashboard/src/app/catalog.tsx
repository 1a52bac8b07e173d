/** Loads the one list of services, and says in a sentence how they are. */
import { type Cluster, type Loaded, type ServiceList, useApi } from './api.ts'
import { NODE_URL, PREFIX } from './base.ts'
import { useLive } from './live.ts'
import { Copy, Phrases, Section } from './parts.tsx'
import { Link } from './router.tsx'
import { servicesHeadline, watchersHeadline } from './service-words.ts'
import { useWatchers } from './watchers.tsx'
import { agreement } from './words.ts'

/** Some changes of state have no event, such as the end of the time to start. */
const REFRESH_MS = 10_000

export const useServices = (query: string | undefined, nowMs: number): Loaded<ServiceList> =>
  useApi(query && `/v1/services?implied=true&${query}`, `${useLive().version} ${Math.floor(nowMs / REFRESH_MS)}`)

export const serviceCount = ({ states, total }: ServiceList): number =>
  states === undefined ? total : Object.values(states).reduce((sum, count) => sum + count, 0)

/** With `cluster`, it also says whether the nodes agree. */
export const Headline = ({ list, cluster }: { list: ServiceList | undefined; cluster?: Cluster }) => {
  const watchers = watchersHeadline(useWatchers().value?.watchers ?? [])
  const rest = [...watchers, ...(cluster === undefined ? [] : agreement(cluster))]
  return (
    <h1 aria-live="polite">
      {list === undefined ? 'No answer yet. ' : <Phrases phrases={servicesHeadline(list.states)} />}
      {list?.not_callable === undefined ? null : (
        <Link href="/services?callable=false">
          <Phrases
            phrases={[
              { text: `${list.not_callable}`, tone: 'gone' },
              { text: `of them ${list.not_callable === 1 ? 'is' : 'are'} not callable.` },
            ]}
          />
        </Link>
      )}
      {rest.length === 0 ? null : (
        <Link class="rest" href="/nodes">
          <Phrases phrases={rest} />
        </Link>
      )}
    </h1>
  )
}

export const FirstService = () => (
  <Section title="Register a service">
    <p>
      Run a program and keep it registered, or register the containers of this machine. They appear here within seconds.
    </p>
    <Copy
      label="program"
      text={`rollcall run --registry ${NODE_URL} --name my-agent --url http://localhost:5000 -- node agent.js`}
    />
    <Copy label="containers" text={`rollcall run --registry ${NODE_URL} --docker`} />
    <p>
      Or use a client library and the{' '}
      <a class="inline" href={`${PREFIX}/docs`}>
        API of this node
      </a>
      .
    </p>
  </Section>
)
