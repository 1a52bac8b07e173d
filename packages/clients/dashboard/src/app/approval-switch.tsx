/** Turns approval on or off for the cluster. */
import type { ApprovedJson } from '@rollcall/answers'
import type { JSX } from 'preact'
import { useAction } from './action.tsx'
import { Section } from './parts.tsx'
import { useQuestion } from './question.tsx'
import { outcomeText, send, useMayChange } from './rule-changes.ts'
import { plural } from './words.ts'

const TURN_ON = {
  title: 'Turn approval on for the cluster?',
  text: 'This approves all definitions as they run now, unread. Every new or changed one then waits for an admin.',
  yes: 'Turn it on',
}
const TURN_OFF = {
  title: 'Turn approval off for the cluster?',
  text: 'Models then see and call every definition at once, also those that wait now.',
  yes: 'Turn it off',
}

const doneText = (required: boolean, { was_required: wasRequired, tools, skills, services }: ApprovedJson): string => {
  if (!required) return 'Turned off.'
  if (wasRequired) return 'It was on already.'
  const andSkills = skills ? ` and ${plural(skills, 'skill')}` : ''
  return `Approved ${plural(tools, 'tool')}${andSkills} of ${plural(services, 'service')}, as they run now.`
}

export const ApprovalSwitch = ({ isOn, onChanged }: { isOn: boolean; onChanged: () => void }): JSX.Element => {
  const { isRunning, run, result } = useAction()
  const { ask, dialog } = useQuestion()
  const onYes = (): void =>
    run(async () => {
      const answer = await send<ApprovedJson>('PUT', '/v1/approvals/required', { required: !isOn }).finally(onChanged)
      return outcomeText(doneText(!isOn, answer), answer)
    })
  return (
    <Section title={`Approval is ${isOn ? 'on' : 'off'}`}>
      <p class="quiet">
        While it is on, models neither see nor call a new or changed tool until an admin has read and approved it. The
        same holds for the instructions, the summary and the tags of a service.
      </p>
      {useMayChange() ? (
        <button type="button" disabled={isRunning} onClick={() => ask({ ...(isOn ? TURN_OFF : TURN_ON), onYes })}>
          Turn approval {isOn ? 'off' : 'on'}
        </button>
      ) : null}
      {result}
      {dialog}
    </Section>
  )
}
