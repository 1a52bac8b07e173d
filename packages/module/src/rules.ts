/** What all routes that change rules share (Q6). */
import type { ConfirmationJson, RuleOutcomeJson } from '@rollcall/answers'
import { type Confirmation, isOperator, type Principal, type Registry, type RulePlan, writesFor } from '@rollcall/core'
import { loggedCaller, mapResult, requestContext } from '@rollcall/http'
import { type Failure, fail, type Result } from '@rollcall/protocol'
import type { Call } from './route.ts'

const LOCAL_TOKEN = fail(
  'forbidden',
  'a token of a single node changes no rule, because rules hold for all nodes; `rollcall token mint --cluster --scope admin` creates one that does',
)

/** @param team undefined for what only an admin may change. */
export const changerDenial = ({ cluster }: Registry, caller: Principal, team?: string): Failure | undefined => {
  if (caller.isLocal) return LOCAL_TOKEN
  if (isOperator(caller) || cluster.teams.list().some(({ id, name }) => name === team && writesFor(caller, id)))
    return undefined
  return fail('forbidden', `the token lacks the scope admin${team ? `, and is not one of the team ${team}` : ''}`, {
    scope: 'admin',
    or_team: Boolean(team),
  })
}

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
