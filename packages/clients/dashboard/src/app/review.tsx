/** The definitions of one service that wait for approval, and the button that approves exactly those on the screen. */

import type { ApprovalJson } from '@rollcall/answers'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { reload } from './live.ts'
import { Problem, Section } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { outcomeText, send, useMayChange } from './rule-changes.ts'
import { Changed, INSTRUCTIONS } from './tool-change.tsx'
import { type Approvals, type Definition, definitionsIn, type Waiting } from './waiting.ts'
import { plural } from './words.ts'

/** Nothing is folded away above the button, so a long list is approved in parts. */
const AT_ONCE = 50
const TITLES: Readonly<Record<string, string>> = {
  instructions: INSTRUCTIONS,
  summary: 'Summary of the service',
  tags: 'Tags of the service',
}

/** Shows nothing while nothing waits. */
export const Review = ({ waiting: { value, error, reload: onApproved } }: { waiting: Waiting }): JSX.Element | null => {
  if (value === undefined) return error === undefined ? null : <Problem error={error} />
  return <Held latest={value} onApproved={onApproved} />
}

/** Keeps the definitions that it has shown. A later answer replaces them only after a click. */
const Held = ({ latest, onApproved }: { latest: Approvals; onApproved: () => void }): JSX.Element | null => {
  const { isRunning, run, result } = useAction()
  const mayApprove = useMayChange()
  const [held, hold] = useState<Approvals | undefined>(latest)
  /** The answer at the time of an approval, which still lists what was approved. */
  const [spent, setSpent] = useState<Approvals>()
  const shown = definitionsIn(held).slice(0, AT_ONCE)
  const waiting = latest === spent ? [] : definitionsIn(latest)
  if (shown.length === 0 && waiting.length === 0 && spent === undefined) return null
  const [before, now] = [fingerprintsOf(definitionsIn(held)), fingerprintsOf(waiting)]
  const hasChanged = before.size !== now.size || [...before].some((one) => !now.has(one))
  const unseen = definitionsIn(held).length - shown.length
  const approve = ({ detail: clicks }: MouseEvent): void => {
    // The first half of a double click may have put other definitions and this button on the screen.
    if (clicks > 1) return
    run(async () => {
      const body = { service: held?.services[0]?.service_id, fingerprints: [...fingerprintsOf(shown)] }
      const answer = await send<ApprovalJson>('POST', '/v1/approvals', body)
      hold(undefined)
      setSpent(latest)
      onApproved()
      reload()
      const missed = shown.length - answer.approved
      const rest = missed > 0 ? ` ${missed} had changed again, or no longer waited.` : ''
      return outcomeText(`Approved ${plural(answer.approved, 'definition')}.${rest}`, answer)
    })
  }
  return (
    <Section title="Waits for approval">
      {shown.length === 0 ? null : (
        <>
          <ul class="tools">
            {shown.map(({ kind, name, fingerprint, change, fields, warnings }) => (
              <li key={fingerprint}>
                <Changed tool={name ?? TITLES[kind] ?? kind} change={change} fields={fields} />
                {warnings?.map((text) => (
                  <div key={text} class="problem" role="note">
                    <b>Warning:</b> <Revealed text={text} />
                  </div>
                ))}
              </li>
            ))}
          </ul>
          <p class="approve">
            {mayApprove ? (
              <button
                type="button"
                class="primary"
                disabled={isRunning || !shown.some(({ fingerprint }) => now.has(fingerprint))}
                onClick={approve}
              >
                Approve {plural(shown.length, 'definition')}
              </button>
            ) : null}
            <span class="quiet">
              Models neither see nor call what waits{mayApprove ? '' : ', until an admin approves it at a full node'}.
              {unseen > 0 ? ` ${plural(unseen, 'more definition')} will follow.` : ''}
            </span>
          </p>
        </>
      )}
      {result}
      {hasChanged ? (
        <p class="problem changed" role="alert">
          {shown.length > 0 ? 'What waits has changed since this was shown. ' : ''}
          {waiting.length === 0 ? 'Nothing waits now.' : `${waitText(waiting.length)} now.`}{' '}
          <button type="button" disabled={isRunning} onClick={() => hold(latest)}>
            Show what waits now
          </button>
        </p>
      ) : null}
    </Section>
  )
}

const fingerprintsOf = (definitions: readonly Definition[]): ReadonlySet<string> =>
  new Set(definitions.map(({ fingerprint }) => fingerprint))

export const waitText = (count: number): string => `${plural(count, 'definition')} ${count === 1 ? 'waits' : 'wait'}`
