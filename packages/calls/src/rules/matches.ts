/** Says whether a rule concerns anything that exists. A rule may precede its service or tool, so a mistyped name is no error. */
import type { CatalogService, EntityView, Registry } from '@rollcall/core'
import { exposedPathOf, matchesPattern, nearestName, quoteText, type RuleScope, spelling } from '@rollcall/protocol'
import { fingerprintsOf } from './definitions.ts'
import { scopeOf } from './policy.ts'
import { type Target, titleOfTarget } from './target.ts'

/** Returns the service to which the rules of this scope apply. */
export const serviceIn = (registry: Registry, { team, service }: RuleScope): CatalogService | undefined =>
  registry.catalog
    .resolve({ handle: team, name: service })
    .services.find((one) => scopeOf(registry, one).service === service)

const isCalledThroughNodes = ({ record }: EntityView): boolean =>
  record.profile.callable !== undefined || exposedPathOf(record) !== undefined

/** Returns undefined if the rule matches. @param isDisable as in `Permit`, a disable also stops the other spellings of a tool. */
export const whyUnmatched = ({ catalog }: Registry, target: Target, isDisable: boolean): string | undefined => {
  const { tools, found, service } = target
  if (service === '') return undefined
  if (found === undefined)
    return `no service has the name ${titleOfTarget({ ...target, tools: '' })} now; the rule applies once it is registered`
  const entities = catalog.entities(found.id)
  if (isDisable && entities.length > 0 && !entities.some(isCalledThroughNodes))
    return `callers reach ${titleOfTarget({ ...target, tools: '' })} at its own address, where no rule applies; \`rollcall ban\` or \`rollcall remove\` takes it out of DNS and proxies`
  if (tools === '') return undefined
  const names = entities.flatMap((entity) => [...fingerprintsOf(entity).keys()])
  const folded = isDisable ? spelling : (text: string): string => text
  if (names.some((name) => matchesPattern(folded(tools), folded(name)))) return undefined
  if (tools.includes(','))
    return `no tool matches ${quoteText(tools)} now; a rule takes one name or pattern, so set one rule for each tool`
  const meant = nearestName(tools, names)
  return `no tool matches ${quoteText(tools)} now${meant ? `; did you mean ${quoteText(meant)}?` : ''}`
}
