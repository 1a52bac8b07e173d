/** What all routes that change rules share (Q6). */
import type { ConfirmationJson, RuleOutcomeJson } from '@rollcall/answers'
import type { Confirmation, RulePlan } from '@rollcall/core'
import { loggedCaller, mapResult, requestContext } from '@rollcall/http'
import type { Result } from '@rollcall/protocol'
import type { Call } from './route.ts'

/** Applies the changes that `plan` returns, and logs them. */
export const changeRules = async (
  {
    context: { registry, log },
    request,
  }: Pick<Call, 'request'> & { readonly context: Pick<Call['context'], 'registry' | 'log'> },
  plan: () => Result<RulePlan>,
): Promise<Result<RuleOutcomeJson>> =>
  mapResult(await registry.rules.change(plan, requestContext(request)), ({ deeds, ...confirmation }) => {
    for (const deed of deeds) log.info('rules changed', { ...loggedCaller(request), ...deed })
    return { changed: deeds.length > 0, ...confirmationJson(confirmation) }
  })

export const confirmationJson = ({ unconfirmed, stored, fullNodes }: Confirmation): Required<ConfirmationJson> => ({
  unconfirmed: [...unconfirmed],
  stored,
  full_nodes: fullNodes,
})
