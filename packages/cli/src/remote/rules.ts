/** Reads and changes the rules of services. */
import type { RuleListJson, RuleOutcomeJson, ServiceRulesJson } from '@rollcall/answers'
import { type RollcallClient, RollcallError, type RuleChange } from '@rollcall/client'
import { adminClient, adminToken } from '../credentials/admin-token.ts'
import { ruleFacts, unofferedWarning } from '../output/rules.ts'
import { facts } from '../output/table.ts'
import type { Context } from '../program/context.ts'

/** A node of an earlier release, a service that can have no rules, or a caller who may read only what its key owns. */
const NO_RULES = [401, 403, 404, 422]

export const rulesOf = async (client: RollcallClient, service: string): Promise<ServiceRulesJson | undefined> => {
  try {
    const answer = await client.read(`/v1/rules?${new URLSearchParams({ service })}`)
    return (answer as unknown as RuleListJson).services[0]
  } catch (error) {
    if (error instanceof RollcallError && NO_RULES.includes(error.http ?? 0)) return undefined
    throw error
  }
}

export const warnOfUnconfirmed = (context: Context, { unconfirmed }: RuleOutcomeJson): void => {
  if (unconfirmed.length > 0)
    context.warn(
      `${unconfirmed.join(', ')} did not confirm the change, and may go by the earlier rules until reconnected`,
    )
}

/** Prints all rules that the service has afterwards. @param done what the change has done, in words. */
export const changeRules = async (context: Context, change: RuleChange, done: string): Promise<undefined> => {
  const token = await adminToken(context, 'Changing a rule', 'the token of its team or an admin token')
  const client = adminClient(context, token)
  const answer = await context.progress('changing', client.changeRules(change, token))
  const lines = facts(ruleFacts(answer))
  context.result({
    json: answer,
    quiet: [change.target],
    human: [
      answer.changed ? done : `nothing was changed: ${answer.service} has no such rule`,
      ...(lines.length > 0 ? ['', ...lines] : []),
    ],
  })
  warnOfUnconfirmed(context, answer)
  if (change.action === 'allow' && !context.json) await warnOfUnoffered(context, client, answer)
}

const warnOfUnoffered = async (context: Context, client: RollcallClient, rules: ServiceRulesJson): Promise<void> => {
  // The rule is already stored, so the command succeeds even if the service does not exist yet or cannot be read.
  const service = await client.service(rules.service).catch((error: unknown): undefined => {
    if (!(error instanceof RollcallError)) throw error
  })
  const warning = service && unofferedWarning(service, rules)
  if (warning !== undefined) context.warn(warning)
}
