import type { Random } from '@rollcall/core'

/** Faults of a link in a `MemoryMeshNetwork`. */
export interface LinkFaults {
  /**
   * Delay in milliseconds, evenly distributed over [delayMinMs, delayMaxMs]. Equal bounds preserve the order of
   * messages.
   */
  readonly delayMinMs: number
  readonly delayMaxMs: number
  /** Ratio of lost broadcasts, 0 to 1. */
  readonly lossRatio: number
  /** Ratio of duplicated broadcasts, 0 to 1. */
  readonly duplicateRatio: number
  /** Ratio of lost requests, and of lost responses, 0 to 1. The requester sees a timeout. */
  readonly requestLossRatio: number
}

/** Local network without faults and with a delay of one millisecond. */
export const NO_FAULTS: LinkFaults = {
  delayMinMs: 1,
  delayMaxMs: 1,
  lossRatio: 0,
  duplicateRatio: 0,
  requestLossRatio: 0,
}

export const drawDelayMs = (faults: LinkFaults, random: Random): number =>
  faults.delayMinMs + (faults.delayMaxMs - faults.delayMinMs) * random.next()
