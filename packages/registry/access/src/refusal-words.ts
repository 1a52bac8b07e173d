/** The refusals of `decide`, as callers and operators read them. */
import { ANONYMOUS, allows, type EntityView, type Principal } from '@rollcall/core'
import { cutText, type Disable, foldText, type Guard, type InForce, revealed } from '@rollcall/protocol'
import type { Policy } from './policy.ts'
import { type Refusal, refusal } from './refusal.ts'
import { titleOfScope } from './snapshot.ts'

/** Spelling out makes a reason longer, and it must still fit into an alert. */
const REASON_CHARS_MAX = 400

const hasDisabled = (what: string, { isOfAdmin, reason }: Disable): string =>
  `${isOfAdmin ? 'an admin' : 'its team'} has disabled ${what}${reason && ` (${cutText(revealed(reason), REASON_CHARS_MAX)})`}`

const toEnable = ({ isOfAdmin }: Disable): string =>
  `${isOfAdmin ? 'An admin' : 'Its team'} can take that back with \`rollcall service enable\`.`

export const disabled = (rule: InForce<Disable>, what: 'service' | 'tool'): Refusal => {
  const named = what === 'service' && rule.service === '' ? 'all services of the team' : `the ${what}`
  return refusal('disabled', hasDisabled(named, rule), toEnable(rule), rule)
}

export const partlyDisabled = (rule: InForce<Disable>): Refusal =>
  refusal(
    'disabled',
    `${hasDisabled(`the tool ${rule.tools}`, rule)}, and the relay cannot tell which tool a request reaches`,
    toEnable(rule),
    rule,
  )

export const notAllowed = ({ allows: limited, scope }: Policy): Refusal =>
  refusal(
    'not_allowed',
    'no rule of the service allows it to a team of yours; ask the owner of the service or an admin for access',
    `${limited?.limit.isOfAdmin ? 'An admin' : 'Its team'} can allow it with \`rollcall service allow ${titleOfScope(scope)} TEAM\`.`,
    limited?.limit,
  )

export const noneAllowed = (policy: Policy): Refusal => ({
  ...notAllowed(policy),
  message: 'no rule allows it to any team',
})

const OTHER_ID = '; its watcher has an allowed name but another id, because its files have moved or it has another key'

export const otherWatcher = ({ watchers }: Policy, { record }: EntityView): Refusal => {
  const own = foldText(record.profile.observedBy ?? '')
  const hasAllowedName = watchers?.listed.some(({ name }) => name !== '' && foldText(name) === own)
  return refusal(
    'other_watcher',
    `a rule limits it to other watchers than those at which it runs${hasAllowedName ? OTHER_ID : ''}`,
    'Start it at one of the watchers that `rollcall info` names, or add this one with `rollcall service watchers`.',
    watchers?.limit,
  )
}

const TO_APPROVE = 'An admin can read and approve them with `rollcall service approve`, or in the dashboard.'

export const NOT_APPROVED: Refusal = refusal(
  'not_approved',
  'its definition is new or has changed, and waits for an admin to approve it with `rollcall service approve`',
  TO_APPROVE,
)
export const NONE_APPROVED: Refusal = refusal('not_approved', 'its tools wait for approval', TO_APPROVE)

const TO_SELECT = 'Whoever made the token can make another one, with `rollcall team token TEAM --tools SELECTION`.'

export const NOT_SELECTED: Refusal = refusal('not_selected', 'the token is limited to other tools', TO_SELECT)
export const NOT_SELECTED_WHOLE: Refusal = refusal(
  'not_selected',
  'the token is limited to some tools of the service, and this needs all of it',
  TO_SELECT,
)

export const onlyForNodes = (rule: InForce<Guard> | undefined): Refusal =>
  refusal(
    'only_for_nodes',
    'it is a guard, which only nodes may ask',
    'Call the service that it guards, and the node asks the guard.',
    rule,
  )

export const guarded = (rule: InForce<Guard> | undefined): Refusal =>
  refusal(
    'guarded',
    'the service has a guard, which cannot check a relayed request',
    'Make the service callable, and call its tools through a node.',
    rule,
  )

export const respelled = (rule: InForce<Guard> | undefined): Refusal =>
  refusal(
    'guarded',
    'the service has a guard, so the name of a tool must be spelled exactly',
    'Use the name as it is listed.',
    rule,
  )

export const GUARD_WITHOUT_WATCHERS: Refusal = refusal(
  'other_watcher',
  'no admin has limited its watchers, so any member of its team could answer in its place',
  'List its `watchers` in the policy file.',
)

const TO_EXPOSE = 'Its owner decides that with `--expose` and `--allow`, where the instance is started.'

export const NOT_EXPOSED: Refusal = refusal('not_offered', 'it is not exposed', TO_EXPOSE)

/** The relay says the same of an agent that does not exist, so that it tells a stranger nothing. */
export const notRelayed = (caller: Principal): Refusal => {
  if (allows(caller, 'call')) return refusal('not_offered', 'no agent at this address allows your teams', TO_EXPOSE)
  const lacking = refusal('missing_scope', 'the token lacks the scope call', 'Use a token with the scope call.')
  if (caller.id !== ANONYMOUS.id) return lacking
  const message = 'missing token: expected Rollcall-Authorization: Bearer, with the scope call'
  return { ok: false, code: 'unauthenticated', message, reason: lacking.reason, remedy: lacking.remedy }
}
