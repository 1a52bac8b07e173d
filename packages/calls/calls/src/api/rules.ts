/** `/v1/rules`: who may call what. */
import type { Policy } from '@rollcall/access'
import {
  type Asked,
  addsRule,
  covers,
  draftsFor,
  inOrder,
  namesWithoutRule,
  needsApproval,
  parseTarget,
  policyOf,
  scopesWithRules,
  serviceIn,
  type Target,
  titleOfScope,
  titleOfTools,
  toolsOfRule,
  whyUnmatched,
} from '@rollcall/access'
import {
  type RuleJson,
  RuleListSchema,
  RuleOutcomeSchema,
  type ServiceRulesJson,
  ServiceRulesSchema,
} from '@rollcall/answers'
import type { Deed, Registry } from '@rollcall/core'
import { allows, type Principal } from '@rollcall/core'
import { type Field, field, inBody, inQuery, invalidField, isoTime, mapResult, warn } from '@rollcall/http'
import { changeRules, type Route, route } from '@rollcall/module'
import {
  ALL_TOOLS,
  type Disable,
  type Failure,
  type Guard,
  type InForce,
  identityOf,
  type Listed,
  ok,
  RULE_ACTIONS,
  RULE_LIMITS,
  type RuleScope,
  revealed,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Approvals } from '../approval/approvals.ts'
import { lostCallers } from '../log/lost-callers.ts'
import type { MergedLog } from '../log/merge.ts'
import { ID_CHARS_MAX } from '../services/tool-id.ts'

export const READS_RULES = { access: 'everyone', cost: 'read', served: 'forwarded', needsReady: true } as const
/** An edge node answers by itself that it changes none. */
export const CHANGES_RULES = { cost: 'write', served: 'local' } as const

/** An edge node does not know most services. It must say that it changes no rules, and not that a service is missing. */
export const refuseChange = async (call: Parameters<typeof changeRules>[0], failure: Failure): Promise<Failure> => {
  const outcome = await changeRules(call, () => failure)
  return outcome.ok ? failure : outcome
}

const NAMES_MAX = 100

export const texts = (max: number, description: string, charsMax = 200): Field<readonly string[]> => ({
  schema: Type.Optional(Type.Array(Type.String(), { description, maxItems: max })),
  read: (value = [], name) =>
    Array.isArray(value) &&
    value.length <= max &&
    value.every((one) => typeof one === 'string' && one.length <= charsMax)
      ? ok(value)
      : invalidField(name, `a list of at most ${max} short texts`),
})

export const ruleRoutes = (approvals: Approvals, log: MergedLog): readonly Route[] => [
  route({
    ...READS_RULES,
    id: 'listRules',
    endpoint: 'GET /v1/rules',
    query: inQuery({
      service: field.text(ID_CHARS_MAX, { description: 'NAME or TEAM/NAME, also of a service that does not exist.' }),
      limit: field.limit(100, 1_000),
      offset: field.count(),
    }),
    docs: { summary: 'List the rules of services', tag: 'search', responses: { 200: RuleListSchema } },
    handler: ({ context: { registry }, query: { service, limit, offset } }) => {
      const scopes =
        service === ''
          ? ok([...scopesWithRules(registry, 'anybody').values()])
          : mapResult(parseTarget(registry, service), (one) => [one])
      return mapResult(scopes, (all) => ({
        services: all.slice(offset, offset + limit).map((scope) => rulesJson(registry, approvals, scope)),
        total: all.length,
        approval_required: needsApproval(registry),
      }))
    },
  }),
  route({
    ...CHANGES_RULES,
    id: 'changeRules',
    endpoint: 'POST /v1/rules',
    access: 'team',
    body: inBody({
      action: field.choice(Object.fromEntries(RULE_ACTIONS.map((action) => [action, action])), {
        description: `One of ${RULE_ACTIONS.join(', ')}.`,
      }),
      target: field.text(ID_CHARS_MAX, {
        description: 'TEAM/NAME, or TEAM/NAME:TOOL with * for any characters. TEAM/* disables or enables a whole team.',
      }),
      names: texts(NAMES_MAX, 'Teams or callers to allow or disallow, or names or ids of watchers.'),
      reason: field.text(RULE_LIMITS.noteCharsMax, { description: 'Of a disable. Callers and readers see it.' }),
    }),
    docs: {
      summary: 'Change the rules of a service',
      description: 'Requires a token or login of its team, or of an admin of the cluster.',
      tag: 'search',
      responses: { 200: Type.Composite([RuleOutcomeSchema, ServiceRulesSchema]) },
    },
    handler: async (call) => {
      const { registry } = call.context
      const target = parseTarget(registry, call.body.target)
      if (!target.ok) return refuseChange(call, target)
      const asked = { ...call.body, target: target.value }
      const { principal } = call.request
      let missed: readonly string[] = []
      const before = policyOf(registry, asked.target)
      const outcome = await changeRules(call, () =>
        mapResult(draftsFor(registry, principal, asked), (drafts) => {
          missed = namesWithoutRule(registry, principal, asked)
          const names = asked.names.filter((name) => !missed.includes(name))
          return { drafts, deeds: [deedOf(registry, { ...asked, names })] }
        }),
      )
      if (!outcome.ok) return outcome
      const isFirstAllow = asked.action === 'allow' && before.allows === undefined
      warn(call.reply, [
        ...warningsOn(registry, asked),
        ...lockedOut(registry, asked),
        ...alsoOfTeam(before, principal, asked),
        ...(isFirstAllow ? await lostCallers(call.context, log, asked.target) : []),
      ])
      return ok({
        ...outcome.value,
        ...rulesJson(registry, approvals, target.value, asked.action !== 'allow'),
        ...(missed.length > 0 && { unmatched_names: [...missed] }),
      })
    },
  }),
]

const deedOf = ({ cluster }: Registry, { action, target, names, reason }: Asked): Deed => ({
  action,
  subject: target.found?.id ?? titleOfScope(target),
  team: cluster.teams.list().find(({ name }) => name === target.team)?.id,
  name: target.found?.name ?? (target.service || '*'),
  detail: [target.tools !== ALL_TOOLS && `the tool ${target.tools}`, names.join(', '), reason]
    .filter(Boolean)
    .join('; '),
})

const warningsOn = (registry: Registry, { action, target }: Asked): readonly string[] => {
  if (action === 'enable') {
    const left = policyOf(registry, target).disables.filter(
      ({ tools }) => target.tools === ALL_TOOLS || covers(tools, target.tools),
    )
    return left.map((rule) => `${titleOfTools(rule, rule.tools)} is still disabled`).slice(0, 5)
  }
  const unmatched = addsRule(action) && whyUnmatched(registry, target, action === 'disable')
  return unmatched ? [unmatched] : []
}

const lockedOut = (registry: Registry, { action, target }: Asked): readonly string[] =>
  action !== 'allow' || policyOf(registry, target).allowsFor([target.team]).length > 0
    ? []
    : [`no rule allows ${target.team} itself, so its members cannot call ${titleOfScope(target)}`]

/** An enable takes back the disables of both an admin and the team. */
const alsoOfTeam = ({ disables }: Policy, caller: Principal, { action, target }: Asked): readonly string[] => {
  const ofTeam = disables.find(
    (rule) => !rule.isOfAdmin && rule.service === target.service && rule.tools === target.tools,
  )
  if (action !== 'enable' || ofTeam === undefined || !allows(caller, 'admin')) return []
  const reason = ofTeam.reason && ` (${revealed(ofTeam.reason)})`
  return [`its team had disabled ${titleOfTools(target, target.tools)}${reason}, and that rule has ended too`]
}

const rulesJson = (
  registry: Registry,
  approvals: Approvals,
  scope: RuleScope & Partial<Target>,
  isDisable = true,
): ServiceRulesJson => {
  const { disables, allows: allowed, watchers, guards } = policyOf(registry, scope)
  const found = scope.found ?? serviceIn(registry, scope)
  const unmatched = whyUnmatched(registry, { tools: ALL_TOOLS, ...scope, found }, isDisable)
  const marked = (rule: InForce<Listed | Disable | Guard>): RuleJson => {
    const target = { team: rule.team, service: rule.service, found, tools: toolsOfRule(rule) }
    return { ...ruleJson(rule), ...(whyUnmatched(registry, target, rule.kind === 'disable') && { unmatched: true }) }
  }
  const rules = [disables, allowed?.listed ?? [], watchers?.listed ?? [], guards]
  return {
    service: titleOfScope(scope),
    rules: rules.flatMap((ofOneKind) => inOrder<InForce<Listed | Disable | Guard>>(ofOneKind)).map(marked),
    only_allowed: allowed !== undefined,
    only_watchers: watchers !== undefined,
    waiting: found !== undefined && needsApproval(registry) ? approvals.waitingIn(found).length : 0,
    ...(unmatched && { unmatched }),
  }
}

export const ruleJson = (rule: InForce<Listed | Disable | Guard>): RuleJson => {
  const common = {
    kind: rule.kind,
    service: titleOfScope(rule),
    by: rule.isOfAdmin ? 'admin' : 'team',
    at: isoTime(rule.timeMs),
  } as const
  if (rule.kind === 'watcher') return { ...common, watcher: { id: rule.watcher, name: rule.name } }
  if (rule.kind === 'guard') return { ...common, guard: identityOf(rule) }
  const tools = rule.tools !== ALL_TOOLS && { tools: rule.tools }
  if (rule.kind === 'allow') return { ...common, team: rule.caller, ...tools }
  return { ...common, ...tools, ...(rule.reason && { reason: revealed(rule.reason) }) }
}
