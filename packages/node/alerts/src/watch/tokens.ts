/** Makes an alert of the problem `token_expiring`. Unlike the problem, it names the teams, because it goes to their receivers. */
import type { ClusterToken } from '@rollcall/core'
import { iso } from '../formats/message.ts'
import type { AlertsInit } from '../init.ts'
import { isOpen, TOKEN_PREFIX } from '../ledger/event-types.ts'
import { closing, type Description, ownership, type Scene, type Verdict } from './finding.ts'

const READ_MS = 3_000

export class ExpiringTokens {
  readonly #init: AlertsInit
  #readMs = Number.NEGATIVE_INFINITY
  /** By subject. */
  #expiring: ReadonlyMap<string, ClusterToken> = new Map()

  constructor(init: AlertsInit) {
    this.#init = init
  }

  /** Returns the subjects to judge. */
  read(): Iterable<string> {
    const { clock, registry } = this.#init
    if (clock.monotonicMs() - this.#readMs < READ_MS) return []
    this.#readMs = clock.monotonicMs()
    this.#expiring = new Map(registry.cluster.tokens.expiring().map((token) => [TOKEN_PREFIX + token.id, token]))
    return this.#expiring.keys()
  }

  /** The alert lasts as long as the token, so that one which is used now and then is reported once. */
  judge(scene: Scene, subject: string): Verdict {
    const [token, latest] = [this.#expiring.get(subject), scene.ledger.latest(subject)]
    if (latest === undefined)
      return token && { type: 'token.expiring', holdMs: 0, evidence: [], describe: () => describeToken(scene, token) }
    if (!isOpen(latest)) return undefined
    const isRevoked = scene.registry.cluster.tokens.isRevoked(subject.slice(TOKEN_PREFIX.length))
    return isRevoked || (latest.expiresAtMs ?? 0) <= scene.clock.wallMs() ? closing(latest, 0) : 'unclear'
  }
}

/** The receivers of a team get this too, so it leaves out the note. */
const describeToken = (
  scene: Scene,
  { id, expiresAtMs = 0, teams: [team, ...others], child }: ClusterToken,
): Description => ({
  name: `token ${id}`,
  ...ownership(scene, team, []),
  otherTeams: others.flatMap((one) => [one, scene.registry.names.handleOf(one) ?? []].flat()),
  expiresAtMs,
  cause: `it expires at ${iso(expiresAtMs)}${withChildren(scene, id, expiresAtMs)}`,
  remedy: child === undefined ? 'Replace it, then revoke it.' : 'Create a new one with its parent.',
})

const withChildren = ({ registry }: Scene, id: string, endMs: number): string => {
  const { tokens } = registry.cluster
  const { length } = tokens.childrenOf(id).filter((one) => one.expiresAtMs === endMs && !tokens.isRevoked(one.id))
  return length === 0 ? '' : `, and with it ${length === 1 ? 'one token' : `${length} tokens`} that it has created`
}
