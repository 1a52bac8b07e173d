/** Puts the rules of a service into words, and finds those that disable a tool. */
import type { Received, RuleSchema, ServiceRulesSchema } from '@rollcall/answers'

export type Rule = Received<typeof RuleSchema>
export type ServiceRules = Received<typeof ServiceRulesSchema>

export const isOfWholeTeam = ({ service }: Rule): boolean => /^[^/]+\/\*$/.test(service)

/** "delete_account", "the whole service". */
export const coverOf = (rule: Rule): string =>
  rule.tools ?? (isOfWholeTeam(rule) ? 'all services of the team' : 'the whole service')

export const ruleText = (rule: Rule): string => {
  if (rule.kind === 'watcher') return `${rule.watcher?.name} ${rule.watcher?.id}`.trim()
  if (rule.kind === 'guard') return `${rule.guard} decides each call of ${coverOf(rule)}`
  if (rule.kind === 'disable') return coverOf(rule) + (rule.reason ? `: ${rule.reason}` : '')
  return `${rule.team === 'callers' ? 'every caller' : rule.team} may use ${coverOf(rule)}`
}

/** Compares as `Permit` of the package access does, which a browser does not load. It decides only a mark, never a call. */
export const isDisabled = (rules: readonly Rule[], tool: string): boolean =>
  rules.some(({ kind, tools = '*' }) => kind === 'disable' && matches(spelling(tools), spelling(tool)))

const spelling = (name: string): string =>
  name.replace(/\0.*/s, '').normalize('NFKC').toLowerCase().toUpperCase().replace(/\p{M}/gu, '').trim()

const matches = (pattern: string, text: string): boolean => {
  const [first = '', ...middle] = pattern.split('*')
  const last = middle.pop()
  if (last === undefined) return text === pattern
  let end = first.length
  for (const part of middle) {
    const found = text.indexOf(part, end)
    if (found < 0) return false
    end = found + part.length
  }
  return text.startsWith(first) && text.slice(end).endsWith(last)
}
