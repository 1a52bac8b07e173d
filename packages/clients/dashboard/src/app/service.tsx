/** One service: its tools and how to use them, and its instances and its last 30 days. What is wrong comes first. */
import { entryNameOf, serviceUrlOf } from '@rollcall/known-editors'
import { blockOf } from '@rollcall/utils/service-use'
import { Fragment } from 'preact'
import { type ApiError, type ServiceDetail, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { callsPath } from './call-query.ts'
import { ChosenTools } from './chosen-tools.tsx'
import { callsOf } from './commands.ts'
import { connectionPath } from './connections.tsx'
import { EditorEntry } from './editor-entry.tsx'
import { Instances } from './instances.tsx'
import { useLive } from './live.ts'
import { isAdmin } from './login.tsx'
import { LongText } from './long-text.tsx'
import { Mute } from './mute.tsx'
import { FactList, Pages, Problem, Section, Snippets, State, useNow, useTitle, WithCode } from './parts.tsx'
import { Review } from './review.tsx'
import { Link, servicePath, useUrl } from './router.tsx'
import { isDisabled } from './rule-words.ts'
import { Rules, useRules } from './rules.tsx'
import { pageOf } from './service-query.ts'
import { Flapping } from './service-table.tsx'
import { UseSentence } from './service-use.tsx'
import { countText, stateVerb, toneOf } from './service-words.ts'
import { firstOf } from './tool-risk.ts'
import { ToolSections, useTools } from './tools.tsx'
import { TryTool } from './try-tool.tsx'
import { Uptime } from './uptime.tsx'
import { definitionsIn, useWaiting } from './waiting.ts'
import { clockTime, duration } from './words.ts'

const PAGE = 25
/** Health data and the times of checks change without an event. */
const REFRESH_MS = 5_000

/** `id` is an id, `NAME` or `TEAM/NAME`. */
export const ServicePage = ({ id }: { id: string }) => {
  const live = useLive()
  const nowMs = useNow()
  const page = pageOf(useUrl().searchParams)
  const path = `/v1/services/${id.split('/').map(encodeURIComponent).join('/')}?order=worst&limit=${PAGE}`
  const version = `${live.version} ${Math.floor(nowMs / REFRESH_MS)}`
  const { value: service, error } = useApi<ServiceDetail>(`${path}&offset=${PAGE * (page - 1)}`, version)
  useTitle(service?.title)
  const hashes = new Set(service?.instances.map(({ tools_hash, state }) => `${tools_hash} ${state}`))
  const lastEvent = live.events.find((event) => service !== undefined && event.service_id === service.service_id)
  const toolsVersion = `${lastEvent?.cursor} ${[...hashes].sort()}`
  const rules = useRules(service, version)
  // Rules and offers decide which tools are refused, and a change of a rule is no event.
  const rights = JSON.stringify([rules.value, service?.calls])
  const loadedTools = useTools(service?.service_id, `${toolsVersion} ${rights}`)
  const waiting = useWaiting(service?.service_id, `${toolsVersion} ${rules.value?.waiting ?? 0}`)
  if (service === undefined || (error !== undefined && error.code in TITLES)) return <Missing error={error} />
  const { service_id: serviceId, state, instances } = service
  const block = blockOf(service)
  const isWell = state === 'healthy' || state === 'not_checked'
  const hasCounts = service.counts.starting > 0 || (service.counts.total > 0 && !isWell)
  const tools = loadedTools.value?.tools ?? []
  const refused = new Set(loadedTools.value?.refused?.map(({ name }) => name))
  const usable = tools.filter(({ name }) => !refused.has(name))
  const example = firstOf(usable, 'harmless') ?? firstOf(usable, 'unstated')
  const marksOf = (tool: string | undefined): readonly string[] => [
    ...(tool !== undefined && isDisabled(rules.value?.rules ?? [], tool) ? ['disabled'] : []),
    ...(definitionsIn(waiting.value).some(({ kind, name }) =>
      tool === undefined ? kind === 'instructions' : name === tool,
    )
      ? ['waits for approval']
      : []),
  ]
  const offeredAs = isOffered(service) ? `${service.developer_handle}/${service.name}` : undefined
  const offer = (
    <div key="offer" class={service.tools_count === 0 ? 'across' : 'across offer'}>
      <div>
        <ToolSections id={serviceId} loaded={loadedTools} nowMs={nowMs} marksOf={marksOf} offeredAs={offeredAs} />
        <TryTool service={service} tools={tools} version={version} />
      </div>
      <div>
        {offeredAs === undefined ? null : (
          <ChosenTools>
            <OwnEntry service={service} />
          </ChosenTools>
        )}
        <Section title="Call it">
          {service.contested ? (
            <p class="problem">
              Anybody can register under this name, so its instances may have different owners. Call one that you trust
              by its id, which its page shows.
            </p>
          ) : null}
          <Snippets snippets={callsOf(service, example, NODE_URL)} />
        </Section>
      </div>
    </div>
  )
  const operation = (
    <Fragment key="operation">
      <div class="across">
        <Mute id={serviceId} team={service.developer_id} version={version} />
        {isAdmin() ? null : <Review waiting={waiting} />}
        <Section title="Instances">
          {instances.length === 0 ? (
            <p class={`quiet ${toneOf(state)}`}>
              <State of={service} nowMs={nowMs} />. No instance is registered.
            </p>
          ) : (
            <Instances instances={instances} cluster={live.cluster} nowMs={nowMs} />
          )}
          <Pages
            page={page}
            pages={Math.ceil(service.instances_total / PAGE)}
            pathOf={(to) => `${servicePath(serviceId)}?page=${to}`}
          />
        </Section>
      </div>
      <div>
        <Uptime id={serviceId} state={state} version={live.version} />
        <Rules service={service} loaded={rules} tools={tools} nowMs={nowMs} />
      </div>
      <aside>
        <Facts service={service} nowMs={nowMs} />
      </aside>
    </Fragment>
  )
  return (
    <main class="tight service">
      <h1 aria-live="polite">
        <bdi>{service.title}</bdi> <span class={toneOf(state)}>{stateVerb(state)}</span>
        {hasCounts && state !== 'unknown' && state !== 'not_checked' ? `: ${countText(service)}` : ''}.{' '}
        {block === undefined ? null : <span class="gone">No call passes. </span>}
        <Flapping service={service} />
      </h1>
      <div class="across intro">
        {service.summary === '' ? null : (
          <p class="lead">
            <LongText text={service.summary} chars={400} />
          </p>
        )}
        {error === undefined ? null : <Problem error={error} />}
        {block === undefined ? null : (
          <p class="problem" role="status">
            It is not callable, because {block.cause}. <WithCode text={block.remedy ?? ''} />
          </p>
        )}
        <UseSentence service={service} />
        {isAdmin() ? <Review waiting={waiting} /> : null}
      </div>
      {/* The keys keep a form and its running call when the order changes. Whoever turns a page is reading the instances. */}
      {isWell && page === 1 ? [offer, operation] : [operation, offer]}
    </main>
  )
}

const isOffered = ({ calls, developer_handle: team, instances }: ServiceDetail): boolean =>
  calls !== undefined && team !== undefined && instances.some(({ callable }) => callable)

const OwnEntry = ({ service: { developer_handle: team = '', name, instances } }: { service: ServiceDetail }) => {
  const server = {
    name: entryNameOf(instances[0]?.labels?.['rollcall.name'] ?? name),
    url: serviceUrlOf(NODE_URL, team, name),
  }
  return <EditorEntry title="Use it in your editor" server={server} />
}

const TITLES: Readonly<Record<string, string>> = {
  service_not_found: 'There is no such service.',
  ambiguous: 'Several services have this name.',
}

const Missing = ({ error }: { error: ApiError | undefined }) => (
  <main>
    <h1>{error === undefined ? 'Loading…' : (TITLES[error.code] ?? 'No answer yet.')}</h1>
    <div>
      {error === undefined || error.candidates.length > 0 ? null : <Problem error={error} />}
      <ul class="reasons">
        {error?.candidates.map((candidate) => (
          <li key={candidate}>
            <Link class="inline" href={servicePath(candidate)}>
              {candidate}
            </Link>
          </li>
        ))}
      </ul>
    </div>
  </main>
)

const Facts = ({ service, nowMs }: { service: ServiceDetail; nowMs: number }) => {
  const { name, name_rival: rival, expire_seconds: expireSeconds } = service
  const holder = rival?.developer_handle ?? rival?.id
  const lost = holder === undefined ? 'does not reach this service' : `belongs to ${holder}`
  const overlap = service.keys.flatMap(({ until }) => (until !== undefined && Date.parse(until) > nowMs ? [until] : []))
  return (
    <Section title="Service">
      <FactList
        facts={[
          ['Team', service.developer_handle ?? service.developer_id],
          ['Full name', service.fqan],
          [
            'Short name',
            <>
              <bdi>{name}</bdi> {service.holds_name ? '' : lost}
            </>,
          ],
          [
            'Calls',
            service.calls && (
              <Link class="inline" href={callsPath({ service: service.title })}>
                Who called which tool
              </Link>
            ),
          ],
          [
            'Login',
            service.instances.some(({ callable }) => callable?.login) ? (
              <Link class="inline" href={connectionPath(service.title)}>
                My connection
              </Link>
            ) : undefined,
          ],
          ['Versions', service.versions.join(', ')],
          ['Protocol', service.protocols.join(', ')],
          ['Earlier secrets expire', overlap.map((until) => clockTime(until, nowMs)).join(', ')],
          [
            'Stopped and failed instances expire after',
            expireSeconds === 0
              ? undefined
              : `${duration(1_000 * expireSeconds)}, unless a team's watcher keeps them registered`,
          ],
          ['Id', service.service_id],
        ]}
      />
    </Section>
  )
}
