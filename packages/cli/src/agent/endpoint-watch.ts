/** Follows one endpoint: checks it, and reads it again when it reports a change, after a failure and at each refresh. */
import { backoffCeilingMs, type Clock, pause, systemClock } from '@rollcall/client'
import {
  ANSWERS,
  type CheckResult,
  check,
  type Detection,
  type DetectOptions,
  detect,
  isAlive,
  StdioServer,
} from '@rollcall/watcher/command'

export interface WatchInit extends Pick<DetectOptions, 'headers' | 'kind' | 'publishesPrivateTools'> {
  /** A URL, or the command of a local MCP server. */
  readonly endpoint: string | readonly string[]
  readonly refreshMs: number
  /** An MCP server whose tools cannot be read still counts as up. */
  readonly needsOnlyHandshake?: boolean
  readonly clock?: Clock
}

export interface WatchListener {
  onDetection(detection: Detection): void
  /** Called after each check and detection. One success or three failures in a row change `isUp`. */
  onResult(isUp: boolean, result: CheckResult): void
}

const CHECK_MS = 10_000
const FAILURES_MAX = 3
const RETRY = { baseMs: 250, capMs: CHECK_MS }
/** For a server whose tools are costly to fail at, and for a stream that keeps ending. */
const SLOW_RETRY = { baseMs: 1_000, capMs: 60_000 }
/** A server that reports changes without pause is read this often. */
const READ_GAP_MS = 1_000

const jittered = (ms: number): number => ms * (0.9 + 0.1 * Math.random())

export class EndpointWatch {
  readonly #init: WatchInit
  readonly #clock: Clock
  readonly #stop = new AbortController()
  readonly #local: StdioServer | undefined
  #wake = new AbortController()
  #readAtMs = 0
  #last: Detection | undefined
  #running: Promise<void> | undefined
  #listening: Promise<void> | undefined

  constructor(init: WatchInit) {
    this.#init = init
    this.#clock = init.clock ?? systemClock
    const { signal } = this.#stop
    if (typeof init.endpoint !== 'string')
      this.#local = new StdioServer(init.endpoint, { signal, onChange: this.#readSoon })
  }

  start(listener: WatchListener): void {
    this.#running ??= this.#run(listener)
  }

  /** Resolves when no session and no local server is left. */
  async stop(): Promise<void> {
    this.#stop.abort()
    this.#wake.abort()
    await Promise.all([this.#running, this.#listening])
    await this.#local?.close()
  }

  readonly #readSoon = (): void => {
    this.#readAtMs = 0
    this.#wake.abort()
  }

  async #run(listener: WatchListener): Promise<void> {
    const { signal } = this.#stop
    const clock = this.#clock
    let [failures, isUp] = [0, false]
    while (!signal.aborted) {
      this.#wake = new AbortController()
      const last = this.#last
      const isReading = last === undefined || failures > 0 || clock.monotonicMs() >= this.#readAtMs
      const result = isReading ? await this.#detect() : await this.#check(last)
      if (signal.aborted) return
      if ('target' in result) listener.onDetection(result as Detection)
      // A check sees only the handshake, and the tools may need a login that it does not.
      else if (result.outcome === 'answers' && last?.outcome === 'needs_login' && last.name === undefined)
        this.#readAtMs = 0
      failures = isAlive(result) ? 0 : failures + 1
      isUp = failures === 0 || (isUp && failures < FAILURES_MAX)
      listener.onResult(isUp, result)
      if (failures > 0) {
        await this.#local?.close()
        // While the endpoint counts as up, a restart of a few seconds does not end that.
        const limits = isUp || 'kind' in result ? SLOW_RETRY : RETRY
        await pause(clock, jittered(backoffCeilingMs(isUp ? failures : (failures - 1) / 2, limits)), signal)
      } else {
        await pause(clock, Math.min(READ_GAP_MS, this.#init.refreshMs), signal)
        const waitMs = Math.min(CHECK_MS - READ_GAP_MS, this.#readAtMs - clock.monotonicMs())
        if (waitMs > 0) await pause(clock, waitMs, this.#wake.signal)
      }
    }
  }

  async #detect(): Promise<Detection> {
    const { endpoint, refreshMs, needsOnlyHandshake, ...options } = this.#init
    this.#readAtMs = this.#clock.monotonicMs() + jittered(refreshMs)
    // The error page of a proxy does not turn an MCP server into a web site.
    const known = this.#last?.kind === 'http' ? undefined : this.#last?.kind
    let found = await (this.#local?.detect() ??
      detect(String(endpoint), { ...options, kind: options.kind ?? known, signal: this.#stop.signal }))
    if (needsOnlyHandshake && found.outcome === 'unreachable' && found.transport !== undefined)
      found = { ...found, ...ANSWERS, problem: found.cause }
    if (isAlive(found)) this.#last = { ...found, kind: found.kind ?? known }
    if (found.reportsChanges && found.outcome === 'answers') this.#listening ??= this.#listen()
    return found
  }

  #check({ target }: Detection): Promise<CheckResult> {
    return this.#local?.check() ?? check(target, { headers: this.#init.headers, signal: this.#stop.signal })
  }

  async #listen(): Promise<void> {
    const { signal } = this.#stop
    const { listenToMcp } = await import('@rollcall/watcher/command')
    for (let failures = 0; !signal.aborted && this.#last !== undefined; failures++) {
      const startMs = this.#clock.monotonicMs()
      await listenToMcp(this.#last.target, { headers: this.#init.headers, signal }, this.#readSoon)
      // The end of the stream is often the first sign that the server has ended.
      this.#wake.abort()
      if (this.#clock.monotonicMs() - startMs > SLOW_RETRY.capMs) failures = 0
      await pause(this.#clock, jittered(backoffCeilingMs(failures, SLOW_RETRY)), signal)
    }
  }
}
