/** Decides for which team a watcher lists a target, and so with which of its tokens. */
import type { Team, Token } from '@rollcall/client'
import { compareText, foldText, ID_LABEL, quoteText, serviceNameOf } from '@rollcall/protocol'
import { UsageError } from '../input.ts'
import { keyOf, type Target } from '../target.ts'

export interface TeamAccess {
  readonly team: Team
  readonly token: Token
  /** A node has rejected the token at the start. */
  readonly isRejected?: boolean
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
    this.own = hasOtherToken ? undefined : (this.#all.find(({ isRejected }) => !isRejected) ?? this.#all[0])
  }

  get tokens(): readonly Token[] {
    return this.#all.map(({ token }) => token)
  }

  named(name: string | undefined): TeamAccess | undefined {
    return this.#all.find(({ team }) => team.name === name)
  }

  /** Returns the next team in turn, if there is another. */
  after(access: TeamAccess | undefined): TeamAccess | undefined {
    const next = this.#all[access === undefined ? 0 : (this.#all.indexOf(access) + 1) % this.#all.length]
    return next === access ? undefined : next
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
    const ignored = asked === undefined ? undefined : this.#whyNot(asked, place)
    if (allowed.length === 1 || this.own === undefined) {
      const warnings = [
        ...target.warnings,
        ...(ignored === undefined ? [] : [`rollcall.team has no effect: ${ignored}`]),
      ]
      return { ...target, team: allowed.length === 1 ? allowed[0] : undefined, warnings }
    }
    if (ignored !== undefined) return ignored
    if (allowed.length === 0) return `no team is allowed for ${place}; start the watcher with --team TEAM=${place}`
    return `it has no team; set ${place === undefined ? 'team' : 'rollcall.team'} to one of ${allowed.join(', ')}`
  }

  #whyNot(team: string, place: string | undefined): string {
    if (this.named(team) === undefined) return lacking(this.#all, team)
    return `the team ${team} is not allowed for ${place}; start the watcher with --team ${team}=${place}`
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
  return `the watcher has no token of the team ${quoteText(name)}${held && `, only of ${held}`} (a further team needs a restart, and a token with its key)`
}

/** @throws UsageError if places are allowed for a team without a token. */
export const checkPlaces = ({ teams = [], places = {} }: TeamsInit): void => {
  const unknown = Object.keys(places).find((name) => !teams.some(({ team }) => team.name === name))
  if (unknown !== undefined) throw new UsageError(`${lacking(teams, unknown)}.`)
}

/** Leaves out a target whose adapted name would make it a replica of something else, and reports it. */
export const withDistinctServices = (
  targets: readonly Target[],
  report: (problem: string) => void,
): readonly Target[] => {
  const services = targets.map(({ team, name }) => team && serviceNameOf(team, name))
  const holders = new Map<string, string>()
  for (const [at, { team, name }] of targets.entries()) {
    const key = `${team}/${services[at]}`
    if (!holders.has(key) || services[at] === foldText(name)) holders.set(key, name)
  }
  return targets.filter(({ team, name }, at) => {
    const holder = holders.get(`${team}/${services[at]}`) ?? name
    if (team === undefined || foldText(holder) === foldText(name)) return true
    report(
      `${name} is not registered: its service would be ${services[at]}, like that of ${quoteText(holder)}; rename one`,
    )
    return false
  })
}

/**
 * Labels choose name and id, so targets of two projects can have one key. Of one team, that which runs is listed. Of different
 * teams, each is: the one that does not hold the key gets its place or team into its id, and keeps that.
 */
export const withOwnKeys = (
  targets: readonly Target[],
  teamAt: (key: string) => string | undefined,
): readonly Target[] => {
  const rank = (target: Target): number =>
    2 * Number(target.team !== teamAt(keyOf(target))) + Number(target.down !== undefined)
  const chosen = new Map<string, Target>()
  for (const target of targets.toSorted((one, other) => rank(one) - rank(other))) {
    const { team, place = team, name } = target
    const id = [place, target.id].filter(Boolean).join(':')
    const wasApart = team !== undefined && teamAt(keyOf({ name, id })) === team
    const own = wasApart || (chosen.get(keyOf(target)) ?? target).team !== team ? withId(target, id) : target
    if (!chosen.has(keyOf(own))) chosen.set(keyOf(own), own)
  }
  return [...chosen.values()]
}

const withId = (target: Target, id: string): Target => ({
  ...target,
  id,
  fields: { ...target.fields, labels: { ...target.fields.labels, [ID_LABEL]: id } },
})
