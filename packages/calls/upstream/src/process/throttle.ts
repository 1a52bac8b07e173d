/** Limits the time that the watcher spends on what one server sends, so that a flood delays no heartbeat and no other call. */
import type { Readable } from 'node:stream'

/** A server gets at most a fifth of the time of the watcher, after this much at once. */
const BURST_MS = 20
const PAUSE_FACTOR = 4

/** Returns a function to call after each piece of work, with the time at which that began. It returns how long to pause, mostly 0. */
export const newPace = (): ((startMs: number) => number) => {
  let [endMs, owedMs] = [0, 0]
  return (startMs) => {
    owedMs = Math.max(0, owedMs - (startMs - endMs))
    endMs = performance.now()
    owedMs += PAUSE_FACTOR * (endMs - startMs)
    return owedMs < PAUSE_FACTOR * BURST_MS ? 0 : owedMs
  }
}

/** Pauses a stream whose present listeners take much time. */
export const throttle = (output: Readable): void => {
  const pace = newPace()
  let startMs = 0
  output.prependListener('data', () => {
    startMs = performance.now()
  })
  output.on('data', () => {
    const pauseMs = pace(startMs)
    if (pauseMs === 0) return
    output.pause()
    setTimeout(() => output.resume(), pauseMs).unref()
  })
}
