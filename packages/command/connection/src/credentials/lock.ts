/**
 * Lets one command at a time change the logins. Many issuers accept a refresh token once, and end the login if it comes again.
 * `proper-lockfile` releases its lock and exits at Ctrl-C, while the only valid token may be on its way.
 */

import { rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { pause, reasonOf, systemClock } from '@rollcall/client'
import { makeUserFolder } from '@rollcall/identity/node'
import { onStopSignal, type StopSignal } from '@rollcall/terminal'

/** A holder sends at most one request to an issuer, which has half this time. An older lock is that of a killed command. */
export const LOCK_MS_MAX = 20_000
const POLL_MS = 50

/** Delays Ctrl-C until `work` has ended: the only valid refresh token may be on its way. @throws Error that names the cause. */
export const withLock = async <T>(path: string, work: () => T | Promise<T>): Promise<T> => {
  const lock = `${path}.lock`
  while (!tryLock(lock)) await pause(systemClock, POLL_MS)
  let delayed: StopSignal | undefined
  const release = onStopSignal((signal) => {
    // A command with a handler of its own has already got the signal.
    if (process.listenerCount(signal) === 1) delayed = signal
  })
  try {
    return await work()
  } finally {
    rmSync(lock, { force: true })
    // A signal that is still queued would be lost with its handler. Node reads that queue between two immediates.
    await setImmediate()
    await setImmediate()
    release()
    // Windows cannot send SIGHUP.
    if (delayed !== undefined) process.kill(process.pid, process.platform === 'win32' ? 'SIGTERM' : delayed)
  }
}

const tryLock = (lock: string): boolean => {
  try {
    makeUserFolder(dirname(lock))
    const held = statSync(lock, { throwIfNoEntry: false })
    if (held !== undefined && Math.abs(Date.now() - held.mtimeMs) > LOCK_MS_MAX) rmSync(lock, { force: true })
    // An empty file fits on a full disk, where a logout must still work.
    writeFileSync(lock, '', { flag: 'wx' })
    return true
  } catch (cause) {
    const { code, syscall } = cause as NodeJS.ErrnoException
    if (code === 'EEXIST' && syscall === 'open') return false
    throw new Error(`cannot write ${lock}: ${reasonOf(cause)}`, { cause })
  }
}
