/** Who called which tool. A node can read its log for seconds to answer, so the page does not load again by itself. */

import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { type CallLog, type CallSummary, type Loaded, useApi } from './api.ts'
import { CallChart } from './call-chart.tsx'
import { CallFilters } from './call-filters.tsx'
import { CallGroups, CallTable } from './call-lists.tsx'
import { apiQuery, FILTERS, spanOf } from './call-query.ts'
import { InstanceTimes, Uncalled } from './call-usage.tsx'
import { isAdmin, LoginForm } from './login.tsx'
import { Section } from './parts.tsx'
import { useUrl } from './router.tsx'
import { currentSession } from './session.ts'
import { clockTime, nodeName, plural } from './words.ts'

const FIRST = 50
const LIMIT_MAX = 1_000

export const Calls = (): JSX.Element =>
  currentSession().caller === undefined ? (
    <main class="single">
      <h1>Log in to see calls.</h1>
      <div>
        <LoginForm label="Token" />
        <p class="quiet">Only its caller, the team of its service and admins see a call.</p>
      </div>
    </main>
  ) : (
    <Report />
  )

/** Leaves out the answer for earlier filters, which would pass for one of these. */
const useAnswer = <T,>(path: string, version: number): Loaded<T> => {
  const loaded = useApi<T>(path, version)
  return loaded.path === path ? loaded : {}
}

const Report = (): JSX.Element => {
  const query = useUrl().searchParams
  const [round, setRound] = useState(0)
  const [expanded, expand] = useState<string>()
  const [asked, span] = [`${apiQuery(query)}`, spanOf(query)]
  const limit = expanded === asked ? LIMIT_MAX : FIRST
  const counted = useAnswer<CallSummary>(`/v1/audit/calls/summary?${asked}`, round)
  const listed = useAnswer<CallLog>(`/v1/audit/calls?${asked}&limit=${limit}`, round)
  const [summary, log, error] = [counted.value, listed.value, counted.error ?? listed.error]
  const nowMs = useMemo(Date.now, [summary])
  const when = `${FILTERS.some((name) => query.has(name)) ? 'with these filters ' : ''}in the last ${span.text}`
  return (
    <main class="single tight call-log">
      <h1 aria-live="polite">
        {summary === undefined ? (error === undefined ? 'Counting…' : 'No answer yet.') : headline(summary, when)}
        {isAdmin() ? null : <span class="rest">You see your own calls, and those of the services of your teams.</span>}
      </h1>
      <div>
        <CallFilters query={query} onRefresh={() => setRound(round + 1)} />
        {[...(error === undefined ? [] : [error.message]), ...missingIn(summary, log, nowMs)].map((text) => (
          <p key={text} class="problem" role="alert">
            {text}
          </p>
        ))}
        {summary === undefined || summary.times.length === 0 ? null : (
          <>
            <CallChart summary={summary} seconds={span.seconds} nowMs={nowMs} />
            <CallGroups summary={summary} query={query} />
            <InstanceTimes summary={summary} />
          </>
        )}
        {summary === undefined ? null : <Uncalled summary={summary} nowMs={nowMs} />}
        {log === undefined || (log.calls.length === 0 && !log.has_more) ? null : (
          <Section title="Latest calls" note={log.has_more ? 'earlier ones may match too' : ''}>
            <CallTable calls={log.calls} />
            {log.calls.length === FIRST && log.has_more && limit === FIRST ? (
              <p class="more">
                <button type="button" onClick={() => expand(asked)}>
                  Show up to {LIMIT_MAX.toLocaleString('en-US')}
                </button>
              </p>
            ) : null}
          </Section>
        )}
      </div>
    </main>
  )
}

const headline = ({ times, complete, unanswered }: CallSummary, when: string): string => {
  const sumOf = (count: 'calls' | 'failed' | 'refused'): number =>
    times.reduce((sum, one) => sum + (one[count] ?? 0), 0)
  const calls = sumOf('calls')
  const isWhole = complete && unanswered.length === 0
  if (calls === 0) return `No calls ${isWhole ? '' : 'found '}${when}.`
  const sentenceOn = (kind: 'failed' | 'refused'): string =>
    sumOf(kind) === 0 ? '' : ` ${sumOf(kind).toLocaleString('en-US')} ${kind}.`
  return `${isWhole ? '' : 'At least '}${plural(calls, 'call')} ${when}.${sentenceOn('failed')}${sentenceOn('refused')}`
}

/** Returns a sentence for each reason why calls are missing. */
const missingIn = (summary: CallSummary | undefined, log: CallLog | undefined, nowMs: number): readonly string[] => {
  const silent = [...new Set([summary, log].flatMap((answer) => answer?.unanswered.map(nodeName) ?? []))]
  return [
    ...(silent.length === 0
      ? []
      : [`The calls at ${silent.join(', ')} are missing, because no answer came from there.`]),
    ...((summary ?? log)?.gaps ?? []).map(
      (gap) => `${nodeName(gap)} left the cluster (${clockTime(gap.gone_at, nowMs)}). Its calls are missing for good.`,
    ),
    ...(summary?.complete === false
      ? ['The counts are too low, because a node has more calls than it can read in time. Choose a shorter period.']
      : []),
  ]
}
