/**
 * Detects missing messages in the numbered stream of each node (G4). Messages may arrive out of order, so a gap first
 * gets time to close by itself. Then the missing range is requested from the origin, with a sync as fallback.
 */
import type { Clock } from '@rollcall/core'
import { LIMITS, type NodeId } from '@rollcall/protocol'

export interface GapDetectorInit {
  readonly clock: Clock
  /** Time for a gap to close by itself. */
  readonly patienceMs: number
  /** Requests missing messages. */
  readonly repair: (missing: MissingMessages) => void
}

/** Range of missing messages of one run of a node. */
export interface MissingMessages {
  readonly origin: NodeId
  readonly run: number
  readonly from: number
  readonly to: number
  /** Last monotonic time at which no message was known to be missing. */
  readonly sinceMs: number
}

interface Origin {
  run: number
  /** All messages up to this number arrived or were given up. */
  complete: number
  readonly ahead: Set<number>
  highest: number
  /** Last monotonic time at which no message was known to be missing. */
  completeMs: number
  cancel: (() => void) | undefined
}

export class GapDetector {
  readonly #init: GapDetectorInit
  readonly #origins = new Map<NodeId, Origin>()

  constructor(init: GapDetectorInit) {
    this.#init = init
  }

  /** Records that message `number` of `run` arrived. */
  arrived(node: NodeId, run: number, number: number): void {
    const origin = this.#origin(node, run, number - 1)
    if (origin === undefined || number <= origin.complete) return
    origin.ahead.add(number)
    origin.highest = Math.max(origin.highest, number)
    while (origin.ahead.delete(origin.complete + 1)) origin.complete++
    this.#watch(node, origin)
  }

  /** Records the last message number that the node announced in its status. Detects messages lost at the end. */
  announced(node: NodeId, run: number, number: number): void {
    const origin = this.#origin(node, run, number)
    if (origin === undefined) return
    origin.highest = Math.max(origin.highest, number)
    if (origin.complete >= origin.highest) origin.completeMs = this.#init.clock.monotonicMs()
    this.#watch(node, origin)
  }

  stop(): void {
    for (const origin of this.#origins.values()) origin.cancel?.()
    this.#origins.clear()
  }

  /**
   * Returns the state of `node` in `run`; undefined for a past run. An unknown node starts at `baseline`, since sync
   * brings earlier messages.
   */
  #origin(node: NodeId, run: number, baseline: number): Origin | undefined {
    const known = this.#origins.get(node)
    if (known !== undefined && known.run >= run) return known.run === run ? known : undefined
    if (known === undefined && this.#origins.size >= LIMITS.membersMax) return undefined
    known?.cancel?.()
    // After a restart of a known node, all messages of its new run are expected.
    const complete = known === undefined ? baseline : 0
    const completeMs = known?.completeMs ?? this.#init.clock.monotonicMs()
    const origin: Origin = { run, complete, ahead: new Set(), highest: complete, completeMs, cancel: undefined }
    this.#origins.set(node, origin)
    return origin
  }

  #watch(node: NodeId, origin: Origin): void {
    if (origin.complete >= origin.highest || origin.cancel !== undefined) return
    origin.cancel = this.#init.clock.schedule(this.#init.patienceMs, () => {
      origin.cancel = undefined
      if (origin.complete >= origin.highest) return
      const from = origin.complete + 1
      const to = origin.highest
      // Request each message once. Sync brings what retransmission does not.
      origin.complete = origin.highest
      origin.ahead.clear()
      const sinceMs = origin.completeMs
      origin.completeMs = this.#init.clock.monotonicMs()
      this.#init.repair({ origin: node, run: origin.run, from, to, sinceMs })
    })
  }
}
