import { constants } from 'node:os'
import { onSignals } from '@rollcall/watcher/signals'

/** Signals that terminals, service managers and container engines send to stop a process. */
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
export type StopSignal = (typeof STOP_SIGNALS)[number]

/** Calls `stop` for each signal instead of ending the process. Returns a function that removes the handlers. */
export const onStopSignal = (stop: (signal: StopSignal) => void): (() => void) => onSignals(STOP_SIGNALS, stop)

/** `rollcall dev` sets it for its children. Other parents, such as pm2, also give a channel, and may close it without meaning a stop. */
export const DEV_CHILD_VARIABLE = 'ROLLCALL_DEV_CHILD'

/**
 * Makes a child of `rollcall dev` act as on SIGTERM when its IPC channel closes: `dev` has closed it, or was killed. On Windows,
 * a real SIGTERM would end the child without cleanup.
 */
export const stopWithDev = (): void => {
  if (process.env[DEV_CHILD_VARIABLE] === undefined || process.send === undefined) return
  const stop = (): void => {
    if (!process.emit('SIGTERM', 'SIGTERM')) process.exit(128 + constants.signals.SIGTERM)
  }
  if (process.connected) process.once('disconnect', stop).channel?.unref()
  else stop()
}
