import { onSignals } from '@rollcall/watcher/signals'

/** Signals that terminals, service managers and container engines send to stop a process. */
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
export type StopSignal = (typeof STOP_SIGNALS)[number]

/** Calls `stop` for each signal instead of ending the process. Returns a function that removes the handlers. */
export const onStopSignal = (stop: (signal: StopSignal) => void): (() => void) => onSignals(STOP_SIGNALS, stop)
