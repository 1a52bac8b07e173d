/** Services, one row each. */
import { blockOf, type Use } from '@rollcall/utils/service-use'
import { Fragment } from 'preact'
import { useRef } from 'preact/hooks'
import type { Service } from './api.ts'
import { State } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { Link, servicePath } from './router.tsx'
import { COLUMNS, sortedPath, sortOf } from './service-query.ts'
import { UseAnswer, useAnswers } from './service-use.tsx'
import { countText, instancesText, ownerName, toneOf } from './service-words.ts'

/** Time after the last move of the pointer for which rows keep their places. */
const HOLD_MS = 4_000
/** More than a row can show. A summary can be the whole instructions of a server. */
const SUMMARY_CHARS_MAX = 300

interface TableProps {
  readonly services: readonly Service[]
  /** Changes with the filters and the order. The rows for another one are shown at once. */
  readonly question: string | undefined
  /** Of the URL of the list. */
  readonly query: URLSearchParams
  readonly nowMs: number
}

/** Keeps the order while the pointer moves over the rows, so that none slips from under a click. Their values stay live. */
const usePlaces = (services: readonly Service[], question: string | undefined) => {
  const held = useRef({ services, question, movedMs: Number.NEGATIVE_INFINITY })
  const { current } = held
  const isHeld = current.question === question && performance.now() - current.movedMs < HOLD_MS
  const fresh = new Map(services.map((service) => [service.service_id, service]))
  current.services = isHeld ? current.services.map((old) => fresh.get(old.service_id) ?? old) : services
  current.question = question
  const movedAt = (ms: number): void => {
    current.movedMs = ms
  }
  const handlers = {
    onPointerMove: () => movedAt(performance.now()),
    onPointerLeave: () => movedAt(Number.NEGATIVE_INFINITY),
  }
  return [current.services, handlers] as const
}

export const ServiceTable = ({ services, question, query, nowMs }: TableProps) => {
  const [shown, handlers] = usePlaces(services, question)
  const answerFor = useAnswers(shown)
  const direction = query.has('reverse') ? 'descending' : 'ascending'
  return (
    <div class="rows">
      <table class="dense services">
        <thead>
          <tr>
            {COLUMNS.map(([order, title]) => (
              <Fragment key={order}>
                <th
                  scope="col"
                  class={order === 'name' ? undefined : order}
                  aria-sort={order === sortOf(query) ? direction : undefined}
                >
                  <Link href={sortedPath(query, order)}>{title}</Link>
                </th>
                {order === 'name' ? <CatalogHeadings /> : null}
              </Fragment>
            ))}
          </tr>
        </thead>
        <tbody {...handlers}>
          {shown.map((service) => (
            <Row key={service.service_id} service={service} use={answerFor(service)} nowMs={nowMs} />
          ))}
        </tbody>
      </table>
    </div>
  )
}

/** The node sorts by neither. */
const CatalogHeadings = () => (
  <>
    <th scope="col" class="count">
      Tools
    </th>
    <th scope="col" class="use">
      Can I use it?
    </th>
  </>
)

export const Flapping = ({ service }: { service: Service }) =>
  service.flapping ? (
    <span class="tag warning" title="Instances failed three times in 15 minutes, and came back in between">
      flapping
    </span>
  ) : null

const Row = ({ service, use, nowMs }: { service: Service; use: Use; nowMs: number }) => {
  const { uptime_percent: percent, tools_count: tools } = service
  const purpose = service.summary.slice(0, SUMMARY_CHARS_MAX).replace(/\s+/g, ' ')
  const [block, instances] = [blockOf(service), instancesText(service)]
  const [versions, protocols] = [service.versions.join(', '), service.protocols.join(', ')]
  return (
    <tr class={toneOf(service.state)}>
      <th scope="row">
        <Link class="name" href={servicePath(service.service_id)} title={service.name}>
          <span class="dot" />
          <b>{service.name}</b>
          <Flapping service={service} />
        </Link>
        <p class="purpose" title={purpose}>
          <bdi>
            <Revealed text={purpose} />
          </bdi>
        </p>
      </th>
      <td class="count num" data-unit={tools === 1 ? 'tool' : 'tools'}>
        {tools === 0 ? null : tools}
      </td>
      <td class="use" title={use.sentence}>
        <UseAnswer service={service} use={use} />
      </td>
      <td class="worst num" title={block?.cause ?? service.cause}>
        <div>
          <State of={service} nowMs={nowMs} />
          {block === undefined ? null : <span class="blocked">; {block.cause}</span>}
        </div>
      </td>
      <td class={instances === '1' ? 'healthy num only' : 'healthy num'} title={countText(service)}>
        {instances}
      </td>
      <td class="owner">{ownerName(service.developer_handle ?? service.developer_id)}</td>
      <td class="version num" title={versions}>
        <bdi>{versions}</bdi>
      </td>
      <td class="protocol" title={protocols}>
        <bdi>{protocols}</bdi>
      </td>
      <td class="uptime num">{percent === null ? '' : `${percent === 100 ? percent : percent.toFixed(3)} %`}</td>
    </tr>
  )
}
