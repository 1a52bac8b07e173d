/** Decides for which team a watcher lists a target, and so with which of its tokens. */
import type { Team, Token } from '@rollcall/client'
import { compareText, foldText, nameProblem, quoteText, slugOf } from '@rollcall/protocol'
import { UsageError } from '../input.ts'
import type { Target } from '../target.ts'

export interface TeamAccess {
  readonly team: Team
  readonly token: Token
}

export interface TeamsInit {
  readonly teams?: readonly TeamAccess[] | undefined
  /** By team, the compose projects and namespaces whose labels may choose it. `*` stands for all. */
  readonly places?: Readonly<Record<string, readonly string[]>> | undefined
}

/** Has the name that the key of an entry derives from, if its service has another one. */
export const NAME_LABEL = 'rollcall.name'

export class Teams {
  /** The team that owns the entity of the watcher itself, if no token without a team can register it. */
  readonly own: TeamAccess | undefined
  readonly #all: readonly TeamAccess[]
  readonly #places: ReadonlyMap<string, readonly string[]>

  /** @param hasOtherToken a token without a team's key lists what has no team. */
  constructor({ teams = [], places = {} }: TeamsInit, hasOtherToken: boolean) {
    this.#all = teams.toSorted((one, other) => compareText(one.team.name, other.team.name))
    this.#places = new Map(Object.entries(places))
    this.own = hasOtherToken ? undefined : this.#all[0]
  }

  get tokens(): readonly Token[] {
    return this.#all.map(({ token }) => token)
  }

  named(name: string | undefined): TeamAccess | undefined {
    return this.#all.find(({ team }) => team.name === name)
  }

  withId(id: string | undefined): TeamAccess | undefined {
    return this.#all.find(({ team }) => team.id === id)
  }

  /** Returns the target with the team that counts for it, or the reason why it cannot be listed. */
  assign(target: Target): Target | string {
    const { team: asked, place, self } = target
    if (self !== undefined || (asked === undefined && this.#all.length === 0)) return target
    const allowed = this.#all.map(({ team }) => team.name).filter((name) => this.#allows(name, place))
    if (asked !== undefined && allowed.includes(asked)) return target
    if (asked !== undefined && place === undefined) return lacking(this.#all, asked)
    const why =
      asked === undefined
        ? undefined
        : this.named(asked) === undefined
          ? lacking(this.#all, asked)
          : `the team ${asked} is not allowed for ${place}; start the watcher with --team ${asked}=${place}`
    const team = allowed.length === 1 ? allowed[0] : undefined
    if (team !== undefined || this.own === undefined)
      return {
        ...target,
        team,
        warnings: why ? [...target.warnings, `rollcall.team has no effect: ${why}`] : target.warnings,
      }
    if (why !== undefined) return why
    return allowed.length === 0
      ? `no team is allowed for ${place}; start the watcher with --team TEAM=${place}`
      : `it has no team; set ${place === undefined ? 'team' : 'rollcall.team'} to one of ${allowed.join(', ')}`
  }

  /** Whoever may start a container or annotate a Service writes labels, so the operator of the watcher has the last word. */
  #allows(team: string, place: string | undefined): boolean {
    if (place === undefined) return true
    if (this.#places.size === 0) return this.#all.length === 1
    return this.#places.get(team)?.some((one) => one === '*' || one === place) === true
  }
}

const lacking = (teams: readonly TeamAccess[], name: string): string => {
  const held = teams.map(({ team }) => team.name).join(', ')
  return `the watcher has no token of the team ${quoteText(name)}${held && `, only of ${held}`}`
}

/** @throws UsageError if places are allowed for a team without a token. */
export const checkPlaces = ({ teams = [], places = {} }: TeamsInit): void => {
  const unknown = Object.keys(places).find((name) => !teams.some(({ team }) => team.name === name))
  if (unknown !== undefined) throw new UsageError(`${lacking(teams, unknown)}.`)
}

const SERVICE_CHARS_MAX = 40

/** Returns the name of the service of a target. Services have stricter names than entities: `db` becomes `payments-db`. */
export const serviceNameOf = (team: string, name: string): string => {
  const cut = (text: string): string => slugOf(text).slice(0, SERVICE_CHARS_MAX).replace(/-$/, '')
  const plain = cut(foldText(name).normalize('NFKD').replace(/\p{M}/gu, ''))
  return nameProblem(plain) === undefined ? plain : cut(`${team}-${plain}`)
}
