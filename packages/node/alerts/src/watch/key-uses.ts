/**
 * Reports each new admin token, member, policy and key once (W8). A thief can backdate what they sign, so no date says what is new.
 * Instead, the ledger keeps an event for each of them.
 */
import { nodeName } from '@rollcall/core'
import { type NodeId, type SignedDecision, tokenIdOf } from '@rollcall/protocol'
import { idOf } from '../ids.ts'
import type { AlertsInit } from '../init.ts'
import { KEY_PREFIX } from '../ledger/event-types.ts'
import type { Ledger } from '../ledger/ledger.ts'
import type { Verdict } from './finding.ts'

interface Use {
  readonly reason: 'admin_token' | 'member' | 'policy' | 'key'
  readonly name: string
  /** Follows "The cluster". */
  readonly cause: string
}

/** Has an event once the ledger knows all that is older than the first receiver. */
const BASELINE = `${KEY_PREFIX}baseline`
const REMEDY =
  'If this was not planned, read `rollcall audit log`, and replace the key with `rollcall cluster rekey --stolen`.'
/** Time for a new member to tell its name, and to find its turn. Otherwise it can send the alert at the same moment as a peer. */
const ARRIVAL_MS = 10_000

export class KeyUses {
  readonly #init: AlertsInit
  readonly #ledger: Ledger
  #version = ''
  /** Undefined until the node has synced. */
  #subjectsAtStart: ReadonlySet<string> | undefined
  /** Also has a member that was removed again before its alert. */
  readonly #unreported = new Map<string, Use>()

  constructor(init: AlertsInit, ledger: Ledger) {
    this.#init = init
    this.#ledger = ledger
  }

  /** Returns the subjects to judge. @param isCurrent the peers have had their time to send their ledgers. */
  read(isCurrent: boolean): Iterable<string> {
    this.#refresh()
    if (!isCurrent || this.#subjectsAtStart === undefined) return []
    if (this.#ledger.latest(BASELINE) === undefined) {
      const atMs = Math.floor(this.#init.clock.wallMs())
      for (const subject of [...this.#subjectsAtStart, BASELINE])
        this.#ledger.merge({
          kind: 'event',
          id: idOf('evt', ['known', subject]),
          type: 'known',
          subject,
          name: '',
          atMs,
        })
    }
    return this.#unreported.keys()
  }

  judge(subject: string): Verdict {
    if (this.#ledger.latest(subject) !== undefined) this.#unreported.delete(subject)
    const use = this.#unreported.get(subject)
    const holdMs = use?.reason === 'member' ? ARRIVAL_MS : 0
    return use && { type: 'key.used', holdMs, evidence: [], describe: () => ({ ...use, remedy: REMEDY }) }
  }

  #refresh(): void {
    const { cluster, rules, vitals } = this.#init.registry
    const members = vitals.members().map((id) => ({ id, name: vitals.member(id)?.name }))
    const version = JSON.stringify([rules.version, members])
    const control = version !== this.#version && vitals.hasCaughtUp() ? cluster.control() : undefined
    if (control?.ok !== true) return
    const { decisions } = control.value
    const uses = new Map(usesIn(decisions))
    for (const { id, name } of members) {
      const [subject, shown] = [memberSubject(id, decisions), nodeName(id, { name })]
      uses.set(subject, { reason: 'member', name: shown, cause: `has a new member, ${shown} (${id})` })
    }
    for (const [subject, use] of uses)
      if (this.#ledger.latest(subject) === undefined) this.#unreported.set(subject, use)
    this.#version = version
    this.#subjectsAtStart ??= new Set([...uses.keys(), memberSubject(cluster.nodeId, decisions)])
  }
}

/** A removed node needs the key again to return, and is then new. */
const memberSubject = (id: NodeId, decisions: readonly SignedDecision[]): string =>
  `${KEY_PREFIX}member:${id}:${decisions.filter(({ subjects }) => subjects.includes(id)).length}`

/** Includes tokens that have ended and policies that were replaced, because a thief can tidy up within a second. */
function* usesIn(decisions: readonly SignedDecision[]): Generator<readonly [string, Use]> {
  const hasHandedPolicy = decisions.some(({ rekey }) => rekey !== undefined && rekey.earlierPolicies.length > 0)
  for (const { id, grant, policy, rekey } of decisions) {
    if (grant?.scopes.includes('admin')) {
      // A thief of the key would choose the note, so this leaves it out.
      const token = tokenIdOf(grant.sha256)
      const cause = `has a new admin token, ${token}${grant.replaces ? `, which replaces ${grant.replaces.id}` : ''}`
      yield [`${KEY_PREFIX}token:${token}`, { reason: 'admin_token', name: `token ${token}`, cause }]
    }
    // A handover signs the policy again as one that replaces none. Any other of that kind can only restrict it (P7).
    if (policy !== undefined && !(hasHandedPolicy && policy.replaces.length === 0))
      yield [`${KEY_PREFIX}policy:${id}`, { reason: 'policy', name: 'policy', cause: 'has a new policy' }]
    if (rekey !== undefined)
      yield [`${KEY_PREFIX}rekey:${id}`, { reason: 'key', name: 'cluster key', cause: 'has a new key' }]
  }
}
