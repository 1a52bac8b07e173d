/** Parts that several views share. */
import type { ComponentChildren } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { ApiError, Entity, History, Transition } from './api.ts'
import { useApi } from './api.ts'
import type { Snippet } from './commands.ts'
import { splitWords } from './hits.ts'
import { type RegistryEvent, reload } from './live.ts'
import { blocksOf } from './ribbon.ts'
import { agentPath, Link, servicePath } from './router.tsx'
import { causeText, countText, healthPairs, serviceName, serviceTone } from './service-words.ts'
import { agentName, ago, clockTime, eventText, type Phrase } from './words.ts'

/** The current time. Renders again every second while the page is visible. */
export const useNow = (): number => {
  const [nowMs, setNowMs] = useState(Date.now())
  useEffect(() => {
    const timer = setInterval(() => {
      if (!document.hidden) setNowMs(Date.now())
    }, 1_000)
    return () => clearInterval(timer)
  }, [])
  return nowMs
}

/**
 * Holds a list back while the pointer is over it, so that nothing moves under a click. A list for another `question` is
 * shown at once.
 */
export const useSteady = <T,>(
  value: T,
  question?: string,
): readonly [T, { onPointerEnter: () => void; onPointerLeave: () => void }] => {
  const [isHeld, setIsHeld] = useState(false)
  const shown = useRef({ value, question })
  if (!isHeld || shown.current.question !== question) shown.current = { value, question }
  return [shown.current.value, { onPointerEnter: () => setIsHeld(true), onPointerLeave: () => setIsHeld(false) }]
}

/** Transitions of the last day for the first 100 entities, by id. */
export const useHistories = (entities: readonly Pick<Entity, 'entity_id'>[], version: unknown): Histories => {
  const ids = entities
    .slice(0, 100)
    .map(({ entity_id }) => entity_id)
    .join(',')
  const { value, error } = useApi<History>(
    ids === '' ? undefined : `/v1/history?limit=1000&entity_id=${encodeURIComponent(ids)}`,
    version,
  )
  return useMemo(() => {
    const of = new Map<string, Transition[]>(ids.split(',').map((id) => [id, []]))
    for (const transition of value?.transitions ?? []) {
      const list = of.get(transition.entity_id) ?? []
      list.push(transition)
      of.set(transition.entity_id, list)
    }
    const completeSinceMs = value === undefined ? undefined : Date.parse(value.complete_since)
    return { of, completeSinceMs, error: value === undefined ? error : undefined }
  }, [ids, value, error])
}

export interface Histories {
  /** Has no value for entities whose history was not requested. */
  readonly of: ReadonlyMap<string, readonly Transition[]>
  readonly completeSinceMs: number | undefined
  /** Present if the histories could not be loaded. A failed update keeps the old ones. */
  readonly error: ApiError | undefined
}

interface RibbonProps {
  readonly entity: Entity
  readonly histories: Histories
  readonly nowMs: number
}

/** The last 24 hours of an agent. Views render every second, but the blocks change at most once per minute. */
export const Ribbon = ({ entity, histories, nowMs }: RibbonProps) => {
  const minuteMs = Math.ceil(nowMs / 60_000) * 60_000
  return useMemo(() => ribbonOf({ entity, histories, nowMs: minuteMs }), [entity, histories, minuteMs])
}

const ribbonOf = ({ entity, histories: { of, completeSinceMs }, nowMs }: RibbonProps) => {
  const transitions = of.get(entity.entity_id)
  if (completeSinceMs === undefined || transitions === undefined) return <div class="ribbon" />
  const blocks = blocksOf({
    transitions,
    status: entity.status,
    registeredMs: Date.parse(entity.registered_at),
    completeSinceMs,
    nowMs,
  })
  const silent = blocks.filter(({ state }) => state === 'silent').length
  const label = silent === 0 ? 'Alive during the last 24 hours' : `Silent in ${silent} of the last 48 half hours`
  const timeOf = (ms: number): string => clockTime(new Date(ms).toISOString(), nowMs)
  return (
    <div class="ribbon" role="img" aria-label={label}>
      {blocks.map(({ fromMs, toMs, state }) => (
        <i key={fromMs} class={state} title={`${timeOf(fromMs)} to ${timeOf(toMs)}: ${state}`} />
      ))}
    </div>
  )
}

export const AgentRow = ({ entity, histories, nowMs }: RibbonProps) => (
  <Link
    class={`row ${entity.status === 'active' && entity.suspect !== true ? '' : 'silent'}`}
    href={agentPath(entity.entity_id, entity.registry?.name)}
  >
    <div>
      <div class="name">
        <span class="dot" />
        <b>
          <Marked text={agentName(entity)} words={entity.matched} />
        </b>
        {entity.registry === undefined ? null : <span class="tag linked">in {entity.registry.name}</span>}
        {entity.category === '' ? null : <span class="tag">{entity.category}</span>}
        {entity.suspect === true ? <span class="tag warning">suspect</span> : null}
        {entity.duplicate_instance ? <span class="tag warning">two processes</span> : null}
        {entity.observed_by === undefined ? null : <span class="tag">observed by {entity.observed_by}</span>}
      </div>
      <p>
        {entity.last_rejection?.signed === true ? (
          'Its last heartbeat was rejected because of its time.'
        ) : (
          <Marked text={entity.summary} words={entity.matched} />
        )}
      </p>
      <MatchedTools hit={entity} />
    </div>
    <Ribbon entity={entity} histories={histories} nowMs={nowMs} />
    <div class="when num">
      <b>{entity.last_heartbeat === null ? 'never alive' : ago(entity.last_heartbeat, nowMs)}</b>
      {entity.registry === undefined ? null : <small class="says">says {entity.registry.name}</small>}
    </div>
  </Link>
)

const MatchedTools = ({ hit }: { hit: Entity }) => (
  <>
    {hit.matched_tools?.map(({ name, description = '' }, at) => (
      <p key={at}>
        <bdi class="mono matched-tool">{name}</bdi> <Marked text={description} words={hit.matched} />
      </p>
    ))}
  </>
)

/** Addresses that the row of a service names. */
const ADDRESSES = 3

/** A service in the results of a search. */
export const ServiceRow = ({ hit, service }: { hit: Entity; service: NonNullable<Entity['service']> }) => {
  const addresses = service.instances
    .slice(0, ADDRESSES)
    .map(({ entity_url: url, suspect }) => (suspect ? `${url} (suspect)` : url))
  const more = service.instances_total - addresses.length
  return (
    <Link class={`row service ${serviceTone(service)}`} href={servicePath(service.service_id)}>
      <div>
        <div class="name">
          <span class="dot" />
          <b>
            <Marked text={serviceName(service)} words={hit.matched} />
          </b>
          {service.status === 'healthy' ? null : <span class="tag warning">{causeText(service)}</span>}
        </div>
        <p>
          <Marked text={hit.summary} words={hit.matched} />
        </p>
        <MatchedTools hit={hit} />
        <p class="addresses num">{addresses.join(', ') + (more > 0 ? ` and ${more} more` : '')}</p>
      </div>
      <div class="when num">
        <b>{countText(service)}</b>
      </div>
    </Link>
  )
}

export const Phrases = ({ phrases }: { phrases: readonly Phrase[] }) => (
  <>
    {phrases.map(({ text, tone }, i) => (
      <span key={i} class={tone ?? ''}>
        {text}{' '}
      </span>
    ))}
  </>
)

export const HealthData = ({ health }: Pick<Entity, 'health'> | { health: undefined }) => (
  <>
    {healthPairs(health).map(([name, text]) => (
      <span key={name} class="pair num">
        <bdi>{name}</bdi> <bdi>{text}</bdi>{' '}
      </span>
    ))}
  </>
)

/** Names and values. Empty values are left out. */
export const FactList = ({ facts }: { facts: readonly (readonly [string, ComponentChildren])[] }) => (
  <dl>
    {facts.map(([name, value]) =>
      value === undefined || value === '' ? null : (
        <div key={name}>
          <dt>{name}</dt>
          <dd class="num">{value}</dd>
        </div>
      ),
    )}
  </dl>
)

export const useTitle = (name: string | undefined): void => {
  useEffect(() => {
    if (name !== undefined) document.title = `${name} · rollcall`
  }, [name])
}

/** A text with the words that a search matched emphasized. */
const Marked = ({ text, words = [] }: { text: string; words?: readonly string[] | undefined }) => (
  <>{splitWords(text).map((part, i) => (words.includes(part) ? <mark key={i}>{part}</mark> : part))}</>
)

export const Section = ({ title, note, children }: { title: string; note?: string; children: ComponentChildren }) => (
  <section aria-label={title}>
    <h2>
      {title} {note === undefined ? null : <small class="num">{note}</small>}
    </h2>
    {children}
  </section>
)

/** The reason why a list is missing or old. */
export const Problem = ({ error }: { error: ApiError }) => {
  const [repeated, setRepeated] = useState<ApiError>()
  const repeat = (): void => {
    setRepeated(error)
    reload()
  }
  return (
    <p class="problem" role="alert">
      {error.code === 'node_not_ready'
        ? 'This node is joining its cluster. Agents appear here as soon as it has received them.'
        : error.message}{' '}
      {error.code === 'unreachable' ? (
        <button type="button" disabled={repeated === error} onClick={repeat}>
          Try again
        </button>
      ) : null}
    </p>
  )
}

export const Unreachable = () => (
  <>
    <h1 class="gone">This node does not answer.</h1>
    <div>
      <p>The page connects again by itself. Check that the node runs, or open the same page on another node.</p>
    </div>
  </>
)

/** Browsers offer the clipboard only over HTTPS and on this machine. Elsewhere a click selects the text. */
const canCopy = navigator.clipboard !== undefined

/** Texts to copy, each with its purpose above. */
export const Snippets = ({ snippets }: { snippets: readonly Snippet[] }) => (
  <>
    {snippets.map(({ label, text }) => (
      <div key={text} class="snippet">
        <span>{label}</span>
        <Copy label={label} text={text} />
      </div>
    ))}
  </>
)

/** Copies a text, and says so for a moment. */
export const Copy = ({ label, text }: { label: string; text: string }) => {
  const [isCopied, setIsCopied] = useState(false)
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text)
    setIsCopied(true)
    setTimeout(() => setIsCopied(false), 1_500)
  }
  return (
    <div class="copy">
      <code>{text}</code>
      {canCopy ? (
        <button type="button" onClick={() => void copy()} aria-label={`Copy: ${label}`}>
          {isCopied ? 'Copied' : 'Copy'}
        </button>
      ) : null}
    </div>
  )
}

/** One line of the event list. `href` leads to this event in the feed. */
export const EventItem = ({ event, nowMs, href }: { event: RegistryEvent; nowMs: number; href?: string }) => {
  const { at, entity_id, service_id, developer_id, handle, name } = event
  const subject = (
    <b>
      <bdi>{entity_id === undefined ? (name ?? handle ?? developer_id) : agentName({ entity_id, name })}</bdi>
    </b>
  )
  const path = entity_id === undefined ? service_id && servicePath(service_id) : agentPath(entity_id)
  const time = (
    <time class="num" dateTime={at}>
      {clockTime(at, nowMs)}
    </time>
  )
  return (
    <li>
      {href === undefined ? (
        time
      ) : (
        <Link class="permalink" href={href} title="Link to this event">
          {time}
        </Link>
      )}
      <span>
        {path === undefined ? subject : <Link href={path}>{subject}</Link>} {eventText(event)}
      </span>
    </li>
  )
}
