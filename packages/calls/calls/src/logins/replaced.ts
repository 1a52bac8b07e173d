/**
 * Keeps calls away from a credential that its person has replaced while its watcher was away (R15a). Only the nodes can remember that,
 * so they keep a rule which names the instances whose credentials count.
 */

import { createHash } from 'node:crypto'
import type { CatalogService, EntityView, Principal, Registry, RequestContext, RulePlan } from '@rollcall/core'
import {
  type AccountHolders,
  type Failure,
  fail,
  notRun,
  ok,
  type Result,
  setRule,
  withRetry,
} from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'
import { lastingSubjectOf } from './ended.ts'

export interface Account {
  readonly caller: Principal
  readonly service: CatalogService
}

export const REPLACED = withRetry(
  'login_holder',
  notRun('login_required', 'you have not connected your account at a watcher that answers'),
)

const accountOf = (registry: Registry, { caller, service }: Account): Pick<AccountHolders, 'kind' | 'account'> => ({
  kind: 'account',
  account: createHash('sha256')
    .update(`${service.id} ${lastingSubjectOf(registry, caller)}`)
    .digest('hex')
    .slice(0, 32),
})

export const isPersonal = ({ record }: EntityView): boolean => (record.profile.callable?.login ?? 'shared') !== 'shared'

export const isReplacedAt = (registry: Registry, account: Account, entity: EntityView): boolean =>
  isPersonal(entity) && registry.rules.get(accountOf(registry, account))?.instances.includes(entity.id) === false

/** @param holders ids of instances; none after a disconnection. */
export const noteHolder = async (
  { registry, log }: CallsHost,
  account: Account,
  holders: readonly string[],
  context: RequestContext,
): Promise<Failure | undefined> => {
  const plan = (): Result<RulePlan> =>
    ok({ drafts: [setRule({ ...accountOf(registry, account), instances: holders })], deeds: [] })
  const stored = await registry.rules.change(plan, context)
  if (stored.ok) return undefined
  // People can still connect beyond the limit, and then have no such rule.
  if (stored.code !== 'registry_full')
    return fail(
      stored.code,
      `the watcher has made the change, but the node could not note it, so repeat it: ${stored.message}`,
    )
  log.warn('cannot note which watcher has an account; one that is away may return with an earlier login', {
    reason: stored.message,
  })
  return undefined
}
