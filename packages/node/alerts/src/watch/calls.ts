/**
 * Decides when it is an alert that no call passes to services that are healthy (W7). A service that is down, or whose watcher is
 * gone, has its own alert. The services behind one tunnel share one.
 */
import type { BlockedService } from '@rollcall/module'
import { compareText, parseServiceId } from '@rollcall/protocol'
import type { AlertsInit } from '../init.ts'
import { isOpen } from '../ledger/event-types.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import { closing, type Description, recoveryMs, type Scene, type Verdict } from './finding.ts'
import { describeService } from './services.ts'

/** Keeps the subject apart from the id of the service, which has alerts of its own. */
export const CALLS_PREFIX = 'calls:'
/** No event tells of a tunnel, so the offered services are read at this interval. */
const READ_MS = 1_000
const ASK_MS = 5_000
/** Somebody has chosen the first three, and the last has an alert of its own. */
const INTENDED: ReadonlySet<string> = new Set(['disabled', 'not_allowed', 'only_for_nodes', 'not_approved'])

interface Opinion {
  readonly askedMs: number
  /** Undefined until the peers have answered once. */
  passes: boolean | undefined
}

export class CallFaults {
  readonly #init: AlertsInit
  readonly #opinions = new Map<string, Opinion>()
  #blocked = new Map<string, BlockedService[]>()
  #readMs = Number.NEGATIVE_INFINITY

  constructor(init: AlertsInit) {
    this.#init = init
  }

  /** Returns the subjects to judge. */
  read(): Iterable<string> {
    const { clock, ports } = this.#init
    if (clock.monotonicMs() - this.#readMs < READ_MS) return []
    this.#readMs = clock.monotonicMs()
    this.#blocked = new Map()
    for (const one of ports.calls?.blocked() ?? []) {
      if (INTENDED.has(one.obstacle.reason)) continue
      const subject = CALLS_PREFIX + one.origin
      if (this.#blocked.get(subject)?.push(one) === undefined) this.#blocked.set(subject, [one])
    }
    for (const subject of this.#opinions.keys()) if (!this.#blocked.has(subject)) this.#opinions.delete(subject)
    return this.#blocked.keys()
  }

  judge(scene: Scene, subject: string): Verdict {
    const [blocked, latest] = [this.#blocked.get(subject), scene.ledger.latest(subject)]
    if (latest !== undefined && isOpen(latest)) return blocked === undefined ? this.#end(scene, latest) : 'unclear'
    const first = blocked && namedAmong(scene, blocked)
    if (blocked === undefined || first === undefined) return undefined
    const passes = this.#passesAtPeers(subject, first)
    if (passes === true) return undefined
    // After its own start, a node must give the watchers time to open their tunnels.
    const isSure = passes === false && (scene.isWarm || first.obstacle.reason !== 'no_tunnel')
    const records = blocked.flatMap(({ entities }) => entities.map(({ record }) => record))
    return {
      type: 'calls.down',
      holdMs: isSure ? scene.downAfterMs : Number.POSITIVE_INFINITY,
      // Without an earlier event, the time tells this incident from one that the ledger has forgotten.
      evidence: [latest?.id ?? Math.floor(scene.clock.wallMs() / 86_400_000)],
      describe: (seenMs) => ({
        ...describeService(scene, first.service, records),
        ...first.obstacle,
        sinceMs: Math.round(seenMs),
        total: blocked.length,
      }),
    }
  }

  /** It is no recovery if the service has since stopped, failed or withdrawn its offer. */
  #end(scene: Scene, open: AlertEvent): Verdict {
    const id = parseServiceId(open.serviceId ?? '')
    const service = id && scene.registry.catalog.get(id)
    const state = id && this.#init.ports.calls?.stateOf(scene.registry.catalog.entities(id))
    // The remedy may be a restart of the watcher, which has the time of one that causes no alert.
    if (service === undefined || !(state?.callable || state?.reason === 'only_for_nodes'))
      return closing(open, scene.downAfterMs + scene.upAfterMs)
    const { labels, total = 1 } = open
    const describe = (): Description => ({ ...describeService(scene, service, []), ...(labels && { labels }), total })
    return { type: 'calls.up', holdMs: recoveryMs(scene, open.subject), evidence: [open.id], describe }
  }

  #passesAtPeers(subject: string, { service }: BlockedService): boolean | undefined {
    const { clock, ports } = this.#init
    const last = this.#opinions.get(subject)
    if (last !== undefined && clock.monotonicMs() - last.askedMs < ASK_MS) return last.passes
    const opinion: Opinion = { askedMs: clock.monotonicMs(), passes: last?.passes }
    this.#opinions.set(subject, opinion)
    void ports.calls?.passesAtPeers(service.id).then((passes) => {
      opinion.passes = passes
    })
    return opinion.passes
  }
}

/** The alert is muted with the service that it names, so it names one that is not muted, if there is any. */
const namedAmong = ({ ledger, clock }: Scene, blocked: readonly BlockedService[]): BlockedService | undefined => {
  const muted = new Set(ledger.mutesAt(clock.wallMs()).map(({ serviceId }) => serviceId))
  const rank = ({ service }: BlockedService): string => `${Number(muted.has(service.id))} ${service.name}`
  return blocked.toSorted((one, other) => compareText(rank(one), rank(other)))[0]
}
