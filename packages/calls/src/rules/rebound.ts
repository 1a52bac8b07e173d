/** Keeps a name that has rules from leading to a service that lacks them. */
import { type CatalogService, plainName, type Registry } from '@rollcall/core'
import { fail, ok, type Result } from '@rollcall/protocol'
import { scopeOf } from './policy.ts'

/** Every member of a team can remove its service, and bind the name to an instance of another one. */
export const unlessRebound = (registry: Registry, asked: string, service: CatalogService): Result<CatalogService> => {
  if (registry.rules.size === 0) return ok(service)
  const scope = scopeOf(registry, service)
  const name = plainName(asked.slice(asked.lastIndexOf('/') + 1))
  if (scope.team === '' || name === scope.service || name === '') return ok(service)
  const hasRules = registry.rules.of({ ...scope, service: name }).some(({ kind, isOn }) => isOn && kind !== 'approved')
  if (!hasRules) return ok(service)
  return fail('forbidden', `${scope.team}/${name} has rules, but this name now leads to another service`)
}
