/** Applies the rules of a service to one caller at one instance (Q4). Only refusals.ts asks here for a tool. */

import type { EntityView, Principal, Registry, RuleBook } from '@rollcall/core'
import type { Obstacle } from '@rollcall/module'
import {
  cutText,
  type EntityId,
  type EntityRecord,
  type Failure,
  fail,
  foldText,
  matchesPattern,
  Permit,
  type Rule,
  revealed,
  spelling,
} from '@rollcall/protocol'
import { fingerprintsOf } from './definitions.ts'
import { lastingIdOf } from './lasting-id.ts'
import { type Policy, policyOf, scopeOf } from './policy.ts'

interface Known {
  readonly service: Parameters<typeof scopeOf>[1]
  readonly rules: RuleBook
  readonly version: number
  readonly policy: Policy
}

/** A search asks several times for each tool that it passes over. */
const ofRecord = new WeakMap<EntityRecord, Known>()

/** Returns undefined in a cluster without rules. An entity of a linked registry has the policy of no service. */
export const policyAt = (registry: Registry, { id, record }: EntityView): Policy | undefined => {
  const { rules } = registry
  if (rules.size === 0) return undefined
  const known = ofRecord.get(record)
  if (known?.rules === rules && known.version === rules.version) return known.policy
  const service = known?.service ?? registry.catalog.of(id)
  if (service === undefined) return policyOf(registry, { team: '', service: id })
  const policy = policyOf(registry, scopeOf(registry, service))
  const { id: serviceId, name, developerId } = service
  ofRecord.set(record, { service: { id: serviceId, name, developerId }, rules, version: rules.version, policy })
  return policy
}

/** The key of this id opens the tunnel through which the calls of the instance go, so naming it falsely gains no call. */
export const watcherOf = ({ id, record }: EntityView): EntityId => record.profile.watcherProof?.entity_id ?? id

const isAgent = ({ record }: EntityView): boolean => record.profile.callable?.agent === true

/** Spelling out makes a reason longer, and it must still fit into an alert. */
const REASON_CHARS_MAX = 400

const disabled = (what: string, { isOfAdmin, note }: Rule): string =>
  `${isOfAdmin ? 'an admin' : 'its team'} has disabled ${what}${note && ` (${cutText(revealed(note), REASON_CHARS_MAX)})`}`

/** A2A cannot restrict a message to one skill, so any disable stops an agent. */
const stopOf = (policy: Policy, entity: EntityView): Rule | undefined =>
  policy.stop ?? (isAgent(entity) ? policy.disables[0] : undefined)

export const isOfOtherWatcher = (registry: Registry, { watchers }: Policy, entity: EntityView): boolean => {
  if (watchers === undefined) return false
  const ids: readonly unknown[] = [watcherOf(entity), lastingIdOf(registry, watcherOf(entity))]
  return !watchers.some(({ item }) => ids.includes(item))
}

const OTHER_ID = '; its watcher has an allowed name but another id, because its files have moved or it has another key'

const hasAllowedName = ({ watchers = [] }: Policy, { record: { profile } }: EntityView): boolean =>
  watchers.some(({ note }) => note !== '' && foldText(note) === foldText(profile.observedBy ?? ''))

/** Returns the rule that keeps every call from this instance. */
export const ruleObstacle = (registry: Registry, entity: EntityView): Obstacle | undefined => {
  const policy = policyAt(registry, entity)
  if (policy === undefined) return undefined
  const stop = stopOf(policy, entity)
  if (stop !== undefined)
    return {
      reason: 'disabled',
      cause: disabled(stop.service === '' ? 'all services of the team' : 'the service', stop),
      remedy: `${stop.isOfAdmin ? 'An admin' : 'Its team'} can take that back with \`rollcall service enable\`.`,
    }
  if (isOfOtherWatcher(registry, policy, entity))
    return {
      reason: 'other_watcher',
      cause: `a rule limits it to other watchers than those at which it runs${hasAllowedName(policy, entity) ? OTHER_ID : ''}`,
      remedy:
        'Start it at one of the watchers that `rollcall info` names, or add this one with `rollcall service watchers`.',
    }
  return undefined
}

/** Returns an obstacle if approval leaves none of the tools of this instance. */
export const unapproved = (registry: Registry, entity: EntityView): Obstacle | undefined => {
  const approved = policyAt(registry, entity)?.approved
  if (approved === undefined) return undefined
  const own = fingerprintsOf(entity)
  if (own.size === 0) return undefined
  for (const fingerprint of own.values()) if (approved.has(fingerprint)) return undefined
  return {
    reason: 'not_approved',
    cause: 'its tools wait for approval',
    remedy: 'An admin can read and approve them with `rollcall service approve`, or in the dashboard.',
  }
}

const refusal = (message: string, rule: string): Failure => fail('forbidden', message, { rule })

const NOT_ALLOWED = refusal(
  'no rule of the service allows it to a team of yours; ask the owner of the service or an admin for access',
  'not_allowed',
)
export const NOT_APPROVED: Failure = refusal(
  'its definition is new or has changed, and waits for an admin to approve it with `rollcall service approve`',
  'not_approved',
)
export const NOT_WHOLE = refusal(
  'prompts and resources are only for callers who may use the whole service',
  'not_allowed',
)

const FREE = new Permit({})

/** Returns what the caller may do at this instance, or why it may do nothing. */
export const permitAt = (registry: Registry, caller: Principal, entity: EntityView): Permit | Failure => {
  const policy = policyAt(registry, entity)
  if (policy === undefined || (!policy.hasRules && policy.approved === undefined)) return FREE
  const permit = policy.permitFor(caller)
  if (permit === undefined || (isAgent(entity) && !permit.isWhole)) return NOT_ALLOWED
  const obstacle = ruleObstacle(registry, entity)
  return obstacle === undefined ? permit : refusal(obstacle.cause, obstacle.reason)
}

/** Returns true if the permit leaves everything as it is without rules. */
export const isFree = (permit: Permit | Failure): boolean => permit === FREE

/** @param tool undefined asks for the use of the service at all. */
export const ruleDenial = (
  registry: Registry,
  caller: Principal,
  entity: EntityView,
  tool: string | undefined,
): Failure | undefined => {
  const permit = permitAt(registry, caller, entity)
  if (!(permit instanceof Permit)) return permit
  if (tool === undefined || permit === FREE) return undefined
  // At the own address, a skill can have another name, which only its watcher knows.
  if (isAgent(entity) && !fingerprintsOf(entity).has(tool)) return undefined
  const verdict = permit.verdict(tool, () => fingerprintAt(registry, entity, tool))
  if (verdict !== 'disabled')
    return { passes: undefined, not_allowed: NOT_ALLOWED, not_approved: NOT_APPROVED }[verdict]
  const rule = policyAt(registry, entity)?.disables.find(({ item }) => matchesPattern(spelling(item), spelling(tool)))
  return refusal(rule === undefined ? 'it is disabled' : disabled('the tool', rule), verdict)
}

/** A watcher at which no member of the team has logged in registers no tools, so those of the instance that ran last stand in. */
const fingerprintAt = ({ catalog }: Registry, entity: EntityView, tool: string): string | undefined => {
  const own = fingerprintsOf(entity)
  const service = own.size === 0 && entity.record.profile.callable?.login ? catalog.of(entity.id) : undefined
  if (service === undefined) return own.get(tool)
  const [last] = catalog
    .entities(service.id)
    .filter((one) => fingerprintsOf(one).has(tool))
    .sort((one, other) => (other.lastBeatMs ?? 0) - (one.lastBeatMs ?? 0))
  return last && fingerprintsOf(last).get(tool)
}
