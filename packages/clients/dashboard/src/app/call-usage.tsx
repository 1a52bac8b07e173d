/** How long the calls of each instance take, and which services have no calls. */
import type { JSX } from 'preact'
import type { CallSummary } from './api.ts'
import { GROUPS_MAX, Unsuccessful } from './call-lists.tsx'
import { Section } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { agentPath, Link, servicePath } from './router.tsx'
import { useFirst } from './some.tsx'
import { clockTime, plural } from './words.ts'

const FIRST = 10

export const InstanceTimes = ({ summary: { instances = [] } }: { summary: CallSummary }): JSX.Element | null => {
  const [shown, more] = useFirst(instances, FIRST)
  const note =
    instances.length < GROUPS_MAX ? 'the slowest of each service first' : `the ${GROUPS_MAX} with the most calls`
  return shown.length === 0 ? null : (
    <Section title="By instance" note={note}>
      <div class="rows counts times">
        {shown.map(({ service, id, name, calls, mean_ms: meanMs, max_ms: maxMs, ...counts }) => (
          <Link key={`${id} ${name}`} href={agentPath(id)}>
            <span>
              <Revealed text={`${service}: ${name}`} />
            </span>{' '}
            <span class="num">
              <Unsuccessful {...counts} />
              {plural(calls, 'call')}, longest {maxMs.toLocaleString('en-US')} ms,{' '}
              <b>mean {meanMs.toLocaleString('en-US')} ms</b>
            </span>
          </Link>
        ))}
      </div>
      {more}
    </Section>
  )
}

export const Uncalled = ({
  summary: { uncalled },
  nowMs,
}: {
  summary: CallSummary
  nowMs: number
}): JSX.Element | null => {
  const [shown, more] = useFirst(uncalled?.services ?? [], FIRST)
  if (uncalled === undefined || shown.length === 0) return null
  const note = `since ${clockTime(uncalled.since, nowMs)}${uncalled.complete ? '' : ', in a log that may be incomplete'}`
  return (
    <Section title="Services without calls" note={note}>
      <div class="rows counts">
        {shown.map((service) => (
          <Link key={service} href={servicePath(service)}>
            <span>
              <Revealed text={service} />
            </span>
          </Link>
        ))}
      </div>
      {more}
    </Section>
  )
}
