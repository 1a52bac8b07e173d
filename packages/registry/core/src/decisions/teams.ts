import { compareText, type DeveloperId, type Failure, fail, type SignedDecision } from '@rollcall/protocol'
import { ANONYMOUS, isOperator, type Principal, writesFor } from './principal.ts'

export interface ManagedTeam {
  readonly id: DeveloperId
  readonly name: string
  readonly sinceMs: number
}

/** The developers whose keys count only together with a token (P6). A team stays managed after its removal. */
export class ManagedTeams {
  readonly #teams = new Map<DeveloperId, ManagedTeam>()
  #sorted: readonly ManagedTeam[] | undefined

  apply({ team, issuedAtMs: sinceMs }: SignedDecision): void {
    if (team === undefined) return
    this.#sorted = undefined
    const held = this.#teams.get(team.id)
    if (held === undefined || (sinceMs - held.sinceMs || compareText(team.name, held.name)) > 0)
      this.#teams.set(team.id, { ...team, sinceMs })
  }

  get(id: DeveloperId | undefined): ManagedTeam | undefined {
    return id && this.#teams.get(id)
  }

  /** Sorted by name. */
  list(): readonly ManagedTeam[] {
    this.#sorted ??= [...this.#teams.values()].sort((one, other) => compareText(one.name, other.name))
    return this.#sorted
  }

  /** Returns the failure for a caller that has a key of this developer or of one of its entities, but no right to use it. */
  denial(id: DeveloperId | undefined, caller: Principal, use: 'write' | 'read' = 'write'): Failure | undefined {
    const team = this.get(id)
    if (team === undefined || isOperator(caller)) return undefined
    if (use === 'write' ? writesFor(caller, team.id) : caller.teams.includes(team.id)) return undefined
    const remedy = `the team ${team.name} needs a live token, which \`rollcall team token ${team.name}\` creates`
    const { rejection } = caller
    if (rejection !== undefined) return { ...rejection, message: `${rejection.message}; ${remedy}` }
    if (caller.id === ANONYMOUS.id) return fail('unauthenticated', `missing token: ${remedy}`)
    const fault = caller.teams.includes(team.id) ? 'lacks the scope register' : 'is not one of this team'
    return fail('forbidden', `the token ${fault}; ${remedy}`)
  }
}
