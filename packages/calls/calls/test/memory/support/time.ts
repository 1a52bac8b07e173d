/** Puts all timers of this process on a manual clock, which jumps to the next timer whenever nothing else is left to do. */
import { syncBuiltinESMExports } from 'node:module'
import { beforeEach } from 'node:test'
import timers from 'node:timers/promises'
import { ManualClock } from '@rollcall/testkit'

/** Nodes always have a next timer, so a test that waits in vain would otherwise never end. */
const TEST_MS_MAX = 3_600_000
/** Work that goes on without a timer. */
const BUSY = /^(?:Immediate|FSReq|CloseReq)/

const realNow = Date.now
export const clock = new ManualClock(realNow())

class Timer {
  #cancel = () => undefined
  #run
  #delayMs

  constructor(run, delayMs) {
    this.#run = run
    this.#delayMs = Math.max(delayMs || 0, 1)
    this.refresh()
  }

  refresh() {
    this.#cancel()
    this.#cancel = clock.schedule(this.#delayMs, () => this.#run(this))
    return this
  }

  ref() {
    return this
  }

  unref() {
    return this
  }

  [Symbol.dispose]() {
    this.#cancel()
  }
}

const clear = (timer) => timer?.[Symbol.dispose]?.()
globalThis.setTimeout = (run, delayMs, ...values) => new Timer(() => run(...values), delayMs)
globalThis.setInterval = (run, delayMs) => new Timer((timer) => timer.refresh() && run(), delayMs)
globalThis.clearTimeout = clear
globalThis.clearInterval = clear
Date.now = () => Math.floor(clock.wallMs())
performance.now = () => clock.monotonicMs()
AbortSignal.timeout = (delayMs) => {
  const late = new AbortController()
  setTimeout(() => late.abort(new DOMException('The operation timed out', 'TimeoutError')), delayMs)
  return late.signal
}
timers.setTimeout = (delayMs, value, { signal } = {}) =>
  new Promise((resolve, reject) => {
    setTimeout(resolve, delayMs, value)
    signal?.addEventListener('abort', () => reject(signal.reason))
  })
syncBuiltinESMExports()

/** Resolves when this much time has passed on the manual clock, which costs no real time. */
export const pass = (ms) => timers.setTimeout(ms)

/** Lets time pass until the returned function is called. */
export const runClock = () => {
  // An earlier file has let time pass, but HTTP's `Date` header shows the real time.
  clock.stepWall(realNow() - clock.wallMs())
  let testStartMs = clock.monotonicMs()
  beforeEach(() => {
    testStartMs = clock.monotonicMs()
  })
  const step = () => {
    const isBusy = process.getActiveResourcesInfo().some((kind) => BUSY.test(kind))
    // Comes first, so that time goes on after a timer has thrown.
    next = setImmediate(step)
    if (!isBusy) clock.runNext(1_000)
    if (clock.monotonicMs() < testStartMs + TEST_MS_MAX) return
    console.error('an hour has passed on the clock, and a test still waits')
    process.exit(1)
  }
  let next = setImmediate(step)
  return () => clearImmediate(next)
}
