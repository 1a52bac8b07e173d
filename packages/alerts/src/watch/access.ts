/** Decides when it is an alert that nodes control access differently, or that a token in use expires soon. */
import type { ClusterToken, ClusterWarning } from '@rollcall/core'
import { cutText } from '@rollcall/protocol'
import { ACCESS_SUBJECT, isOpen, TOKEN_PREFIX } from '../event-types.ts'
import { iso } from '../formats/message.ts'
import type { AlertsInit } from '../init.ts'
import { TEXT_CHARS_MAX } from '../ledger/rows.ts'
import { closing, type Description, ownership, type Scene, type Verdict } from './finding.ts'

const READ_MS = 3_000
const WARNING_KINDS: ReadonlySet<ClusterWarning['kind']> = new Set(['weaker_access', 'access_differs'])

export class AccessRisks {
  readonly #init: AlertsInit
  #readMs = Number.NEGATIVE_INFINITY
  #differences: readonly string[] = []
  /** A node compares only those to which it is connected, and must not end the alert of a peer that sees more. */
  #seesAll = false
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
    const { warnings, nodes } = registry.cluster.view()
    this.#differences = warnings.filter(({ kind }) => WARNING_KINDS.has(kind)).map(({ text }) => text)
    this.#seesAll = nodes.every(({ self, connected, state }) => self || connected || state === 'dead')
    this.#expiring = new Map(registry.cluster.tokens.expiring().map((token) => [TOKEN_PREFIX + token.id, token]))
    return [ACCESS_SUBJECT, ...this.#expiring.keys()]
  }

  judge(scene: Scene, subject: string): Verdict {
    return subject === ACCESS_SUBJECT ? this.#judgeNodes(scene) : this.#judgeToken(scene, subject)
  }

  #judgeNodes(scene: Scene): Verdict {
    const [text, latest] = [this.#differences.join('. '), scene.ledger.latest(ACCESS_SUBJECT)]
    if (latest !== undefined && isOpen(latest))
      return text === '' && this.#seesAll && scene.isWarm ? closing(latest, scene.upAfterMs) : 'unclear'
    if (text === '') return undefined
    return {
      type: 'access.differs',
      holdMs: scene.downAfterMs,
      // Not the text, which differs from node to node.
      evidence: [latest?.id ?? Math.floor(scene.clock.wallMs() / 86_400_000)],
      // A row counts UTF-16 units, and `cutText` code points.
      describe: (seenMs) => ({
        name: 'cluster',
        cause: cutText(text, TEXT_CHARS_MAX / 2),
        sinceMs: Math.round(seenMs),
      }),
    }
  }

  /** The alert lasts as long as the token, so that one which is used now and then is reported once. */
  #judgeToken(scene: Scene, subject: string): Verdict {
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
