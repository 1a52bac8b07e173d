/** Reads and changes the rules of services. */
import type { ConfirmationJson, RuleListJson, RuleOutcomeJson, ServiceRulesJson } from '@rollcall/answers'
import { type RollcallClient, RollcallError, type RuleChange } from '@rollcall/client'
import { adminClient, adminToken, type Connection, reportRestriction, type StrictOptions } from '@rollcall/connection'
import { type ConfirmOptions, canAsk, confirm, facts, type Terminal } from '@rollcall/terminal'
import { ruleFacts, unofferedWarning } from '../words/rules.ts'

/** A service that can have no rules, or a caller who may read only what its key owns. */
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

/** How to take back each change that adds a rule. */
const UNDOING: Readonly<Record<string, string>> = {
  disable: '`rollcall service enable`',
  allow: '--remove',
  add_watchers: '--remove',
}

const remedyOf = ({ action }: RuleChange): string =>
  action in UNDOING
    ? `If the name is mistyped, take this rule back with ${UNDOING[action]}, and set the right one. To set a rule in advance, pass --no-strict.`
    : ''

export interface DisableOptions extends ConfirmOptions {
  readonly reason?: string
}

/** What a change has done, and all rules that the service has afterwards. */
export type ChangedRules = RuleOutcomeJson & ServiceRulesJson & ConfirmationJson

const tokenForRules = (connection: Connection): Promise<string> =>
  adminToken(connection, 'Changing a rule', 'the token of its team or an admin token')

const sendChange = (
  terminal: Terminal,
  client: RollcallClient,
  change: RuleChange,
  token: string,
): Promise<ChangedRules> =>
  terminal.change(`changed the rules of ${change.target}`, client.changeRules(change, token), ({ changed }) => changed)

/** Asks a user at a terminal first, if the target matches nothing. */
export const disableService = async (
  terminal: Terminal,
  connection: Connection,
  target: string,
  { reason = '', yes }: DisableOptions,
): Promise<ChangedRules> => {
  const token = await tokenForRules(connection)
  const client = adminClient(connection, token)
  if (canAsk(terminal) && !yes) await askIfUnmatched(terminal, connection, token, target)
  return sendChange(terminal, client, { action: 'disable', target, reason }, token)
}

/** Makes any other change, and reports it. Returns the exit code. */
export const changeRules = async (
  terminal: Terminal,
  connection: Connection,
  change: RuleChange,
  done: string,
  options: StrictOptions = {},
): Promise<number> => {
  const token = await tokenForRules(connection)
  const client = adminClient(connection, token)
  const answer = await sendChange(terminal, client, change, token)
  const code = reportRules(terminal, change, answer, done, options)
  if (change.action === 'allow' && !terminal.json) await warnOfUnoffered(terminal, client, answer)
  return code
}

/** Prints all rules that the service has after a change. @param done what the change has done, in words. */
export const reportRules = (
  terminal: Terminal,
  change: RuleChange,
  answer: ChangedRules,
  done: string,
  options: StrictOptions,
): number => {
  const [lines, unmatched] = [facts(ruleFacts(answer)), whyWithoutEffect(change, answer)]
  // An allow in advance is true as it stands, and the node has warned of its name.
  const first =
    unmatched === undefined || change.action === 'allow' || change.action === 'add_watchers' ? done : unmatched
  const human = [first, ...(lines.length > 0 ? ['', ...lines] : [])]
  return reportRestriction(terminal, options, {
    json: answer,
    quiet: [change.target],
    human,
    spread: answer.changed ? answer : {},
    unmatched: unmatched === undefined ? undefined : { message: unmatched, remedy: remedyOf(change) },
  })
}

/** A node that cannot tell must not hold up a disable. */
const askIfUnmatched = async (
  terminal: Terminal,
  connection: Connection,
  token: string,
  target: string,
): Promise<void> => {
  const [found] = await Promise.allSettled([
    rulesOf(connection.clientOf(connection.registries.urls, undefined, { token, timeoutMs: 2_000 }), target),
  ])
  if (found.status === 'fulfilled' && found.value?.unmatched) await confirm(terminal, {}, found.value.unmatched)
}

const whyWithoutEffect = (
  { action, names = [] }: RuleChange,
  { changed, service, unmatched, unmatched_names: missed = [] }: ChangedRules,
): string | undefined => {
  if (!changed) return `nothing was changed: ${service} has no such rule`
  const removed = names.filter((name) => !missed.includes(name))
  if (missed.length > 0)
    return `${service} has no such rule for ${missed.join(', ')}; removed only ${removed.join(', ')}`
  if (action === 'disable') return unmatched && `nothing is disabled yet: ${unmatched}`
  return action === 'allow' || action === 'add_watchers' ? unmatched : undefined
}

const warnOfUnoffered = async (terminal: Terminal, client: RollcallClient, rules: ServiceRulesJson): Promise<void> => {
  // The rule is already stored, so the command succeeds even if the service does not exist yet or cannot be read.
  const service = await client.service(rules.service).catch((error: unknown): undefined => {
    if (!(error instanceof RollcallError)) throw error
  })
  const warning = service && unofferedWarning(service, rules)
  if (warning !== undefined) terminal.warn(warning)
}
