/** The services in which something waits for approval. One is open at a time, so no other can slip under its button. */
import type { JSX } from 'preact'
import { useRef } from 'preact/hooks'
import { ApprovalSwitch } from './approval-switch.tsx'
import { useLive } from './live.ts'
import { Problem, Section, useNow, useSteady } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { Review, waitText } from './review.tsx'
import { Link, servicePath, useUrl } from './router.tsx'
import { useFirst } from './some.tsx'
import { type Approvals, definitionsIn, useWaiting } from './waiting.ts'
import { plural } from './words.ts'

const REFRESH_MS = 5_000
const FIRST = 20

export const ApprovalsPage = (): JSX.Element => {
  const live = useLive()
  const { value, error, reload } = useWaiting('', `${live.version} ${Math.floor(useNow() / REFRESH_MS)}`)
  const first = useRef<string>(undefined)
  first.current ??= value?.services[0]?.service
  const service = useUrl().searchParams.get('service') || first.current
  const entry = value?.services.find((one) => one.service === service)
  const lastEvent = live.events.find((event) => entry !== undefined && event.service_id === entry.service_id)
  return (
    <main class="approvals">
      <h1 aria-live="polite">{value === undefined ? 'Approvals' : headline(value)}</h1>
      <div>
        {error === undefined ? null : <Problem error={error} />}
        {service === undefined ? null : (
          <Open key={service} service={service} version={`${entry?.waiting} ${lastEvent?.cursor}`} />
        )}
      </div>
      {value === undefined ? null : (
        <aside>
          <Queue services={value.services} open={service} />
          <ApprovalSwitch isOn={value.required} onChanged={reload} />
        </aside>
      )}
    </main>
  )
}

const headline = ({ required, services }: Approvals): string => {
  if (!required) return 'Approval is off, so every change of a tool reaches models at once.'
  if (services.length === 0) return 'Nothing waits for approval.'
  return `${waitText(services.reduce((sum, { waiting }) => sum + waiting, 0))} in ${plural(services.length, 'service')}.`
}

const Open = ({ service, version }: { service: string; version: unknown }): JSX.Element => {
  const waiting = useWaiting(service, version)
  const isDone = waiting.value !== undefined && definitionsIn(waiting.value).length === 0
  return (
    <>
      <p class="subject">
        <Link class="inline" href={servicePath(service)}>
          <Revealed text={service} />
        </Link>{' '}
        {isDone ? <span class="tag">nothing waits</span> : null}
      </p>
      <Review waiting={waiting} />
    </>
  )
}

const Queue = ({
  services,
  open,
}: {
  services: Approvals['services']
  open: string | undefined
}): JSX.Element | null => {
  const [steady, handlers] = useSteady(services)
  const [shown, more] = useFirst(steady, FIRST)
  return shown.length === 0 ? null : (
    <Section title="Services" note="definitions that wait">
      <div class="rows counts" {...handlers}>
        {shown.map(({ service, waiting }) => (
          <Link
            key={service}
            href={`/approvals?${new URLSearchParams({ service })}`}
            aria-current={service === open ? 'true' : undefined}
          >
            <span>
              <Revealed text={service} />
            </span>{' '}
            <span class="num">{waiting.toLocaleString('en-US')}</span>
          </Link>
        ))}
      </div>
      {more}
    </Section>
  )
}
