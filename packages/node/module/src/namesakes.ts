/** A name without a team means the service that claimed it first, which surprises the members of a team that came later. */

import { type CatalogService, membershipsOf, type Principal, type Registry, titleOf } from '@rollcall/core'
import { plainName } from '@rollcall/protocol'

/** Returns a warning if `asked` has reached the service of another team, although one of the caller's has that name. */
export const namesakeWarning = (
  { catalog, cluster }: Registry,
  caller: Principal,
  asked: string,
  reached: CatalogService,
): string | undefined => {
  const teams = membershipsOf(caller)
  if (plainName(asked) !== plainName(reached.name) || teams.some((team) => team === reached.developerId))
    return undefined
  const [own] = teams.flatMap((team) => {
    const handle = cluster.teams.get(team)?.name
    return handle === undefined ? [] : catalog.resolve({ handle, name: reached.name }).services
  })
  return (
    own && `${reached.name} means ${titleOf(reached)}, which had the name first; that of your team is ${titleOf(own)}`
  )
}
