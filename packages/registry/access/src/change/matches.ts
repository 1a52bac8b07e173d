/** Says whether a rule can work, and whether it concerns anything that exists. A rule may precede its service or tool. */
import type { EntityView } from '@rollcall/core'
import {
  ALL_TOOLS,
  exposedPathOf,
  foreignSyntaxIn,
  matchesPattern,
  nearestName,
  quoteText,
  type ServiceRule,
} from '@rollcall/protocol'
import { covers } from '../decide.ts'
import { fingerprintsOf } from '../definitions.ts'
import { type Snapshot, titleOfScope } from '../snapshot.ts'
import type { Target } from './target.ts'

/** Returns the tools that a rule is about. */
export const toolsOfRule = (rule: ServiceRule): string => ('tools' in rule ? rule.tools : ALL_TOOLS)

const instancesIn = ({ catalog }: Snapshot, { found }: Target): readonly EntityView[] =>
  found === undefined ? [] : catalog.entities(found.id)

const toolsIn = (snapshot: Snapshot, target: Target): readonly string[] =>
  instancesIn(snapshot, target).flatMap((instance) => [...fingerprintsOf(instance).keys()])

const isCalledThroughNodes = ({ record }: EntityView): boolean =>
  record.profile.callable !== undefined || exposedPathOf(record) !== undefined

/** Returns undefined if the rule matches. */
export const whyUnmatched = (snapshot: Snapshot, target: Target, isDisable: boolean): string | undefined => {
  const { tools, found, service } = target
  if (service === '') return undefined
  if (found === undefined)
    return `no service has the name ${titleOfScope(target)} now; the rule applies once it is registered`
  const instances = instancesIn(snapshot, target)
  if (isDisable && instances.length > 0 && !instances.some(isCalledThroughNodes))
    return `callers reach ${titleOfScope(target)} at its own address, where no rule applies; \`rollcall ban\` or \`rollcall remove\` takes it out of DNS and proxies`
  if (tools === ALL_TOOLS) return undefined
  const names = toolsIn(snapshot, target)
  if (names.some((name) => (isDisable ? covers : matchesPattern)(tools, name))) return undefined
  if (tools.includes(','))
    return `no tool matches ${quoteText(tools)} now; a rule takes one name or pattern, so set one rule for each tool`
  const meant = nearestName(tools, names)
  return `no tool matches ${quoteText(tools)} now${meant ? `; did you mean ${quoteText(meant)}?` : ''}`
}

/** Returns why a pattern is one of another language, unless a tool really has such a name. */
export const whyForeign = (snapshot: Snapshot, target: Target): string | undefined => {
  const { tools } = target
  const foreign = foreignSyntaxIn(tools)
  if (foreign === undefined && !tools.includes('.*')) return undefined
  const names = toolsIn(snapshot, target)
  if (names.some((name) => covers(tools, name))) return undefined
  const meant = tools.replaceAll('.*', '*')
  const ofDot = names.some((name) => covers(meant, name))
    ? `the dot stands for itself; write ${quoteText(meant)}`
    : undefined
  const cause = foreign ?? ofDot
  return cause && `invalid pattern ${quoteText(tools)}: ${cause}`
}

/** Returns why no rule of this kind can be set for a target. */
export const whyMisfit = (snapshot: Snapshot, kind: ServiceRule['kind'], target: Target): string | undefined => {
  const whole = titleOfScope(target)
  if (target.found === undefined && /[/*:]/.test(target.service))
    return `${quoteText(whole)} is not the name of a service: expected TEAM/NAME for a service, TEAM/NAME:TOOL for its tools, or TEAM/* for a whole team; only TOOL can be a pattern`
  if (target.tools === ALL_TOOLS || kind === 'watcher') return undefined
  if (target.service === '') return `name a service for a rule about tools: expected ${target.team}/NAME`
  return instancesIn(snapshot, target).some(({ record }) => record.profile.callable?.agent)
    ? `A2A cannot restrict a message to one skill, so a rule holds for the whole agent; name ${whole}`
    : whyForeign(snapshot, target)
}
