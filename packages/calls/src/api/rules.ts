/** `/v1/rules`: who may call what. */
import {
  type RuleJson,
  RuleListSchema,
  RuleOutcomeSchema,
  type ServiceRulesJson,
  ServiceRulesSchema,
} from '@rollcall/answers'
import type { Deed, Registry } from '@rollcall/core'
import { type Field, field, inBody, inQuery, invalidField, isoTime, mapResult, warn } from '@rollcall/http'
import { changeRules, type Route, route } from '@rollcall/module'
import {
  compareText,
  type Failure,
  matchesPattern,
  ok,
  RULE_ACTIONS,
  RULE_LIMITS,
  type Rule,
  type RuleScope,
  revealed,
  spelling,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Approvals } from '../rules/approvals.ts'
import { type Asked, addsRule, draftsFor, namesWithoutRule } from '../rules/changes.ts'
import { serviceIn, whyUnmatched } from '../rules/matches.ts'
import { ALL_CALLERS, ALL_TOOLS, allowedBy, needsApproval, policyOf, toolsOfRule } from '../rules/policy.ts'
import { parseTarget, type Target, titleOfTarget } from '../rules/target.ts'
import { ID_CHARS_MAX } from '../tool-id.ts'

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

export const ruleRoutes = (approvals: Approvals): readonly Route[] => [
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
        service === '' ? ok(scopesWithRules(registry)) : mapResult(parseTarget(registry, service), (one) => [one])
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
      const outcome = await changeRules(call, () =>
        mapResult(draftsFor(registry, principal, asked), (drafts) => {
          missed = namesWithoutRule(registry, principal, asked)
          const names = asked.names.filter((name) => !missed.includes(name))
          return { drafts, deeds: [deedOf(registry, { ...asked, names })] }
        }),
      )
      if (!outcome.ok) return outcome
      warn(call.reply, [...warningsOn(registry, asked), ...lockedOut(registry, asked)])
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
  subject: target.found?.id ?? titleOfTarget({ ...target, tools: '' }),
  team: cluster.teams.list().find(({ name }) => name === target.team)?.id,
  name: target.found?.name ?? (target.service || '*'),
  detail: [target.tools && `the tool ${target.tools}`, names.join(', '), reason].filter(Boolean).join('; '),
})

const warningsOn = (registry: Registry, { action, target }: Asked): readonly string[] => {
  const { tools } = target
  if (action === 'enable') {
    const covers = ({ item }: Rule): boolean =>
      item === '' || tools === '' || matchesPattern(spelling(item), spelling(tools))
    const left = policyOf(registry, target).disables.filter(covers)
    return left.map((rule) => `${titleOfTarget({ ...rule, tools: rule.item })} is still disabled`).slice(0, 5)
  }
  const unmatched = addsRule(action) && whyUnmatched(registry, target, action === 'disable')
  return unmatched ? [unmatched] : []
}

const lockedOut = (registry: Registry, { action, target }: Asked): readonly string[] => {
  const allowed = policyOf(registry, target).allows?.map((rule) => allowedBy(rule).team) ?? []
  return action !== 'allow' || allowed.includes(target.team) || allowed.includes(ALL_CALLERS)
    ? []
    : [`no rule allows ${target.team} itself, so its members cannot call ${titleOfTarget({ ...target, tools: '' })}`]
}

const scopesWithRules = (registry: Registry): readonly RuleScope[] => {
  const on = [...registry.rules.all()].filter(({ kind, isOn }) => isOn && (kind === 'disable' || kind === 'limit'))
  const byTitle = new Map(on.map(({ team, service }) => [titleOfTarget({ team, service }), { team, service }]))
  return [...byTitle].sort(([one], [other]) => compareText(one, other)).map(([, scope]) => scope)
}

const rulesJson = (
  registry: Registry,
  approvals: Approvals,
  scope: RuleScope & Partial<Target>,
  isDisable = true,
): ServiceRulesJson => {
  const { disables, allows, watchers } = policyOf(registry, scope)
  const service = titleOfTarget({ ...scope, tools: '' })
  const found = scope.found ?? serviceIn(registry, scope)
  const unmatched = whyUnmatched(registry, { tools: '', ...scope, found }, isDisable)
  const marked = (rule: Rule): RuleJson => ({
    ...ruleJson(rule),
    ...(whyUnmatched(registry, { ...rule, found, tools: toolsOfRule(rule) }, rule.kind === 'disable') && {
      unmatched: true,
    }),
  })
  const sorted = (rules: readonly Rule[] = []): readonly Rule[] => rules.toSorted((a, b) => compareText(a.item, b.item))
  return {
    service,
    rules: [...sorted(disables), ...sorted(allows), ...sorted(watchers)].map(marked),
    only_allowed: allows !== undefined,
    only_watchers: watchers !== undefined,
    waiting: found !== undefined && needsApproval(registry) ? approvals.waitingIn(found).length : 0,
    ...(unmatched && { unmatched }),
  }
}

const ruleJson = (rule: Rule): RuleJson => {
  const { kind, item, note, isOfAdmin, timeMs } = rule
  const common = { service: titleOfTarget(rule), by: isOfAdmin ? 'admin' : 'team', at: isoTime(timeMs) } as const
  if (kind === 'watcher') return { kind, ...common, watcher: { id: item, name: note } }
  if (kind !== 'allow')
    return { kind: 'disable', ...common, ...(item && { tools: item }), ...(note && { reason: revealed(note) }) }
  const { team, tools } = allowedBy(rule)
  return { kind, ...common, team, ...(tools !== ALL_TOOLS && { tools }) }
}
