/** Decides when it is an alert that definitions wait for an admin (Q5). A service has one, until nothing of it waits. */
import type { UnapprovedService } from '@rollcall/module'
import { cutText } from '@rollcall/protocol'
import type { AlertsInit } from '../init.ts'
import { isOpen } from '../ledger/event-types.ts'
import { closing, NAME_CHARS_MAX, type Scene, type Verdict } from './finding.ts'
import { describeService } from './services.ts'

export const APPROVAL_PREFIX = 'approval:'
const READ_MS = 3_000
const NAMED_MAX = 4

export class AwaitedApprovals {
  /** The alert about a changed tool would then tell the same, also of a rollout that an admin has approved. */
  isRequired = false
  readonly #init: AlertsInit
  /** Undefined while the node cannot tell. */
  #waiting: ReadonlyMap<string, UnapprovedService> | undefined
  #readMs = Number.NEGATIVE_INFINITY

  constructor(init: AlertsInit) {
    this.#init = init
  }

  /** Returns the subjects to judge. */
  read(): Iterable<string> {
    const { clock, ports } = this.#init
    if (this.isRequired && clock.monotonicMs() - this.#readMs < READ_MS) return []
    this.#readMs = clock.monotonicMs()
    const all = ports.calls?.awaitingApproval() ?? 'off'
    this.isRequired = all !== 'off'
    this.#waiting =
      all === 'unknown'
        ? undefined
        : new Map(all === 'off' ? [] : all.map((one) => [APPROVAL_PREFIX + one.service.id, one]))
    return this.#waiting?.keys() ?? []
  }

  judge(scene: Scene, subject: string): Verdict {
    if (this.#waiting === undefined) return 'unclear'
    const [waiting, latest] = [this.#waiting.get(subject), scene.ledger.latest(subject)]
    // A restart of the service must not end the alert and raise it again.
    if (latest !== undefined && isOpen(latest))
      return waiting === undefined && scene.isWarm ? closing(latest, scene.downAfterMs) : 'unclear'
    if (waiting === undefined) return undefined
    const { service, names } = waiting
    const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : ''
    const cause =
      names
        .slice(0, NAMED_MAX)
        .map((name) => cutText(name, NAME_CHARS_MAX / 2))
        .join(', ') + more
    const records = scene.registry.catalog.entities(service.id).map(({ record }) => record)
    return {
      type: 'approval.waiting',
      holdMs: scene.downAfterMs,
      evidence: [latest?.id ?? Math.floor(scene.clock.wallMs() / 86_400_000)],
      describe: (seenMs) => ({ ...describeService(scene, service, records), cause, sinceMs: Math.round(seenMs) }),
    }
  }
}
