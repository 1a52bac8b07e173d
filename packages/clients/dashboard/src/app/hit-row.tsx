/** One result of a search: a service, or an instance that the search did not group. */

import { blockOf } from '@rollcall/utils/service-use'
import type { Entity } from './api.ts'
import { splitWords } from './hits.ts'
import { agentPath, Link, servicePath } from './router.tsx'
import { countText, stateText, toneOf } from './service-words.ts'
import { agentName } from './words.ts'

/** Addresses that the row of a service names. */
const ADDRESSES = 3

const addressesOf = ({ service, entity_url }: Entity): string => {
  if (service === undefined) return entity_url
  const addresses = service.instances
    .slice(0, ADDRESSES)
    .map(({ entity_url: url, suspect, failing }) => url + (suspect ? ' (suspect)' : '') + (failing ? ' (failing)' : ''))
  const more = service.instances_total - addresses.length
  return addresses.join(', ') + (more > 0 ? ` and ${more} more` : '')
}

export const HitRow = ({ hit }: { hit: Entity }) => {
  const { service, registry, matched } = hit
  const { state } = service ?? hit
  return (
    <Link
      class={`row ${toneOf(state)}`}
      href={service === undefined ? agentPath(hit.entity_id, registry?.name) : servicePath(service.service_id)}
    >
      <div>
        <div class="name">
          <span class="dot" />
          <b>
            <Marked text={service?.title ?? agentName(hit)} words={matched} />
          </b>
          {registry === undefined ? null : <span class="tag linked">in {registry.name}</span>}
          {hit.category === '' ? null : <span class="tag">{hit.category}</span>}
          {service && blockOf(service) ? <span class="tag warning">not callable</span> : null}
          {hit.duplicate_instance ? <span class="tag warning">two processes</span> : null}
          {hit.observed_by === undefined || service !== undefined ? null : (
            <span class="tag">observed by {hit.observed_by}</span>
          )}
        </div>
        <p>
          {hit.last_rejection?.signed === true ? (
            'Its last heartbeat was rejected because of its time.'
          ) : (
            <Marked text={hit.summary} words={matched} />
          )}
        </p>
        {hit.matched_tools?.map(({ name, description = '' }, at) => (
          <p key={at}>
            <bdi class="mono matched-tool">{name}</bdi> <Marked text={description} words={matched} />
          </p>
        ))}
        <p class="addresses num">{addressesOf(hit)}</p>
      </div>
      <div class="when num">
        <b>{stateText(state)}</b>
        {service === undefined ? null : <small class="says">{countText(service)}</small>}
        {registry === undefined ? null : <small class="says">says {registry.name}</small>}
      </div>
    </Link>
  )
}

/** A text with the words that a search matched emphasized. */
const Marked = ({ text, words = [] }: { text: string; words?: readonly string[] | undefined }) => (
  <>{splitWords(text).map((part, i) => (words.includes(part) ? <mark key={i}>{part}</mark> : part))}</>
)
