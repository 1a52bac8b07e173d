import type { Readable } from 'node:stream'

/** A server gets at most a fifth of the time of the watcher, after this much at once. */
const BURST_MS = 20
const PAUSE_FACTOR = 4

/** Pauses a stream whose present listeners take much time, so that a server that floods delays no heartbeat. */
export const throttle = (output: Readable): void => {
  let [startMs, endMs, owedMs] = [0, 0, 0]
  output.prependListener('data', () => {
    startMs = performance.now()
    owedMs = Math.max(0, owedMs - (startMs - endMs))
  })
  output.on('data', () => {
    endMs = performance.now()
    owedMs += PAUSE_FACTOR * (endMs - startMs)
    if (owedMs < PAUSE_FACTOR * BURST_MS) return
    output.pause()
    setTimeout(() => output.resume(), owedMs).unref()
  })
}
