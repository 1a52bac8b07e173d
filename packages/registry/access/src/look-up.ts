/** Finds the service or tool that a caller names. */
import type { CatalogService, FullName } from '@rollcall/core'
import { type Failure, fail, isSameService, ok, parseFqan, plainName, quoteText, type Result } from '@rollcall/protocol'
import { fingerprintsOf } from './definitions.ts'
import { spellingsOf } from './policy.ts'
import { type Snapshot, scopeOf } from './snapshot.ts'

export interface LookedUp {
  readonly found: Result<CatalogService>
  /** Also present if the name is refused. Only for deciding whether the caller may learn of that refusal. */
  readonly leadsTo: CatalogService | undefined
}

const NO_SERVICE = fail('service_not_found', 'no service has this name')

/** Use it instead of the catalog wherever a request then goes to the service, because the catalog knows no rules. */
export const lookUpService = (snapshot: Snapshot, asked: string | FullName): LookedUp => {
  const named = typeof asked === 'string' ? snapshot.catalog.find(asked) : inTeam(snapshot, asked)
  if (!named.ok) return { found: named, leadsTo: undefined }
  const written = typeof asked === 'string' ? asked : asked.name
  return { found: reboundFailure(snapshot, written, named.value) ?? named, leadsTo: named.value }
}

export const lookUpTool = (snapshot: Snapshot, id: string): Result<NamedTool> => {
  const named = splitToolId(snapshot, id)
  if (!named.ok) return named
  const { service, name } = named.value
  return reboundFailure(snapshot, id.slice(0, -name.length - 1).trim(), service) ?? named
}

const inTeam = ({ catalog }: Snapshot, name: FullName): Result<CatalogService> => {
  const [service] = catalog.resolve(name).services
  return service === undefined ? NO_SERVICE : ok(service)
}

/** Every member of a team can remove its service, and bind the name to an instance of another one, which lacks its rules. */
const reboundFailure = (snapshot: Snapshot, asked: string, service: CatalogService): Failure | undefined => {
  if (snapshot.rules.size === 0) return undefined
  const scope = scopeOf(snapshot, service)
  if (scope.team === '') return undefined
  const hasOwnRules = (name: string): boolean =>
    name !== '' &&
    !isSameService(scope, { ...scope, service: name }) &&
    spellingsOf(snapshot, { team: scope.team, service: name })
      .flatMap((one) => snapshot.rules.of(one))
      .some(({ kind }) => kind !== 'approved')
  // The catalog also reads spellings that do not end in the name, such as `NAME.TEAM.zynd`.
  const name = [asked.slice(asked.lastIndexOf('/') + 1), parseFqan(asked)?.name ?? ''].map(plainName).find(hasOwnRules)
  if (name === undefined) return undefined
  return fail('forbidden', `${scope.team}/${name} has rules, but this name now leads to another service`)
}

export interface NamedTool {
  readonly service: CatalogService
  readonly name: string
}

const COLONS_MAX = 8

/** Both names can have colons, so it prefers the division at which the service has the tool. */
export const splitToolId = ({ catalog }: Snapshot, id: string): Result<NamedTool> => {
  const readings: Result<NamedTool>[] = []
  for (let at = id.indexOf(':'); at >= 0 && readings.length < COLONS_MAX; at = id.indexOf(':', at + 1)) {
    const found = catalog.find(id.slice(0, at).trim())
    readings.push(found.ok ? ok({ service: found.value, name: id.slice(at + 1) }) : found)
  }
  const known = readings.filter((one) => one.ok)
  const exists = ({ service, name }: NamedTool): boolean =>
    catalog.entities(service.id).some((entity) => fingerprintsOf(entity).has(name))
  return (
    (known.length > 1 ? known.find((one) => exists(one.value)) : undefined) ??
    known[0] ??
    readings[0] ??
    fail(
      'validation_failed',
      `invalid id ${quoteText(id)}: expected SERVICE:TOOL, such as payments/ledger:list_invoices`,
    )
  )
}
