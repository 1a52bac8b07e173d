/** Calls counted by service, tool and caller, and single calls. */
import { callerText, kindOfOutcome, outcomeText } from '@rollcall/utils/call-words'
import type { JSX } from 'preact'
import type { CallLog, CallSummary } from './api.ts'
import { callsPath } from './call-query.ts'
import { Section } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { Link, servicePath } from './router.tsx'
import { useFirst } from './some.tsx'
import { dateText, preciseTime } from './words.ts'

const FIRST = 6
/** A node sends no more of each list. */
export const GROUPS_MAX = 200

interface Counts {
  readonly calls: number
  readonly failed: number
  readonly refused: number
}

export const Unsuccessful = ({ failed, refused }: Omit<Counts, 'calls'>): JSX.Element => (
  <>
    {failed === 0 ? null : <span class="tag warning">{failed.toLocaleString('en-US')} failed</span>}{' '}
    {refused === 0 ? null : <span class="tag">{refused.toLocaleString('en-US')} refused</span>}{' '}
  </>
)

interface Group extends Counts {
  readonly text: string
  readonly filter: Readonly<Record<string, string>>
}

export const CallGroups = ({ summary, query }: { summary: CallSummary; query: URLSearchParams }): JSX.Element => {
  const services = summary.services.map(({ service, ...counts }) => ({ text: service, filter: { service }, ...counts }))
  const tools = summary.tools.map(({ service, tool, ...counts }) => ({
    text: `${service}:${tool}`,
    filter: { service, tool },
    ...counts,
  }))
  const callers = summary.callers.map((one) => ({ text: callerText(one), filter: { caller: one.subject }, ...one }))
  return (
    <div class="groups">
      <Groups title="By service" groups={services} query={query} />
      <Groups title="By tool" groups={tools} query={query} />
      <Groups title="By caller" groups={callers} query={query} />
    </div>
  )
}

const Groups = ({
  title,
  groups,
  query,
}: {
  title: string
  groups: readonly Group[]
  query: URLSearchParams
}): JSX.Element => {
  const [shown, more] = useFirst(groups, FIRST)
  return (
    <Section title={title} note={groups.length < GROUPS_MAX ? '' : `the ${GROUPS_MAX} with the most calls`}>
      <div class="rows counts">
        {shown.map(({ text, filter, calls, ...counts }, at) => (
          <Link key={at} href={callsPath(filter, query)}>
            <span>
              <Revealed text={text} />
            </span>{' '}
            <span class="num">
              <Unsuccessful {...counts} />
              {calls.toLocaleString('en-US')}
            </span>
          </Link>
        ))}
      </div>
      {more}
    </Section>
  )
}

const TONES = { ok: 'alive', failed: 'silent', refused: 'stopped', unfinished: 'stopped' } as const

const Detail = ({ label, text }: { label: string; text: string | undefined }): JSX.Element | null =>
  text === undefined ? null : (
    <small title={`${label}: ${text}`}>
      <Revealed text={text} />
    </small>
  )

export const CallTable = ({ calls }: Pick<CallLog, 'calls'>): JSX.Element => (
  <div class="rows">
    <table class="dense calls">
      <thead>
        <tr>
          {['Time', 'Tool', 'Outcome', 'Caller', 'Duration', 'Node'].map((title) => (
            <th key={title} scope="col">
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {calls.map(({ id, at, service, tool, outcome, actor, duration_ms: ms, node, ...more }) => (
          <tr key={id} class={TONES[kindOfOutcome(outcome)]}>
            <td class="num" title={`Call ${id}`}>
              {dateText(Date.parse(at))}, {preciseTime(at)}
              <Detail label="Request" text={more.request_id} />
            </td>
            <th scope="row">
              <Link href={servicePath(service)} title={`${service}:${tool}`}>
                <Revealed text={`${service}:${tool}`} />
              </Link>
              <Detail label="Instance" text={more.instance?.name} />
            </th>
            <td class="worst">
              <b class="state">{outcomeText({ outcome, ...more }).replaceAll('_', ' ')}</b>
              <Detail label="Task" text={more.task && `task ${more.task}`} />
              <Detail label="Refusal" text={more.refusal?.replaceAll('_', ' ')} />
              <Detail label="Guard" text={more.guard?.name} />
              <Detail label="Verdict" text={more.guard && `${more.guard.verdict} after ${more.guard.duration_ms} ms`} />
            </td>
            <td title={`${actor.subject} from ${actor.address}`}>
              <Revealed text={callerText(actor)} />
            </td>
            <td class="num">{ms === undefined ? '' : `${ms.toLocaleString('en-US')} ms`}</td>
            <td>
              {node.name}
              <Detail label="Source" text={more.from_watcher ? 'as its watcher reports' : undefined} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  </div>
)
