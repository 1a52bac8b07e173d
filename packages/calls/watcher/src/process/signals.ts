import { constants } from 'node:os'
import { isatty } from 'node:tty'

/** Calls `handle` for each signal instead of its default action. Returns a function that removes the handlers. */
export const onSignals = <S extends NodeJS.Signals>(
  signals: readonly S[],
  handle: (signal: S) => void,
): (() => void) => {
  const listener = (signal: NodeJS.Signals): void => handle(signal as S)
  for (const signal of signals) process.on(signal, listener)
  return () => {
    for (const signal of signals) process.off(signal, listener)
  }
}

export const hasTerminal = (): boolean => [0, 1, 2].some((descriptor) => isatty(descriptor))

/** Signals that cannot be caught, or that report something about this very process. */
const OWN = /^SIG(?:KILL|STOP|CHLD|SEGV|BUS|FPE|ILL|TRAP|SYS|PIPE|XFSZ|XCPU)$/
/** Other names of SIGABRT and SIGIO. */
const ALIASES = /^SIG(?:IOT|POLL)$/

/** Returns the signals that a wrapper passes on to its command. */
export const forwardableSignals = (): readonly NodeJS.Signals[] =>
  (Object.keys(constants.signals) as NodeJS.Signals[])
    .filter((signal) => !OWN.test(signal) && !ALIASES.test(signal))
    // A terminal repeats these until a job in the background stops.
    .filter((signal) => !(hasTerminal() && (signal === 'SIGTTIN' || signal === 'SIGTTOU')))
