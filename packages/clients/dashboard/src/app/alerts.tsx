/** Who is told when something dies, and what they were told. */
import type { AlertsSchema, Received } from '@rollcall/answers'
import { useApi } from './api.ts'
import { Problem, Section, useNow } from './parts.tsx'
import { agentPath, Link, servicePath } from './router.tsx'
import { ago, duration, plural } from './words.ts'

export type Overview = Received<typeof AlertsSchema>
type Delivery = Overview['deliveries'][number]

/** Deliveries cause no events of the registry. */
const RELOAD_MS = 3_000

const UNTIL = new Intl.DateTimeFormat('en-US', { dateStyle: 'medium', timeStyle: 'short', hourCycle: 'h23' })

export const untilText = (time: string): string => UNTIL.format(new Date(time))

export const Alerts = () => {
  const nowMs = useNow()
  const { value, error } = useApi<Overview>('/v1/alerts', Math.floor(nowMs / RELOAD_MS))
  return (
    <main class="single">
      <h1 aria-live="polite">{value === undefined ? 'Alerts' : headline(value)}</h1>
      <div>
        {error === undefined ? null : <Problem error={error} />}
        {value === undefined ? null : <Lists {...value} nowMs={nowMs} />}
      </div>
    </main>
  )
}

const headline = ({ receivers, deliveries }: Overview): string => {
  if (receivers.length === 0) return 'This node sends no alerts.'
  // An event that waits for its first attempt says nothing about its receiver.
  const tried = deliveries.filter(({ state, error }) => state === 'delivered' || error !== undefined)
  const failing = receivers.filter(({ name }) => tried.find((one) => one.receiver === name)?.error !== undefined)
  if (failing.length === 0) return `Alerts go to ${plural(receivers.length, 'receiver')}.`
  return `Alerts do not reach ${failing.map(({ name }) => name).join(', ')}.`
}

const Lists = ({ receivers, mutes, deliveries, nowMs }: Overview & { readonly nowMs: number }) => {
  if (receivers.length === 0)
    return (
      <p class="quiet">
        Give every full node the setting <code>alerts.webhook_url</code>, then run <code>rollcall alerts test</code>.
      </p>
    )
  return (
    <>
      <Section title="Receivers">
        <ul class="alerts">
          {receivers.map(({ name, format, nodes, waiting }, at) => (
            <li key={at}>
              <b>{name}</b> <span class="tag">{format}</span>{' '}
              {waiting === 0 ? null : <span class="tag warning">{waiting} waiting</span>}
              <p>{nodes.length === 0 ? 'It answered that it is gone.' : `Sent by ${nodes.join(' or ')}`}</p>
            </li>
          ))}
        </ul>
      </Section>
      {mutes.length === 0 ? null : (
        <Section title="Muted">
          <ul class="alerts">
            {mutes.map(({ service_id, name, reason, until }) => (
              <li key={service_id + until}>
                <Link href={servicePath(service_id)}>{name}</Link> until {untilText(until)}
                {reason === '' ? null : <p>{reason}</p>}
              </li>
            ))}
          </ul>
        </Section>
      )}
      <Section title="Recent deliveries">
        {deliveries.length === 0 ? (
          <p class="quiet">Nothing was sent in the last three days.</p>
        ) : (
          <ul class="alerts">
            {deliveries.map((delivery) => (
              <DeliveryItem key={delivery.id} delivery={delivery} nowMs={nowMs} />
            ))}
          </ul>
        )}
      </Section>
    </>
  )
}

const pathOf = (subject: string): string => {
  if (subject.startsWith('token:')) return '/teams'
  if (!subject.startsWith('zns:')) return '/nodes'
  return subject.startsWith('zns:service:') ? servicePath(subject) : agentPath(subject)
}

const DeliveryItem = ({ delivery, nowMs }: { readonly delivery: Delivery; readonly nowMs: number }) => {
  const { receiver, state, attempts, node, at, next_attempt_at: next, error, event_count: count, events } = delivery
  const facts = [
    `${ago(at, nowMs)} by ${node}`,
    ...(attempts > 1 ? [`attempt ${attempts}`] : []),
    ...(error === undefined ? [] : [error]),
    ...(next === undefined || Date.parse(next) <= nowMs ? [] : [`again in ${duration(Date.parse(next) - nowMs)}`]),
  ]
  return (
    <li>
      <b>{receiver}</b> <span class={error === undefined ? 'tag' : 'tag warning'}>{state}</span>
      <p class="num">{facts.join(' · ')}</p>
      {count === 0 ? <div>Test message</div> : null}
      {events.map(({ id, subject, text }) => (
        <div key={id}>
          <Link href={pathOf(subject)}>{text}</Link>
        </div>
      ))}
      {count > events.length ? <p>and {plural(count - events.length, 'more event')}</p> : null}
    </li>
  )
}
