/** Says who may call what. */

import type { RuleJson, ServiceRulesJson } from '@rollcall/answers'
import type { ServiceDetail } from '@rollcall/client'
import { objectAt, parseDeveloperId, revealed, textsIn } from '@rollcall/protocol'
import { counted } from '@rollcall/terminal'

const remarks = ({ by, unmatched }: RuleJson): string =>
  `${by === 'admin' ? ' (set by an admin)' : ''}${unmatched ? ' [matches nothing]' : ''}`

const isOfTeam = ({ service }: RuleJson): boolean => /^[^/]+\/\*$/.test(service)

const disabledText = (rule: RuleJson): string => {
  const what = rule.tools ?? (isOfTeam(rule) ? 'all services of the team' : 'the whole service')
  return `${what}${rule.reason ? `: ${rule.reason}` : ''}${remarks(rule)}`
}

const allowedText = (rule: RuleJson): string =>
  `${rule.team === 'callers' ? 'every caller' : rule.team} may use ${rule.tools ?? 'the whole service'}${remarks(rule)}`

const watcherText = (rule: RuleJson): string => `${rule.watcher?.name} ${rule.watcher?.id}${remarks(rule)}`.trim()

const guardText = (rule: RuleJson): string => `${rule.guard}${isOfTeam(rule) ? ', for all services of the team' : ''}`

const TEXTS: Readonly<Record<string, (rule: RuleJson) => string>> = {
  allow: allowedText,
  disable: disabledText,
  watcher: watcherText,
  guard: guardText,
}

export const ruleInWords = (rule: RuleJson): string =>
  revealed(
    `${rule.service}: ${rule.kind === 'allow' ? '' : `${rule.kind} `}${TEXTS[rule.kind]?.(rule)}, since ${rule.at}`,
  )

const waitingText = ({ waiting, service }: ServiceRulesJson): string =>
  `${counted(waiting, 'definition')} must be approved: rollcall service approve ${service}`

/** Returns why some calls of a callable service are refused. */
export const ruleCaveats = (json: ServiceRulesJson | undefined): readonly string[] => {
  if (json === undefined) return []
  const disabled = json.rules.flatMap(({ kind, tools, unmatched }) => (kind === 'disable' && !unmatched && tools) || [])
  return [
    json.only_allowed && 'only for the teams that a rule allows',
    disabled.length > 0 && revealed(`a rule disables ${disabled.join(', ')}`),
    json.rules.some(({ kind }) => kind === 'guard') && 'a guard decides each call',
    json.waiting > 0 && waitingText(json),
  ].filter((text) => text !== false)
}

/** A call must pass both the rules and the `allow` of an instance. Returns a warning if a rule names a team that no instance allows. */
export const unofferedWarning = (service: ServiceDetail, json: ServiceRulesJson | undefined): string | undefined => {
  const { instances, instances_total: total } = service
  const offered = instances.flatMap(({ callable }) => textsIn(objectAt(callable).allow))
  // For an instance with several watchers, the answer has only one of their offers.
  const hasAllOffers =
    instances.length === total && !instances.some(({ observers }) => Array.isArray(observers) && observers.length > 1)
  // Rules have the names of teams, so an id in an offer could mean any of them.
  const mayAllowAny = offered.some((team) => team === 'callers' || parseDeveloperId(team) !== undefined)
  if (json === undefined || offered.length === 0 || !hasAllOffers || mayAllowAny) return undefined
  const allowed = json.rules.flatMap(({ kind, team }) => (kind === 'allow' && team) || [])
  const refused = [...new Set(allowed)].filter((team) => team !== 'callers' && !offered.includes(team))
  if (refused.length === 0) return undefined
  return `${refused.join(', ')} cannot call despite the rule, because the instances allow only other teams; change \`rollcall run --allow\`, or \`allow\` in the watcher's file`
}

/** Returns one line for each rule. */
export const ruleFacts = (json: ServiceRulesJson | undefined): readonly (readonly [string, string])[] => {
  if (json === undefined) return []
  const listed = (name: string, lines: readonly string[]) =>
    lines.map((line, at) => [at === 0 ? name : '', revealed(line)] as const)
  const of = (kind: RuleJson['kind']): readonly RuleJson[] => json.rules.filter((rule) => rule.kind === kind)
  const orNone = (isLimited: boolean, lines: readonly string[], none: string) =>
    isLimited && lines.length === 0 ? [none] : lines
  return [
    ...listed(
      'allowed',
      orNone(
        json.only_allowed,
        of('allow').map(allowedText),
        'nobody, until a rule allows a team or `service allow --open`',
      ),
    ),
    ...listed('disabled', of('disable').map(disabledText)),
    ...listed(
      'only at',
      orNone(
        json.only_watchers,
        of('watcher').map(watcherText),
        'no watcher, until a rule names one or `service watchers --open`',
      ),
    ),
    ...listed('guard', of('guard').map(guardText)),
    ...listed('waiting', json.waiting === 0 ? [] : [waitingText(json)]),
  ]
}
