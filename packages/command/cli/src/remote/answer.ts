/** Prints the result of a request once, or with `--watch` again after each change until stopped. */
import { pause, RollcallError, systemClock } from '@rollcall/client'
import type { Command } from 'commander'
import type { Context, Views } from '../program/context.ts'
import { EXIT } from '../program/failure.ts'
import { onStopSignal } from '../program/signals.ts'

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
export const printAnswer = async (context: Context, { watch }: WatchOptions, fetch: Fetch): Promise<number> => {
  if (watch === true) return watchAnswer(context, fetch)
  const answer = await fetch(new AbortController().signal)
  context.result(answer)
  return answer.exit
}

const watchAnswer = async (context: Context, fetch: Fetch): Promise<number> => {
  const stop = new AbortController()
  const release = onStopSignal(() => stop.abort())
  context.outputFailure.addEventListener('abort', () => stop.abort(), { signal: stop.signal })
  const stopped = new Promise<undefined>((resolve) => {
    stop.signal.addEventListener('abort', () => resolve(undefined))
  })
  try {
    let next = await Promise.race([fetch(stop.signal), stopped])
    for (let shown: string | undefined; next !== undefined;) {
      const version = context.quiet ? next.quiet.join('\n') : (next.version ?? next.human.join('\n'))
      if (context.hasScreen) context.draw(next)
      else if (version !== shown) {
        if (shown !== undefined && !context.json && !context.quiet) context.line('')
        context.result(next)
      }
      shown = version
      await pause(systemClock, INTERVAL_MS, stop.signal)
      next = stop.signal.aborted
        ? undefined
        : await Promise.race([failureAsAnswer(context, fetch, stop.signal), stopped])
    }
  } finally {
    release()
  }
  return EXIT.ok
}

/** Shows a failure like a result and goes on: a node may return, and an entity may be registered again. */
const failureAsAnswer = async (context: Context, fetch: Fetch, signal: AbortSignal): Promise<Answer> => {
  try {
    return await fetch(signal)
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    const { code, message } = error
    const human = [context.style.red(`${code}: ${message}`)]
    return { exit: EXIT.failed, json: { error: code, message }, quiet: [code], human, version: code }
  }
}
