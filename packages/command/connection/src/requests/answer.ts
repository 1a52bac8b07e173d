/** Prints the result of a request once, or with `--watch` again after each change until stopped. */
import { pause, RollcallError, systemClock } from '@rollcall/client'
import { EXIT, onStopSignal, type Terminal, type Views } from '@rollcall/terminal'
import type { Command } from 'commander'

export interface Answer extends Views {
  readonly exit: number
  /** Text that differs after a change. Default: the text for humans. */
  readonly version?: string
}

export interface WatchOptions {
  readonly watch?: boolean
}

type Fetch = (signal: AbortSignal) => Promise<Answer>

const INTERVAL_MS = 2_000

/** Declares `--watch` for a command that prints its result with `printAnswer`. */
export const withWatchOption = (command: Command): Command =>
  command.option('--watch', 'print the result again after each change, until stopped')

/** Returns the exit code. @throws RollcallError if the first request fails. */
export const printAnswer = async (terminal: Terminal, { watch }: WatchOptions, fetch: Fetch): Promise<number> => {
  if (watch === true) return watchAnswer(terminal, fetch)
  const answer = await fetch(new AbortController().signal)
  terminal.result(answer)
  return answer.exit
}

const watchAnswer = async (terminal: Terminal, fetch: Fetch): Promise<number> => {
  const stop = new AbortController()
  const release = onStopSignal(() => stop.abort())
  terminal.outputFailure.addEventListener('abort', () => stop.abort(), { signal: stop.signal })
  const stopped = new Promise<undefined>((resolve) => {
    stop.signal.addEventListener('abort', () => resolve(undefined))
  })
  try {
    let next = await Promise.race([fetch(stop.signal), stopped])
    for (let shown: string | undefined; next !== undefined;) {
      const version = terminal.quiet ? next.quiet.join('\n') : (next.version ?? next.human.join('\n'))
      if (terminal.hasScreen) terminal.draw(next)
      else if (version !== shown) {
        if (shown !== undefined && !terminal.json && !terminal.quiet) terminal.line('')
        terminal.result(next)
      }
      shown = version
      await pause(systemClock, INTERVAL_MS, stop.signal)
      next = stop.signal.aborted
        ? undefined
        : await Promise.race([failureAsAnswer(terminal, fetch, stop.signal), stopped])
    }
  } finally {
    release()
  }
  return EXIT.ok
}

/** Shows a failure like a result and goes on: a node may return, and an entity may be registered again. */
const failureAsAnswer = async (terminal: Terminal, fetch: Fetch, signal: AbortSignal): Promise<Answer> => {
  try {
    return await fetch(signal)
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    const { code, message } = error
    const human = [terminal.style.red(`${code}: ${message}`)]
    return { exit: EXIT.failed, json: { error: code, message }, quiet: [code], human, version: code }
  }
}
