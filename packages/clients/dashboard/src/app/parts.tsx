/** Parts that several views share. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { ApiError, Entity, Health } from './api.ts'
import type { Snippet } from './commands.ts'
import { type RegistryEvent, reload } from './live.ts'
import { agentPath, Link, servicePath } from './router.tsx'
import { healthPairs, stateText } from './service-words.ts'
import { agentName, clockTime, duration, eventText, type Phrase } from './words.ts'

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

/** "down for 5 min: it exited". The cause can be text of the owner. */
export const State = ({ of: { state, since, cause }, nowMs }: { of: Health; nowMs: number }) => (
  <>
    <b class="state">{stateText(state)}</b>
    {since === undefined ? '' : ` for ${duration(nowMs - Date.parse(since))}`}
    {cause === undefined ? '' : ': '}
    <bdi>{cause}</bdi>
  </>
)

export const Pages = ({ page, pages, pathOf }: { page: number; pages: number; pathOf: (page: number) => string }) =>
  page === 1 && pages <= 1 ? null : (
    <p class="more pages num">
      {page > 1 ? <Link href={pathOf(Math.max(1, Math.min(page - 1, pages)))}>Previous</Link> : null}
      <span class="quiet">
        Page {page} of {Math.max(1, pages)}
      </span>
      {page < pages ? <Link href={pathOf(page + 1)}>Next</Link> : null}
    </p>
  )

export const Phrases = ({ phrases }: { phrases: readonly Phrase[] }) => (
  <>
    {phrases.map(({ text, tone }, i) => (
      <span key={i} class={tone ?? ''}>
        <bdi>{text}</bdi>{' '}
      </span>
    ))}
  </>
)

/** A sentence of the node or of the command, in which backticks mark what one types. */
export const WithCode = ({ text }: { text: string }) => (
  <>{text.split('`').map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}</>
)

export const HealthData = ({ health }: Pick<Entity, 'health'>) => (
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
        ? 'This node is joining its cluster. Services appear here as soon as it has received them.'
        : error.message}{' '}
      {error.code === 'unreachable' ? (
        <button type="button" disabled={repeated === error} onClick={repeat}>
          Try again
        </button>
      ) : null}
    </p>
  )
}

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

export const subjectOf = ({ entity_id, developer_id, handle, name }: RegistryEvent): string | undefined =>
  entity_id === undefined ? (name ?? handle ?? developer_id) : agentName({ entity_id, name })

/** One line of the event list. `href` leads to this event in the feed. */
export const EventItem = ({ event, nowMs, href }: { event: RegistryEvent; nowMs: number; href?: string }) => {
  const { at, entity_id, service_id } = event
  const subject = (
    <b>
      <bdi>{subjectOf(event)}</bdi>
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
