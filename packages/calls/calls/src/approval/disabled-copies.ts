/** A disable holds on to a name, so its server can return under another one. The review points that out. */
import { covers, fingerprintsOf, policyOf, scopeOf, titleOfScope, titleOfTools } from '@rollcall/access'
import { addressOf, type CatalogService, type Registry } from '@rollcall/core'
import type { Disable } from '@rollcall/protocol'
import { type RuleScope, spelling } from '@rollcall/protocol'
import type { Waiting } from './approvals.ts'

/** A service of which some or all tools are disabled. */
interface Disabled {
  readonly scope: RuleScope
  readonly disables: readonly Disable[]
  readonly addresses: ReadonlySet<string>
  readonly fingerprints: ReadonlySet<string>
  readonly names: ReadonlySet<string>
  /** The reviewed service has its team, and a name that contains its name. */
  readonly isNamesake: boolean
}

/** Starts from the rules, because a renamed service has left nothing else. */
export const disabledServices = (registry: Registry, reviewed: CatalogService): readonly Disabled[] => {
  const { catalog, rules } = registry
  const own = scopeOf(registry, reviewed)
  const ofServices = [...rules.all()]
    .filter((rule) => 'team' in rule)
    .filter(({ team, service }) => team !== '' && service !== '')
  const scopes = new Map(ofServices.map(({ team, service }) => [titleOfScope({ team, service }), { team, service }]))
  scopes.delete(titleOfScope(own))
  return [...scopes.values()].flatMap((scope) => {
    const { disables, approved = [] } = policyOf(registry, scope)
    if (disables.length === 0) return []
    const { services } = catalog.resolve({ handle: scope.team, name: scope.service })
    const entities = services.flatMap(({ id }) => catalog.entities(id))
    const tools = entities.flatMap((entity) => [...fingerprintsOf(entity)])
    // Unrelated teams often use the same names, such as `search`.
    const names = scope.team === own.team ? [...tools.map(([name]) => name), ...disables.map((rule) => rule.tools)] : []
    return {
      scope,
      disables,
      addresses: new Set(entities.flatMap(({ record }) => addressOf(record) || [])),
      fingerprints: new Set([...approved, ...tools.map(([, fingerprint]) => fingerprint)]),
      names: new Set(names.map(spelling)),
      isNamesake: scope.team === own.team && own.service.includes(scope.service),
    }
  })
}

/** Names one disable, by the strongest sign that it was meant for this tool. */
export const disabledCopyWarning = (all: readonly Disabled[], tool: Waiting): string | undefined => {
  const [name, address] = [spelling(tool.name), addressOf(tool.entity.record)]
  const signs: Readonly<Record<string, (other: Disabled) => boolean>> = {
    'this tool has the same address': ({ addresses }) => addresses.has(address),
    'this tool has the same definition': ({ fingerprints }) => fingerprints.has(tool.fingerprint),
    'a tool there has the same name': ({ names }) => names.has(name),
    'this service has a similar name': ({ isNamesake }) => isNamesake,
  }
  for (const [sign, fits] of Object.entries(signs))
    for (const { scope, disables } of all.filter(fits)) {
      const rule = disables.find(({ tools }) => covers(tools, tool.name))
      if (rule !== undefined) return `${titleOfTools(scope, rule.tools)} is disabled, and ${sign}`
    }
  return undefined
}
