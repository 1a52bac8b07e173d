/** What access reads of a registry, and the names by which rules hold on to its services. */
import type { Catalog, CatalogService, Cluster, Principal, RuleBook, Vitals } from '@rollcall/core'
import { ALL_TOOLS, isSameService, plainName, type RuleScope } from '@rollcall/protocol'

/** The registry of a node is one. Nothing in this package changes it, waits, or reads a clock. */
export interface Snapshot {
  readonly rules: Pick<RuleBook, 'get' | 'of' | 'all' | 'size' | 'version' | 'excessOf'>
  readonly catalog: Pick<Catalog, 'get' | 'of' | 'find' | 'resolve' | 'entities' | 'watchers'>
  readonly cluster: Pick<Cluster, 'teams' | 'voids'>
  readonly vitals: Pick<Vitals, 'entity'>
}

/** A service without a managed team can only have approvals, which hold on to its id. */
export const scopeOf = (
  { cluster }: Snapshot,
  { id, name, developerId }: Pick<CatalogService, 'id' | 'name' | 'developerId'>,
): RuleScope => {
  const team = cluster.teams.get(developerId)?.name
  return team === undefined ? { team: '', service: id } : { team, service: plainName(name) }
}

/** Returns the service to which the rules of this scope apply. */
export const serviceIn = (snapshot: Snapshot, { team, service }: RuleScope): CatalogService | undefined =>
  snapshot.catalog
    .resolve({ handle: team, name: service })
    .services.find((one) => isSameService(scopeOf(snapshot, one), { team, service }))

/** Returns `TEAM/NAME`, or `TEAM/*` for all services of a team. */
export const titleOfScope = ({ team, service }: RuleScope): string => `${team}/${service || '*'}`

/** Returns `TEAM/NAME:TOOLS`, or the title of the scope for all of its tools. */
export const titleOfTools = (scope: RuleScope, tools: string): string =>
  tools === ALL_TOOLS ? titleOfScope(scope) : `${titleOfScope(scope)}:${tools}`

/** Returns the ids of the teams of a caller, and the names of the managed ones. */
export const teamsOf = ({ cluster }: Snapshot, { teams }: Principal): readonly string[] =>
  teams.flatMap((id) => [id, cluster.teams.get(id)?.name ?? []].flat())
