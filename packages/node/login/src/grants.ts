/** Maps the claims of a verified token to scopes and teams. */
import {
  type DeveloperId,
  handleProblem,
  isJsonObject,
  matchesPattern,
  parseDeveloperId,
  type Scope,
} from '@rollcall/protocol'
import type { Grant } from './settings.ts'

export type Claims = Readonly<Record<string, unknown>>

/** Returns the developer that holds a handle. */
type TeamOf = (handle: string) => DeveloperId | undefined

export interface Rights {
  readonly scopes: readonly Scope[]
  readonly teams: readonly DeveloperId[]
  readonly writesUnder?: readonly DeveloperId[]
  readonly isUnbound?: true
}

/** Claims that list their values in one text, separated by spaces (RFC 8693 §4.2). */
const SPACED = ['scope', 'scp']

/** Returns the sum of all grants that match, or undefined if none does. */
export const rightsOf = (claims: Claims, grants: readonly Grant[], teamOf: TeamOf): Rights | undefined => {
  const given = grants.filter((grant) => applies(grant, claims)).map((grant) => rightsFrom(grant, claims, teamOf))
  if (given.length === 0) return undefined
  const sum = { scopes: [...new Set(given.flatMap(({ scopes }) => scopes))], teams: teamsOf(given) }
  // A grant that only lets the members of a team read must not widen the right to register that another one gives.
  const registering = given.filter(({ scopes }) => scopes.includes('register'))
  if (registering.length === 0) return sum
  const isUnbound = registering.some(({ teams }) => teams.length === 0)
  return { ...sum, writesUnder: teamsOf(registering), ...(isUnbound && { isUnbound }) }
}

const teamsOf = (rights: readonly Rights[]): readonly DeveloperId[] => [
  ...new Set(rights.flatMap(({ teams }) => teams)),
]

/** Returns the handles whose holders `rightsOf` needs. Most groups of a company are no handles. */
export const handlesIn = (claims: Claims, grants: readonly Grant[]): readonly string[] => {
  const names = grants.filter((grant) => applies(grant, claims)).flatMap((grant) => teamNames(grant, claims))
  return [...new Set(names)].filter((name) => handleProblem(name) === undefined)
}

/** Keycloak writes groups as paths. */
const teamNames = ({ teams, teamsClaim }: Grant, claims: Claims): readonly string[] =>
  [...teams, ...textsOf(claims, teamsClaim)].map((written) => written.replace(/^[/@]/, '').toLowerCase())

const applies = (grant: Grant, claims: Claims): boolean =>
  Object.entries(grant.claims).every(([name, pattern]) =>
    textsOf(claims, name).some((text) => matchesPattern(pattern, text)),
  )

const rightsFrom = (grant: Grant, claims: Claims, teamOf: TeamOf): Rights => {
  const { scopes } = grant
  if (grant.teams.length === 0 && grant.teamsClaim === '') return { scopes, teams: [] }
  const teams = teamNames(grant, claims).flatMap((name) => parseDeveloperId(name) ?? teamOf(name) ?? [])
  // Without a team, `register` would allow all teams.
  return { scopes: teams.length > 0 ? scopes : scopes.filter((scope) => scope !== 'register'), teams }
}

export const textsOf = (claims: Claims, name: string): readonly string[] => {
  const value = claimAt(claims, name)
  if (typeof value === 'string' && SPACED.includes(name)) return value.split(' ')
  return [value].flat().flatMap((item) => (item === undefined || typeof item === 'object' ? [] : String(item)))
}

/** Dots separate levels, and are also part of names: `kubernetes.io.namespace` has two levels. */
const claimAt = (value: unknown, path: string): unknown => {
  if (!isJsonObject(value)) return undefined
  if (Object.hasOwn(value, path)) return value[path]
  for (const [name, inner] of Object.entries(value)) {
    const found = path.startsWith(`${name}.`) ? claimAt(inner, path.slice(name.length + 1)) : undefined
    if (found !== undefined) return found
  }
  return undefined
}
