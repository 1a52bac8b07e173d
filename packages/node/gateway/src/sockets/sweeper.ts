/**
 * Shared timer that pings silent sockets and closes dead ones.
 *
 * Silence is measured in sweeps, not in milliseconds. A process that was suspended for ten minutes has missed its own
 * sweeps too, so its sockets age by one sweep and stay open (L5). It also avoids reading the clock for every frame.
 */
import type { Clock } from '@rollcall/core'
import { type GatewaySettings, HELLO_SECONDS } from '../settings.ts'
import type { SocketTable } from './socket-table.ts'

const SWEEP_MS_MAX = 1_000
const SWEEP_MS_MIN = 20
/** Number of unanswered pings after which a socket is closed. */
export const PINGS_MAX = 2

/**
 * Silence after which a native socket is pinged, and time for its answer (U2). With beats every 30 s that makes two pings per
 * beat, and a dead peer is noticed within 18 s.
 */
const PROBE_SECONDS = 11
const PROBE_ANSWER_SECONDS = 6
/** Zynd's clients send a beat every 30 s, whatever the node asks for. */
const BEAT_SECONDS_MIN = 30
const MISSED_BEAT_INTERVALS = 1.5

/** Idle limits in sweeps. */
export interface SweepLimits {
  readonly idle: number
  /** Infinity if pings are disabled. */
  readonly ping: number
  readonly hello: number
  /** Infinity if pings are disabled. */
  readonly probe: number
  readonly probeAnswer: number
  /** Time without a beat after which one counts as missed. */
  readonly missedBeat: number
}

export class Sweeper {
  /** Number of completed sweeps. */
  sweeps = 0
  readonly limits: SweepLimits
  readonly #clock: Clock
  readonly #table: SocketTable
  readonly #sweepMs: number
  #cancel: (() => void) | undefined

  constructor(clock: Clock, table: SocketTable, settings: GatewaySettings) {
    const [{ pingSeconds }, idleLimitSeconds] = [settings, settings.limits.socketIdleSeconds]
    const shortestMs = 1000 * Math.min(idleLimitSeconds, pingSeconds === 0 ? idleLimitSeconds : pingSeconds)
    this.#sweepMs = Math.min(SWEEP_MS_MAX, Math.max(SWEEP_MS_MIN, shortestMs / 10))
    this.#clock = clock
    this.#table = table
    const sweepsIn = (seconds: number): number => Math.ceil((seconds * 1000) / this.#sweepMs)
    this.limits = {
      idle: sweepsIn(idleLimitSeconds),
      ping: pingSeconds === 0 ? Number.POSITIVE_INFINITY : sweepsIn(pingSeconds),
      hello: sweepsIn(HELLO_SECONDS),
      probe: pingSeconds === 0 ? Number.POSITIVE_INFINITY : sweepsIn(PROBE_SECONDS),
      probeAnswer: sweepsIn(PROBE_ANSWER_SECONDS),
      missedBeat: sweepsIn(MISSED_BEAT_INTERVALS * Math.max(BEAT_SECONDS_MIN, settings.heartbeat.intervalSeconds)),
    }
  }

  start(): void {
    this.#cancel = this.#clock.schedule(this.#sweepMs, () => this.#sweep())
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }

  #sweep(): void {
    this.sweeps++
    for (const socket of this.#table) socket.onSweep(this.sweeps, this.limits)
    this.start()
  }
}
